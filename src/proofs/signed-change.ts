/**
 * Encodes, verifies and applies membership changes signed by the operator. BFT clusters use them, because no member is
 * trusted to change the membership.
 *
 *   text `nitrostate members 1`, 32 bytes of the cluster's id, uint epoch, uint count, {name of a leaving member}*,
 *   uint count, {name, 16 bytes incarnation, address, 64 bytes of public keys}*,
 *   only if members move (flag 12): uint count, {name, address}*, then the signature of the preceding bytes
 *
 * A change names the epoch that it ends, so it can't be replayed.
 */
import { ByteReader, ByteWriter, NitroError, concatBytes, equalBytes, isNitroError, hex } from '../../base/index.ts'
import type { Crypto } from '../../base/index.ts'
import { isMemberName, memberByName, removedMax, wasRemoved } from './member-table.ts'
import type { Configuration, Founder, Member } from './member-table.ts'

const domain = 'nitrostate members 1'
const signatureBytes = 64
export const keysBytes = 64
/** A certificate holds at most this many votes. */
const membersMax = 100

export interface SetChange {
  /** The cluster for which the change is valid. */
  readonly clusterId: Uint8Array
  readonly epoch: number
  /** Names of the members that leave. */
  readonly leaving: readonly string[]
  readonly joining: readonly Required<Founder>[]
  /** Members that stay, and get another address. */
  readonly moving?: readonly Pick<Founder, 'name' | 'address'>[]
}

/** Encodes and signs a change. `sign` signs with the operator's key. */
export function signChange(change: SetChange, sign: (text: Uint8Array) => Uint8Array): Uint8Array {
  const writer = new ByteWriter(512)
  writer.string(domain)
  writer.raw(change.clusterId)
  writer.uint(change.epoch)
  writer.uint(change.leaving.length)
  for (const name of change.leaving) writer.string(name)
  writer.uint(change.joining.length)
  for (const { address, incarnation, keys, name } of change.joining) {
    writer.string(name)
    writer.raw(incarnation)
    writer.string(address)
    writer.raw(keys)
  }
  const { moving = [] } = change
  if (moving.length > 0) writer.uint(moving.length)
  for (const { address, name } of moving) {
    writer.string(name)
    writer.string(address)
  }
  const text = writer.take()
  return concatBytes([text, sign(text)])
}

/**
 * Verifies and decodes a signed change. `operator` has the operator's public keys. Throws `PermissionDenied` if the
 * signature is invalid, and `MalformedFrame`.
 */
export function readChange(
  signed: Uint8Array,
  operator: Uint8Array,
  verify: (keys: Uint8Array, text: Uint8Array, signature: Uint8Array) => boolean,
): SetChange {
  const end = Math.max(0, signed.length - signatureBytes)
  const text = signed.subarray(0, end)
  if (!verify(operator, text, signed.subarray(end)))
    throw new NitroError(
      'PermissionDenied',
      "this change of members is not signed with the key of the cluster's operator",
      { details: { reason: 'operator' } },
    )
  return decodeChange(signed)
}

/** Decodes a signed change without verifying it. Throws `MalformedFrame`. */
export function decodeChange(signed: Uint8Array): SetChange {
  const reader = new ByteReader(signed.subarray(0, -signatureBytes))
  if (reader.string() !== domain) throw new NitroError('MalformedFrame', 'this is no change of members')
  const change = {
    clusterId: reader.raw(32).slice(),
    epoch: reader.uint(),
    leaving: listOf(reader, () => reader.string()),
    joining: listOf(reader, () => ({
      name: reader.string(),
      incarnation: reader.raw(16).slice(),
      address: reader.string(),
      keys: reader.raw(keysBytes).slice(),
    })),
  }
  if (reader.remaining === 0) return change
  const moving = listOf(reader, () => ({ name: reader.string(), address: reader.string() }))
  if (moving.length === 0) throw new NitroError('MalformedFrame', 'a change of members has an empty list of moves')
  reader.finish()
  return { ...change, moving }
}

/** Whether a signed change has addresses that release 0.2.0 cannot read. False for bytes that are no change. */
export function movesMembers(signed: Uint8Array): boolean {
  try {
    return decodeChange(signed).moving !== undefined
  } catch (error) {
    if (isNitroError(error)) return false
    throw error
  }
}

function listOf<T>(reader: ByteReader, read: () => T): readonly T[] {
  const count = reader.uint()
  if (count > membersMax) throw new NitroError('MalformedFrame', `a change of ${count} members`)
  return Array.from({ length: count }, read)
}

/** The member table after a change. Throws `MemberUnknown`, `MemberExists`, `InvalidArgument`, `UnsafeMembershipChange`. */
export function tableAfter(before: Configuration, { joining, leaving, moving = [] }: SetChange): Configuration {
  const unknown = [...leaving, ...moving.map(({ name }) => name)].find(
    (name) => memberByName(before, name) === undefined,
  )
  if (unknown !== undefined) throw new NitroError('MemberUnknown', `no member is called ${unknown}`)
  const staying = before.members
    .filter(({ name }) => !leaving.includes(name))
    .map((one) => ({ ...one, address: moving.find(({ name }) => name === one.name)?.address ?? one.address }))
  for (const { name, address } of moving) {
    const other = staying.find((one) => one.address === address && one.name !== name)
    if (other !== undefined) throw new NitroError('InvalidArgument', `${other.name} has the address ${address}`)
  }
  const joined = joining.map((one, at): Member => ({ ...one, id: before.nextId + at, target: 'voter' }))
  const members = [...staying, ...joined]
  for (const one of joined) checkNew(before, members, one)
  checkSize(before.members.length, staying.length, members.length)
  const gone = before.members.filter(({ name }) => leaving.includes(name)).map(({ incarnation }) => incarnation)
  return {
    ...before,
    members,
    nextId: before.nextId + joined.length,
    removed: [...before.removed, ...gone].slice(-removedMax),
    confState: { ...before.confState, voters: members.map(({ id }) => id) },
  }
}

function checkNew(before: Configuration, members: readonly Member[], one: Member): void {
  const { address, incarnation, name } = one
  const fail = (code: 'MemberExists' | 'InvalidArgument', why: string): never => {
    throw new NitroError(code, why, { details: { name } })
  }
  if (!isMemberName(name)) fail('InvalidArgument', `${JSON.stringify(name)} is not a name for a member`)
  if (wasRemoved(before, incarnation))
    fail('InvalidArgument', `${name} was removed, and comes back only with an empty data directory`)
  for (const other of members) {
    if (other === one) continue
    if (other.name === name) fail('MemberExists', `a member called ${name} exists; "member replace" exchanges it`)
    if (other.address === address) fail('InvalidArgument', `${other.name} has the address ${address}`)
  }
  // The operator may sign a change again after a lost response. That must not replace a member with itself.
  const known = [...before.members, ...members].find(
    (other) => other !== one && equalBytes(other.incarnation, incarnation),
  )
  if (known !== undefined) fail('MemberExists', `${name} is a member called ${known.name}`)
}

/**
 * Validates the cluster's new size. More than 2f of the old members must stay: f may be Byzantine and f may lag, and at
 * least one honest member must have all acknowledged writes.
 */
function checkSize(before: number, staying: number, after: number): void {
  const why =
    after === 0 || after === 2 || after === 3
      ? `${after} members can't tolerate a Byzantine member: BFT needs four, or one for trying. Add others first, several in one change if need be`
      : after > membersMax
        ? `${after} members are more than ${membersMax}`
        : staying <= 2 * Math.floor((before - 1) / 3)
          ? `of ${before} members, only ${staying} would stay. Exchange them one after the other`
          : undefined
  if (why !== undefined) throw new NitroError('UnsafeMembershipChange', why, { details: { members: after } })
}

/** Whether an error rejects the change, as opposed to a failure of this member. */
export function isRefusal(error: unknown): boolean {
  return (
    isNitroError(error) &&
    [
      'PermissionDenied',
      'MalformedFrame',
      'MemberUnknown',
      'MemberExists',
      'InvalidArgument',
      'UnsafeMembershipChange',
      'ProposalDropped',
      'ProtocolMismatch',
    ].includes(error.code)
  )
}

/** The short form of a node's public keys, by which the operator recognizes the node before signing for it. */
export function fingerprintOf(crypto: Crypto, keys: Uint8Array): string {
  return hex(crypto.sha256(keys).subarray(0, 16))
}
