/** Deployed programs as clients and nodes both know them: bounds, names and versions. */
import { NitroError } from '../../base/index.ts'
import { callsBuiltin } from './command.ts'

/** Bounds of deployed programs. They are the same in every release that has flag 8. */
export const moduleLimits = {
  /** A module without its custom sections. */
  bytes: 1024 * 1024,
  programs: 64,
  methods: 256,
  /** Of one call. */
  fuel: 10_000_000,
  /** What the calls of one program have spent in an entry when its further calls there are put off. */
  entryFuel: 30_000_000,
  /** Keys and events of one call: as many as a client's transaction may have. */
  changes: 128,
  /** Between a deploy and its switch. */
  delayMs: 20_000,
} as const

/** One version of a deployed program. */
export type Deployment = {
  readonly name: string
  /** From 1; each deploy and each rollback takes the next. */
  readonly version: number
  /** The version that has brought the module: another one after a rollback. */
  readonly origin: number
  /** The size of the module, without its custom sections. */
  readonly bytes: number
  readonly methods: readonly string[]
}

const plainName = /^[A-Za-z0-9][\w.-]{0,63}$/

export function isMethodName(name: string): boolean {
  return plainName.test(name)
}

/** Gives the name back. Throws `InvalidArgument` unless a deployed program can have it. */
export function deployedName(name: unknown): string {
  if (typeof name !== 'string' || !plainName.test(name)) {
    throw invalidName('must be 1 to 64 letters, digits, dots, dashes or underscores, and begin with a letter or digit')
  }
  if (callsBuiltin(name) || ['call', 'query', 'then'].includes(name))
    throw invalidName(`can't be ${name}, which is built in`)
  return name
}

function invalidName(why: string): NitroError {
  return new NitroError('InvalidArgument', `the name of a deployed program ${why}`)
}
