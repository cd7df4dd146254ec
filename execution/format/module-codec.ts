/** The limits, name rules and version type of deployed WebAssembly programs, shared by clients and nodes. */
import { NitroError } from '../../base/index.ts'
import { callsBuiltin } from './command.ts'

/** Bounds of deployed programs. They are the same in every release that has flag 8. */
export const moduleLimits = {
  /** A module without its custom sections. */
  bytes: 1024 * 1024,
  programs: 64,
  methods: 256,
  /** The fuel of a start function, and of one call unless the setting `moduleFuel` says otherwise. */
  fuel: 10_000_000,
  /** Once a program has used this much fuel in one entry, its further calls in that entry are deferred. */
  entryFuel: 30_000_000,
  /** Keys and events of one call: as many as a client's transaction may have. */
  changes: 128,
  /** The shortest delay of a new version in a cluster of several members, which all have to compile the module. */
  delayMsLeast: 1_000,
  /** The longest delay between a deploy and the switch to the new version. */
  delayMs: 20_000,
} as const

/** The bounds of the setting `moduleFuel`. A call cannot be paused, so the upper one bounds how long a member stalls. */
export const moduleFuelRange = { least: 1_000_000, most: 200_000_000 } as const

/** One version of a deployed program. */
export type Deployment = {
  readonly name: string
  /** Starts at 1 and increases with each deploy and each rollback. */
  readonly version: number
  /** The version that uploaded the module. It differs from `version` after a rollback. */
  readonly origin: number
  /** The size of the module, without its custom sections. */
  readonly bytes: number
  readonly methods: readonly string[]
}

const plainName = /^[A-Za-z0-9][\w.-]{0,63}$/

export function isMethodName(name: string): boolean {
  return plainName.test(name)
}

/** Validates and returns the name of a deployed program. Throws `InvalidArgument`. */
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
