/**
 * Implements calls to state machine programs on top of an `Engine`, encoding arguments and results as canonical values.
 */
import { NitroError, decodeValue, encodeDefined, isNitroError } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'
import { includedVersion } from '../../execution/codec.ts'
import type { Program } from '../../execution/index.ts'
import type { Engine, Programs, ProgramsOf, ReadOptions, RequestOptions } from '../api/index.ts'

/** The function behind a typed call. */
type Call = (args?: Value, options?: ReadOptions) => Promise<Value>

/**
 * Makes the program interface of an engine. It has calls by name, and for each program of the list its methods and queries as
 * functions. The versions of one program share a name, so their functions are in one object. Calls throw `NotCanonical` for
 * values that have no canonical form. Throws `InvalidArgument` if the list has a version twice, or a program with the name of a
 * method of this interface.
 */
export function createPrograms<const List extends readonly Program[] = readonly []>(
  engine: Engine,
  list?: List,
): ProgramsOf<List> {
  const programs: Programs = {
    async call(program: string, method: string, args: Value, options?: RequestOptions): Promise<Value> {
      return answerOf(program, engine.command(program, method, encodeDefined(args ?? null), options))
    },
    async query(program: string, method: string, args: Value, options?: ReadOptions): Promise<Value> {
      return answerOf(program, engine.query(program, method, encodeDefined(args ?? null), options))
    },
  }
  const all: Record<string, unknown> = { ...programs }
  const seen = new Set<string>()
  for (const program of list ?? []) {
    const id = `${program.name} ${program.version}`
    if (seen.has(id) || Object.hasOwn(programs, program.name)) {
      throw new NitroError('InvalidArgument', `programs: there are two named ${id}`)
    }
    seen.add(id)
    all[program.name] = Object.freeze({ ...(all[program.name] as object | undefined), ...callsOf(programs, program) })
  }
  return Object.freeze(all) as ProgramsOf<List>
}

async function answerOf(program: string, result: Promise<Uint8Array>): Promise<Value> {
  try {
    return decodeValue(await result)
  } catch (error) {
    // A member of an older release takes an included program for one that nobody has installed.
    if (!isNitroError(error, 'UnknownProgram') || includedVersion(program) === undefined) throw error
    const advice = 'update every member to this release first; if that is done, run "nitrostate member finish-upgrade"'
    const message = `${program} is not offered by the member that answered: ${advice}`
    throw new NitroError('UnsupportedVersion', message, { details: { program } })
  }
}

function callsOf(programs: Programs, { name, methods, queries = {} }: Program): Readonly<Record<string, Call>> {
  const calls: Record<string, Call> = {}
  for (const query of Object.keys(queries)) {
    calls[query] = (args = null, options?) => programs.query(name, query, args, options)
  }
  for (const method of Object.keys(methods)) {
    calls[method] = (args = null, options?) => programs.call(name, method, args, options)
  }
  return calls
}
