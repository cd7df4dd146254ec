/** The error messages and hints of `nitrostate program` for a failed call, deployment, rollback or removal. */
import { isNitroError } from '../../../base/index.ts'
import type { NitroError, Value, ValueMap } from '../../../base/index.ts'
import type { Admin } from '../../api/index.ts'
import { shellLine } from '../../server/index.ts'
import type { CliContext } from '../context.ts'
import { brief } from '../doc/values.ts'
import { exitCodes } from '../exit-codes.ts'
import { reportFailure, withHint } from '../failure.ts'

const seeList = 'see "nitrostate program list"; "nitrostate program deploy FILE" adds a program'
const fixHint = 'fix the module, or if an earlier version worked, go back with "nitrostate program rollback NAME"'

/** Hints by the code with which a node aborted a call. */
const abortHints: ReadonlyMap<unknown, string> = new Map([
  ['Error', `nothing was changed; the node's log has the message and the stack of what the method threw`],
  ['Thenable', 'nothing was changed; a method must not be async or return a promise'],
  [
    'NotCanonical',
    `nothing was changed; a result must not hold undefined, NaN, a Date or a Map; the node's log names the value`,
  ],
  ['BadArguments', `give each argument as NAME=VALUE; a text of digits needs --json '{"key":"7"}'`],
  [
    'OutOfFuel',
    `a call may do only so much: allow more with "nitrostate config cluster set module-fuel AMOUNT", spread the work over several calls, ${fixHint}`,
  ],
  ['TooDeep', `its functions call each other too deeply: ${fixHint}`],
  [
    'Trap',
    `the module has crashed, as by a panic or a stack overflow; a test with openNode({ print }) can show why: ${fixHint}`,
  ],
  ['OutOfBounds', `the module has reached beyond its memory or its stack: ${fixHint}`],
  ['ReadOnly', 'this method changes something: leave --query out'],
])

/** The program method that was called. */
export interface ProgramCall {
  readonly name: string
  readonly method: string
  readonly isQuery: boolean
}

/**
 * Returns the error to throw for a failed call. A program's own error code is untrusted text, so it is never searched
 * for a suggested command.
 */
export async function callFailure(
  context: CliContext,
  admin: Admin,
  call: ProgramCall,
  error: unknown,
): Promise<unknown> {
  if (!isNitroError(error)) return error
  const { name, method, isQuery } = call
  const { code, details = null, last } = error.details
  if (error.code === 'ProgramError') {
    const what = `${name}.${method}: ${String(code)}${remarkOn(code, details)}`
    return reportFailure(
      context,
      exitCodes.error,
      `ProgramError: ${what}`,
      abortHints.get(code) ?? 'nothing was changed',
    )
  }
  if (error.code === 'UnknownProgram')
    return reportFailure(context, exitCodes.notFound, `UnknownProgram: there is no program ${name}`, seeList)
  if (error.code === 'UnknownMethod') {
    const found = (await admin.listPrograms().catch(() => [])).find((one) => one.name === name)
    const inCode = isQuery ? 'a method is called without --query' : 'a query of a program in code needs --query'
    const hint = found === undefined ? inCode : `it has ${found.methods.join(', ')}`
    return reportFailure(
      context,
      exitCodes.notFound,
      `UnknownMethod: ${name} has no ${isQuery ? 'query' : 'method'} ${method}`,
      hint,
    )
  }
  if (error.code === 'Overloaded' || last === 'Overloaded')
    return withHint(error, 'programs get only a share of the time: call less often, or wait longer with --timeout')
  // The remark is needed because a grant replaces the role's earlier permission for the program.
  return withGrants(
    error,
    [[isQuery ? 'read' : 'write', name, '--program']],
    'calls and queries together need readwrite; ',
  )
}

function remarkOn(code: Value | undefined, details: Value): string {
  if (details === null) return ''
  const { argument, is } = details as ValueMap
  const isNamed = code === 'BadArguments' && typeof argument === 'string' && typeof is === 'string'
  return isNamed ? `: ${brief(argument)} is ${is}` : ` ${brief(details)}`
}

/** As {@link callFailure}, for a deploy, a rollback or a removal. */
export async function changeFailure(context: CliContext, name: string, error: unknown): Promise<unknown> {
  if (!isNitroError(error)) return error
  const { code, details, executed, message } = error
  if (code === 'UnknownProgram' && details['program'] === name)
    return reportFailure(context, exitCodes.notFound, `${code}: ${message}`, seeList)
  if (details['isInCode'] === true) return withHint(error, '"nitrostate program deploy FILE --name NAME" takes another')
  if (details['name'] === 'deployedPrograms') return withHint(error, '"nitrostate program remove NAME" makes room')
  if (code === 'Timeout' && executed !== 'no')
    return withHint(error, '"nitrostate program list" shows which version is active; check before you retry')
  return withGrants(error, [
    ['readwrite', name, '--program'],
    ['readwrite', `${name}/`, '--prefix'],
  ])
}

function withGrants(error: NitroError, grants: readonly (readonly string[])[], remark = ''): NitroError {
  if (error.code !== 'PermissionDenied' || typeof error.details['user'] !== 'string') return error
  const lines = [
    ...grants.map((grant) => ['role', 'grant-permission', 'ROLE', ...grant]),
    ['user', 'grant-role', error.details['user'], 'ROLE'],
  ]
  return withHint(
    error,
    `${remark}root can allow it: ${lines.map((line) => `nitrostate ${shellLine(line)}`).join(' && ')}`,
  )
}
