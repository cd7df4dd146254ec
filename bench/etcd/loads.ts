/** Defines the loads of the etcd comparison: their operations, concurrency and keys. */
import { below } from '../../base/index.ts'
import type { Connections, Operation } from '../cluster/target.ts'
import { keyBytes, rangeKeys } from '../cluster/target.ts'
import { seededRandom } from '../harness/random.ts'

/** The sections that `--only` can select. */
export const sections = ['put', 'range', 'txn', 'lease', 'watch'] as const

export type Section = (typeof sections)[number]

/**
 * The action that each client repeats: a key operation; `keep-alive`, which renews its own lease; or `watch`, which
 * puts its own key and waits for the event on its watch of that key.
 */
export type Work = Operation | 'keep-alive' | 'watch'

/** One load. */
export interface RaceLoad {
  readonly section: Section
  /** The name shown in reports. */
  readonly title: string
  readonly work: Work
  /** Requests outstanding at any time. */
  readonly clients: number
  readonly connections: number
  /**
   * The members to connect to. etcd's Go client spreads its requests over all members. Our client follows the leader,
   * so it skips such loads.
   */
  readonly members: 'leader' | 'all'
}

/** The connected clients of a subject. */
export interface Driver {
  /** Does the work once as client number `client`. */
  readonly send: (client: number) => Promise<unknown>
  readonly close: () => Promise<void>
}

/** The number of keys that are written beforehand. They are the decimal numbers below this one. */
export const keySpace = 10_000
/** Bytes of every value. */
export const valueBytes = 256
/** Longer than any load, so that the only renewals are the measured ones. */
export const leaseTtlSeconds = 600

const few = [1, 1] as const
const some = [100, 10] as const
const many = [1000, 100] as const
/** As many clients as `many`, sharing a few connections as applications do. */
const manyOverFew = [1000, 10] as const

/** The loads, in the order of the tables. */
export const loads: readonly RaceLoad[] = [
  ...each('put', 'put', 'put', few, some, many, manyOverFew),
  ...overAll('put', 'put', 'put', many),
  ...each('range', 'range 1 key, linearizable', 'get', few, some, many),
  ...each('range', 'range 1 key, serializable', 'get committed', some, many),
  ...overAll('range', 'range 1 key, linearizable', 'get', some, many),
  ...overAll('range', 'range 1 key, serializable', 'get committed', many),
  ...each('range', `range ${rangeKeys} keys, linearizable`, 'range', some),
  ...each('range', `range ${rangeKeys} keys, serializable`, 'range committed', some),
  ...each('txn', 'txn of 8 puts', 'txn', some, many),
  ...each('lease', 'lease keep-alive', 'keep-alive', some, many),
  ...each('watch', 'put until its event', 'watch', few, some),
]

/** The warm-up loads, each with its fraction of the warm-up time. */
export const warmupLoads: readonly { readonly load: RaceLoad; readonly part: number }[] = [
  { load: one('put', 'warm-up of puts', 'put', many), part: 1 / 2 },
  { load: one('range', 'warm-up of reads', 'get', many), part: 1 / 4 },
  ...overAll('range', 'warm-up of all members', 'get', many).map((load) => ({ load, part: 1 / 4 })),
]

type Size = readonly [clients: number, connections: number]

function each(section: Section, title: string, work: Work, ...sizes: readonly Size[]): RaceLoad[] {
  return sizes.map((size) => one(section, title, work, size))
}

function one(section: Section, title: string, work: Work, [clients, connections]: Size): RaceLoad {
  return { section, title: `${title}, ${clients}/${connections}`, work, clients, connections, members: 'leader' }
}

function overAll(section: Section, title: string, work: Work, ...sizes: readonly Size[]): RaceLoad[] {
  return each(section, `${title}, all members`, work, ...sizes).map((load) => ({ ...load, members: 'all' }))
}

/** Whether the load leaves history behind. */
export function writes({ work }: RaceLoad): boolean {
  return work === 'put' || work === 'txn' || work === 'watch'
}

/** Creates the driver for a key operation over either protocol. Every subject gets the same sequence of keys. */
export function keyDriver(connections: Connections, operation: Operation, load: RaceLoad): Driver {
  const random = seededRandom(load.clients)
  const value = random.bytes(valueBytes)
  const send = connections.send[operation]
  // Leave room at the end, so that all keys of a range or transaction exist.
  const numbers = keySpace - rangeKeys
  return {
    send: (client) => send(client % load.connections, below(random, numbers), value),
    close: connections.close,
  }
}

/** The key of one client in the `watch` load. It never collides with the numbered keys. */
export function watchedKey(client: number): Uint8Array {
  return Buffer.from(`w${String(client).padStart(keyBytes - 1, '0')}`, 'latin1')
}
