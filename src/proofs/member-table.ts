/**
 * The cluster's member table, which accompanies Raft's configuration: its types, lookups and encoding.
 *
 * Raft identifies members by number; operators and links identify them by name, address and incarnation (a random id of
 * the data directory). The table is stored in the machine's metadata (`machine.configuration`) and changes only when
 * configuration entries are applied. So it is identical on every node at the same index, and is hashed and part of
 * every snapshot. It is the only source of truth about membership.
 *
 * Raft ids are assigned in increasing order and never reused, so a late message of a removed member can't be mistaken
 * for one of its successor.
 */
import { ByteReader, ByteWriter, NitroError, concatBytes, emptyBytes, equalBytes } from '../../base/index.ts'
import type { ConfState } from '../../consensus/index.ts'

/** One member. `incarnation` is all zero while its slot is reserved but no process has claimed it. */
export interface Member {
  readonly id: number
  readonly name: string
  readonly incarnation: Uint8Array
  readonly address: string
  /** The role that the member shall get: a learner with target `voter` is promoted once it has caught up. */
  readonly target: 'voter' | 'learner'
  /** 64 bytes: the member's public keys. Undefined until they are known to the cluster; from then on they never change. */
  readonly keys?: Uint8Array
}

/** The whole table. `members` is sorted by id. */
export interface Configuration {
  /** 32 bytes: the hash of the founding list. */
  readonly clusterId: Uint8Array
  readonly members: readonly Member[]
  /** The next raft id to give out. */
  readonly nextId: number
  /** Incarnations that were removed, oldest first, so that a removed process can be told of its removal. Bounded. */
  readonly removed: readonly Uint8Array[]
  readonly confState: ConfState
}

/** A founding member, before it has an id. */
export interface Founder {
  readonly name: string
  readonly incarnation: Uint8Array
  readonly address: string
  /** As those of a {@link Member}. Either all founders have them, or none. */
  readonly keys?: Uint8Array
}

/** The incarnation of a reserved slot that no process has claimed. */
export const unclaimed: Uint8Array = new Uint8Array(16)

/** Format 2 has the members' keys. It is written only where every member can read it. */
const formats = { plain: 1, keyed: 2 } as const
/** How many removed incarnations a table remembers. */
export const removedMax = 64

const namePattern = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/

/** Whether a member may have this name: 1 to 63 letters, digits, dots, dashes or underscores. */
export function isMemberName(name: string): boolean {
  return namePattern.test(name)
}

/** Whether a process has claimed this member's slot. */
export function isClaimed(member: Member): boolean {
  return !equalBytes(member.incarnation, unclaimed)
}

/**
 * The name of the operator's entry at the end of a founding list. The operator is not a member, and no member can have
 * this name.
 */
const operatorName = '~operator'

/** Returns the founding list entry that authorizes membership changes. `key` is the operator's public key, 32 bytes. */
export function operatorEntry(key: Uint8Array): Required<Founder> {
  // Nothing is ever encrypted to the operator, so the second key is zero.
  return { name: operatorName, incarnation: unclaimed, address: '', keys: concatBytes([key, new Uint8Array(32)]) }
}

/** The public keys of the operator in a founding list; undefined if it has none. */
export function operatorOf(founders: readonly Founder[]): Uint8Array | undefined {
  return founders.find(({ name }) => name === operatorName)?.keys
}

/** Like the operator's, this entry of a founding list is no member. */
const revisionName = '~revision'

/** Returns the founding list entry that sets the cluster's first revision. It has the number in place of an incarnation. */
export function revisionEntry(revision: number): Required<Founder> {
  const writer = new ByteWriter()
  writer.u64(revision)
  writer.u64(0)
  return { name: revisionName, incarnation: writer.take(), address: '', keys: new Uint8Array(64) }
}

/** The revision at which the cluster of a founding list starts. */
export function firstRevisionOf(list: readonly Founder[]): number {
  const entry = list.find(({ name }) => name === revisionName)
  return entry === undefined ? 0 : new ByteReader(entry.incarnation).u64()
}

/** The entries of a founding list that are members. */
export function membersIn(list: readonly Founder[]): readonly Founder[] {
  return list.filter(({ name }) => name !== operatorName && name !== revisionName)
}

/** The first configuration: ids 1..n in name order. */
export function foundingConfiguration(clusterId: Uint8Array, list: readonly Founder[]): Configuration {
  const founders = membersIn(list)
  const members = founders.map((founder, at): Member => ({ ...founder, id: at + 1, target: 'voter' }))
  return {
    clusterId,
    members,
    nextId: members.length + 1,
    removed: [],
    confState: {
      voters: members.map((member) => member.id),
      learners: [],
      votersOutgoing: [],
      learnersNext: [],
      autoLeave: false,
    },
  }
}

/** Founders in byte order of their names, as every node lists them. */
export function sortFounders(founders: readonly Founder[]): Founder[] {
  return founders.toSorted((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0))
}

/** The bytes whose SHA-256 is the cluster id: names, incarnations and keys, not addresses, in order. */
export function foundingBytes(founders: readonly Founder[]): Uint8Array {
  const writer = new ByteWriter()
  writer.string('nitrostate founding list')
  writer.uint(founders.length)
  for (const founder of founders) {
    writer.string(founder.name)
    writer.raw(founder.incarnation)
    if (founder.keys !== undefined) writer.raw(founder.keys)
  }
  return writer.take()
}

/** The member of this name, or undefined. While a member is being replaced, two have its name: the newest is returned. */
export function memberByName(configuration: Configuration, name: string): Member | undefined {
  return configuration.members.findLast((member) => member.name === name)
}

export function memberById(configuration: Configuration, id: number): Member | undefined {
  return configuration.members.find((member) => member.id === id)
}

export function wasRemoved(configuration: Configuration, incarnation: Uint8Array): boolean {
  return configuration.removed.some((one) => equalBytes(one, incarnation))
}

function formatOf(members: readonly Member[]): number {
  return members.some(({ keys }) => keys !== undefined) ? formats.keyed : formats.plain
}

/** The format at the beginning of stored bytes. Throws `UnsupportedFormat`. */
function readFormat(reader: ByteReader, what: string): number {
  const found = reader.u8()
  if (found === formats.plain || found === formats.keyed) return found
  throw new NitroError('UnsupportedFormat', `${what} format ${found}`)
}

function writeMember(writer: ByteWriter, member: Member, format: number): void {
  writer.uint(member.id)
  writer.string(member.name)
  writer.raw(member.incarnation)
  writer.string(member.address)
  writer.u8(member.target === 'voter' ? 1 : 0)
  if (format === formats.keyed) writer.blob(member.keys ?? emptyBytes)
}

function readMember(reader: ByteReader, format: number): Member {
  const member: Member = {
    id: reader.uint(),
    name: reader.string(),
    incarnation: reader.raw(16).slice(),
    address: reader.string(),
    target: reader.u8() === 1 ? 'voter' : 'learner',
  }
  const keys = format === formats.keyed ? reader.blob() : emptyBytes
  return keys.length === 0 ? member : { ...member, keys: keys.slice() }
}

function writeList<T>(writer: ByteWriter, items: readonly T[], write: (item: T) => void): void {
  writer.uint(items.length)
  for (const item of items) write(item)
}

function readList<T>(reader: ByteReader, read: () => T): T[] {
  const length = reader.uint()
  if (length > 10_000) throw new NitroError('MalformedFrame', `a list of ${length} members`)
  return Array.from({ length }, read)
}

/** The table as bytes, for the machine's metadata and snapshots. */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  const writer = new ByteWriter()
  const ids = (list: readonly number[]): void => writeList(writer, list, (id) => writer.uint(id))
  const format = formatOf(configuration.members)
  writer.u8(format)
  writer.raw(configuration.clusterId)
  writeList(writer, configuration.members, (member) => writeMember(writer, member, format))
  writer.uint(configuration.nextId)
  writeList(writer, configuration.removed, (incarnation) => writer.raw(incarnation))
  const { confState } = configuration
  ids(confState.voters)
  ids(confState.learners)
  ids(confState.votersOutgoing)
  ids(confState.learnersNext)
  writer.u8(confState.autoLeave ? 1 : 0)
  return writer.take()
}

/** The inverse of {@link encodeConfiguration}. Throws `UnsupportedFormat` or `MalformedFrame`. */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  const reader = new ByteReader(bytes)
  const ids = (): number[] => readList(reader, () => reader.uint())
  const format = readFormat(reader, 'configuration')
  const configuration: Configuration = {
    clusterId: reader.raw(32).slice(),
    members: readList(reader, () => readMember(reader, format)),
    nextId: reader.uint(),
    removed: readList(reader, () => reader.raw(16).slice()),
    confState: {
      voters: ids(),
      learners: ids(),
      votersOutgoing: ids(),
      learnersNext: ids(),
      autoLeave: reader.u8() === 1,
    },
  }
  reader.finish()
  return configuration
}

/** Writes a list of members in the oldest format that can hold them. */
export function writeMembers(writer: ByteWriter, members: readonly Member[]): void {
  const format = formatOf(members)
  writer.u8(format)
  writeList(writer, members, (member) => writeMember(writer, member, format))
}

/** The inverse of {@link writeMembers}. Throws `UnsupportedFormat` or `MalformedFrame`. */
export function readMembers(reader: ByteReader): readonly Member[] {
  const format = readFormat(reader, 'member change')
  return readList(reader, () => readMember(reader, format))
}
