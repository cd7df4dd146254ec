/**
 * Static bootstrap as a pure decision: may an empty node form a cluster with its peers?
 *
 * There are two durable steps, so that no founder can be replaced unnoticed by an empty process of the same name:
 *  1. *intent*: once a node has heard from every node of `peers`, and all are empty and have the same list, it writes the sorted
 *     (name, incarnation, address) list to disk;
 *  2. *member*: once every node reports that same intent as durable (or one node already is a member by it), it becomes a member of
 *     configuration 1. Only then may it vote.
 *
 * Why this is safe: a member exists only after every founder holds the full list on disk. A node that comes back with another
 * incarnation meets at least one holder of the list, and learns from it that the node has lost its identity. This works even if that
 * holder itself never got past step 1.
 */
import { ByteReader, ByteWriter, NitroError, emptyBytes, equalBytes, hex, present } from '../../../base/index.ts'
import type { Founder } from './configuration.ts'
import { operatorEntry, sortFounders } from './configuration.ts'

/** How far a node has come. */
export type BootstrapStage = 'new' | 'intent' | 'member' | 'joining'

/** The bootstrap state that nodes send each other. */
export interface BootstrapFacts {
  readonly name: string
  readonly incarnation: Uint8Array
  readonly address: string
  readonly stage: BootstrapStage
  /** Names and addresses this node was started with, sorted, as one text; must be equal everywhere. */
  readonly peers: string
  /** The founding list that this node holds on disk; empty when it holds none. */
  readonly founders: readonly Founder[]
  /** The node's public keys, if it can have them in a founding list. They come with the handshake, not with the other facts. */
  readonly keys?: Uint8Array | undefined
  /** The public key of the operator who may change the members. As part of `peers`, it is equal everywhere. */
  readonly operator?: Uint8Array | undefined
}

export type BootstrapStep =
  | { readonly kind: 'wait'; readonly missing: readonly string[]; readonly why: string }
  | { readonly kind: 'intend'; readonly founders: readonly Founder[] }
  | { readonly kind: 'form'; readonly founders: readonly Founder[] }
  | { readonly kind: 'lost'; readonly why: string }

/** The `peers` option, the digest of the backup that the cluster begins with, and the operator's key, as one comparable text. */
export function peersText(peers: Readonly<Record<string, string>>, seed = '', operator?: Uint8Array): string {
  const list = Object.entries(peers)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, address]) => `${name}=${address}`)
    .join(',')
  const restored = seed === '' ? '' : ` restored from ${seed}`
  return `${list}${restored}${operator === undefined ? '' : ` and operator ${hex(operator)}`}`
}

/** Decides the next step from the facts of this node and the facts that it heard from peers, by name. */
export function bootstrapStep(
  mine: BootstrapFacts,
  names: readonly string[],
  heard: ReadonlyMap<string, BootstrapFacts>,
): BootstrapStep {
  for (const [name, facts] of heard) {
    const verdict = identityConflict(mine, name, facts)
    if (verdict !== undefined) return { kind: 'lost', why: verdict }
  }
  const missing = names.filter((name) => name !== mine.name && !heard.has(name))
  const all = [mine, ...heard.values()]
  if (mine.stage === 'intent') {
    const proof = [...heard.values()].some(
      (facts) => facts.stage === 'member' && sameFounders(facts.founders, mine.founders),
    )
    if (proof) return { kind: 'form', founders: mine.founders }
  }
  if (missing.length > 0) return { kind: 'wait', missing, why: 'not every peer has been reached' }
  const other = [...heard.values()].find((facts) => facts.peers !== mine.peers)
  if (other !== undefined) {
    const why = `${other.name} was started with peers ${other.peers || '(none)'}, this node with ${mine.peers}`
    const advice = why.includes(' restored from ')
      ? '; restore every member from the same file, with the same --min-revision'
      : ''
    return { kind: 'wait', missing: [], why: why + advice }
  }
  if (mine.stage === 'new') {
    return {
      kind: 'intend',
      founders: [...foundersOf(all), ...(mine.operator === undefined ? [] : [operatorEntry(mine.operator)])],
    }
  }
  const behind = all.filter((facts) => !sameFounders(facts.founders, mine.founders))
  if (behind.length === 0) return { kind: 'form', founders: mine.founders }
  return {
    kind: 'wait',
    missing: behind.map((facts) => facts.name),
    why: 'peers have not written the founding list yet',
  }
}

/** The founding list of these nodes. It has keys only if every founder can read a list with keys. */
function foundersOf(all: readonly BootstrapFacts[]): readonly Founder[] {
  const isKeyed = all.every(({ keys }) => keys !== undefined)
  return sortFounders(
    all.map(({ name, incarnation, address, keys }) => {
      const founder = { name, incarnation, address }
      return isKeyed && keys !== undefined ? { ...founder, keys } : founder
    }),
  )
}

/** Returns why a peer's `facts` show that this node has lost its identity, or undefined if they do not. */
function identityConflict(mine: BootstrapFacts, name: string, facts: BootstrapFacts): string | undefined {
  if (facts.founders.length === 0) {
    return facts.stage === 'member'
      ? `${name} already is in a cluster that does not know this data directory`
      : undefined
  }
  const known = facts.founders.find((founder) => founder.name === mine.name)
  if (known === undefined) {
    return facts.stage === 'member' ? `${name} belongs to a cluster that was not formed with ${mine.name}` : undefined
  }
  if (!equalBytes(known.incarnation, mine.incarnation)) {
    return `${name} knows ${mine.name} with another data directory`
  }
  if (facts.stage === 'member' && mine.stage === 'new') {
    return `${name} is in a cluster formed with this data directory, but the founding list is no longer in it`
  }
  if (mine.founders.length > 0 && !sameFounders(facts.founders, mine.founders)) {
    return `${name} holds another founding list than this data directory`
  }
  return undefined
}

export function sameFounders(a: readonly Founder[], b: readonly Founder[]): boolean {
  return (
    a.length === b.length &&
    a.every((founder, at) => {
      const other = b[at] as Founder
      const keys = founder.keys ?? emptyBytes
      const otherKeys = other.keys ?? emptyBytes
      return (
        founder.name === other.name && equalBytes(founder.incarnation, other.incarnation) && equalBytes(keys, otherKeys)
      )
    })
  )
}

const stages: readonly BootstrapStage[] = ['new', 'intent', 'member', 'joining']

/** Format 2 has the founders' keys: all founders of such a list can read it. */
const formats = { plain: 1, keyed: 2 } as const
const keysBytes = 64

/** Facts as bytes: the `extra` part of a hello, and a message whenever they change. */
export function encodeFacts(facts: BootstrapFacts): Uint8Array {
  const writer = new ByteWriter()
  const isKeyed = facts.founders.some(({ keys }) => keys !== undefined)
  writer.u8(isKeyed ? formats.keyed : formats.plain)
  writer.string(facts.name)
  writer.raw(facts.incarnation)
  writer.string(facts.address)
  writer.u8(stages.indexOf(facts.stage))
  writer.string(facts.peers)
  writer.uint(facts.founders.length)
  for (const founder of facts.founders) {
    writer.string(founder.name)
    writer.raw(founder.incarnation)
    writer.string(founder.address)
    if (isKeyed) writer.raw(present(founder.keys, 'the keys of every founder'))
  }
  return writer.take()
}

/** The inverse of {@link encodeFacts}. Throws `MalformedFrame`, `UnsupportedFormat`. */
export function decodeFacts(bytes: Uint8Array): BootstrapFacts {
  const reader = new ByteReader(bytes)
  const format = reader.u8()
  if (format !== formats.plain && format !== formats.keyed)
    throw new NitroError('UnsupportedFormat', `bootstrap facts of format ${format}`)
  const name = reader.string()
  const incarnation = reader.raw(16).slice()
  const address = reader.string()
  const stage = stages[reader.u8()]
  const peers = reader.string()
  const count = reader.uint()
  if (stage === undefined || count > 1000) throw new NitroError('MalformedFrame', 'malformed bootstrap facts')
  const founders = Array.from({ length: count }, () => ({
    name: reader.string(),
    incarnation: reader.raw(16).slice(),
    address: reader.string(),
    ...(format === formats.keyed ? { keys: reader.raw(keysBytes).slice() } : {}),
  }))
  reader.finish()
  return { name, incarnation, address, stage, peers, founders }
}
