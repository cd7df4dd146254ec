/** The greeting, in which discovered replicas tell each other who they are and which cluster they belong to. */
import { Fields, NitroError } from '../../../base/index.ts'
import type { CallParams } from '../../wire/index.ts'
import type { Founder } from '../members/configuration.ts'

export interface Greeting extends Required<Founder> {
  /** Empty while the replica does not know at which address others reach it. */
  readonly address: string
  readonly startId: Uint8Array
  /** The wall time at which the replica started. */
  readonly startedAtMs: number
  /** In hexadecimal digits; empty unless the replica is a member. */
  readonly clusterId: string
  readonly isLeader: boolean
  /** Whether it leads or reaches its leader, so that its cluster has a majority. */
  readonly hasLeader: boolean
  /** Whether its cluster is found through DNS, and so small that it stops for any other that has a majority. */
  readonly givesWay: boolean
  /** The newest member table that the replica knows, encoded; empty until it takes part as a member. */
  readonly table: Uint8Array
  /** The founding list on the replica's disk; empty for none. */
  readonly founders: readonly Founder[]
  /** Whether it keeps the files of an earlier member, which may be the last copy of some data. */
  readonly hasOldFiles: boolean
  /** The digest of the backup that was restored into its directory; empty for none. */
  readonly seed: string
  /** Its `foundUntil`, in milliseconds since 1970; 0 for none. */
  readonly foundUntilMs: number
  /** The settings that founders must agree on, as one text. */
  readonly settings: string
  /** Whom else to greet: its leader if it has one, and otherwise all that it has discovered. */
  readonly referrals: readonly string[]
}

export function encodeGreeting(greeting: Greeting): CallParams {
  return { ...greeting, founders: greeting.founders.map((founder) => ({ ...founder })) }
}

/** Throws `MalformedFrame`. */
export function decodeGreeting(value: unknown): Greeting {
  const fields = new Fields(value, 'a greeting')
  return {
    ...decodeFounder(value),
    startId: Uint8Array.from(fields.bytes('startId')),
    startedAtMs: fields.count('startedAtMs'),
    clusterId: fields.text('clusterId'),
    isLeader: fields.isTrue('isLeader'),
    hasLeader: fields.isTrue(fields.has('hasLeader') ? 'hasLeader' : 'isLeader'),
    givesWay: fields.has('givesWay') && fields.isTrue('givesWay'),
    table: Uint8Array.from(fields.bytes('table')),
    founders: fields.list('founders', decodeFounder),
    hasOldFiles: fields.isTrue('hasOldFiles'),
    seed: fields.text('seed'),
    foundUntilMs: fields.has('foundUntilMs') ? fields.count('foundUntilMs') : 0,
    settings: fields.text('settings'),
    referrals: fields.texts('referrals'),
  }
}

/** Throws `MalformedFrame`. */
export function decodeFounder(value: unknown): Required<Founder> {
  const fields = new Fields(value, 'a replica')
  const incarnation = Uint8Array.from(fields.bytes('incarnation'))
  const keys = Uint8Array.from(fields.bytes('keys'))
  if (incarnation.length !== 16 || keys.length !== 64) {
    throw new NitroError('MalformedFrame', 'the incarnation or the keys of a replica have a wrong length')
  }
  return { name: fields.text('name'), incarnation, address: fields.text('address'), keys }
}
