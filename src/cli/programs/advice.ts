/** What the command line says when a call or a change of a program has failed. */
import { isNitroError } from '../../../base/index.ts'
import type { NitroError } from '../../../base/index.ts'
import type { Admin } from '../../api/index.ts'
import { shellLine } from '../../server/process.ts'
import type { CliContext } from '../context.ts'
import { brief } from '../doc/values.ts'
import { exitCodes } from '../exit-codes.ts'
import { failed, withHint } from '../failure.ts'

const seeList = 'see "nitrostate program list"; "nitrostate program deploy FILE" adds a program'
const mend = 'mend the module, or go back with "nitrostate program rollback NAME"'

/** By the code with which the host has ended a call. */
const afterFailure: ReadonlyMap<unknown, string> = new Map([
  ['BadArguments', `an argument is missing, too long or of another type; a text of digits needs --json '{"key":"7"}'`],
  ['OutOfFuel', `a call may do only so much: spread the work over several calls, ${mend}`],
  ['TooDeep', `its functions call each other too deeply: ${mend}`],
  ['Trap', `the module has crashed, as by a panic or a division by zero: ${mend}`],
  ['OutOfBounds', `the module has reached beyond its memory: ${mend}`],
  ['ReadOnly', 'this method changes something: leave --query out'],
])

/** What was called. */
export interface Called {
  readonly name: string
  readonly method: string
  readonly isQuery: boolean
}

/** Gives what ends the command. A program's own code is a stranger's text, so it is never searched for advice. */
export async function callFailure(context: CliContext, admin: Admin, called: Called, error: unknown): Promise<unknown> {
  if (!isNitroError(error)) return error
  const { name, method, isQuery } = called
  const { code, details = null, last } = error.details
  if (error.code === 'ProgramError') {
    const what = `${name}.${method}: ${String(code)}${details === null ? '' : ` ${brief(details)}`}`
    return failed(context, exitCodes.error, `ProgramError: ${what}`, afterFailure.get(code) ?? 'nothing was changed')
  }
  if (error.code === 'UnknownProgram')
    return failed(context, exitCodes.notFound, `UnknownProgram: there is no program ${name}`, seeList)
  if (error.code === 'UnknownMethod') {
    const found = (await admin.listPrograms().catch(() => [])).find((one) => one.name === name)
    const inCode = isQuery ? 'a method is called without --query' : 'a query of a program in code needs --query'
    const hint = found === undefined ? inCode : `it has ${found.methods.join(', ')}`
    return failed(
      context,
      exitCodes.notFound,
      `UnknownMethod: ${name} has no ${isQuery ? 'query' : 'method'} ${method}`,
      hint,
    )
  }
  if (error.code === 'Overloaded' || last === 'Overloaded')
    return withHint(error, 'programs get only a share of the time: call less often, or wait longer with --timeout')
  return withGrants(error, [[isQuery ? 'read' : 'write', name, '--program']])
}

/** As {@link callFailure}, for a deploy, a rollback or a removal. */
export async function changeFailure(context: CliContext, name: string, error: unknown): Promise<unknown> {
  if (!isNitroError(error)) return error
  const { code, details, executed, message } = error
  if (code === 'UnknownProgram' && details['program'] === name)
    return failed(context, exitCodes.notFound, `${code}: ${message}`, seeList)
  if (details['isInCode'] === true) return withHint(error, '"nitrostate program deploy FILE --name NAME" takes another')
  if (code === 'LimitExceeded') return withHint(error, '"nitrostate program remove NAME" makes room')
  if (code === 'Timeout' && executed !== 'no')
    return withHint(error, '"nitrostate program list" tells which version is in force; look before you ask again')
  return withGrants(error, [
    ['write', name, '--program'],
    ['readwrite', `${name}/`, '--prefix'],
  ])
}

function withGrants(error: NitroError, grants: readonly (readonly string[])[]): NitroError {
  if (error.code !== 'PermissionDenied' || typeof error.details['user'] !== 'string') return error
  const lines = [
    ...grants.map((grant) => ['role', 'grant-permission', 'ROLE', ...grant]),
    ['user', 'grant-role', error.details['user'], 'ROLE'],
  ]
  return withHint(error, `root can allow it: ${lines.map((line) => `nitrostate ${shellLine(line)}`).join(' && ')}`)
}
