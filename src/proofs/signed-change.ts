/**
 * Encodes and decodes the changes that the operators of a BFT cluster sign, because no member is trusted to make them.
 *
 *   members    32 bytes of the cluster's id, uint epoch, uint count, {name of a leaving member}*,
 *              uint count, {name, 16 bytes incarnation, address, 64 bytes of public keys}*
 *   moves      uint count, {name, address}*
 *   version 1  text `nitrostate members 1`, members, moves only if there are any, the signature of the preceding bytes
 *   version 2  text `nitrostate members 2`, members, moves, uint count, {name of an operator, 32 bytes of its key}*,
 *              u8 fuel (0 as it is, 1 the default, 2 a rate), [uint rate], u8 new key of draws, uint count, {blob order}*,
 *              then uint count, {32 bytes of an operator's key, its signature of the bytes before the count}*
 *
 * A change names the epoch that it ends, so it can't be replayed. Signatures are sorted by key, so no key has two.
 */
import { ByteReader, ByteWriter, NitroError, compareBytes, concatBytes, hex, isNitroError } from '../../base/index.ts'
import type { Crypto } from '../../base/index.ts'
import type { Founder } from './member-table.ts'

const domains = { 1: 'nitrostate members 1', 2: 'nitrostate members 2' } as const
const signatureBytes = 64
export const keysBytes = 64
export const operatorKeyBytes = 32
/** A certificate holds at most this many votes. */
export const membersMax = 100
const fuelKinds = { asItIs: 0, default: 1, rate: 2 } as const

/** Somebody who signs changes. The name is only for people. */
export interface Operator {
  readonly name: string
  /** 32 bytes: a public Ed25519 key. */
  readonly key: Uint8Array
}

/** What version 1 can say. */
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

/** What version 2 can say. */
export interface Change extends SetChange {
  /** Set by {@link decodeChange}. */
  readonly version?: 1 | 2
  /** The whole new list. */
  readonly operators?: readonly Operator[] | undefined
  /** Each member's fuel per second: 0 for no limit, null for the default. */
  readonly fuel?: number | null | undefined
  readonly newDrawKey?: boolean | undefined
  /** Encoded commands, which the machine runs with the operators' authority. */
  readonly orders?: readonly Uint8Array[] | undefined
}

export interface OperatorSignature {
  /** Empty in version 1, which has the signature of the only operator. */
  readonly key: Uint8Array
  readonly signature: Uint8Array
}

export interface SignedChange extends Change {
  readonly version: 1 | 2
  /** The bytes that are signed. They identify the change, whoever has signed it. */
  readonly text: Uint8Array
  readonly signatures: readonly OperatorSignature[]
}

/** Encodes and signs a change of version 1. `sign` signs with the key of the only operator. */
export function signChange(change: SetChange, sign: (text: Uint8Array) => Uint8Array): Uint8Array {
  const writer = new ByteWriter(512)
  writer.string(domains[1])
  writeMembers(writer, change)
  if ((change.moving ?? []).length > 0) writeMoves(writer, change)
  const text = writer.take()
  return concatBytes([text, sign(text)])
}

/** The bytes of a change of version 2 that the operators sign. */
export function changeText(change: Change): Uint8Array {
  const { fuel, newDrawKey, operators = [], orders = [] } = change
  const writer = new ByteWriter(512)
  writer.string(domains[2])
  writeMembers(writer, change)
  writeMoves(writer, change)
  writer.uint(operators.length)
  for (const { key, name } of operators) {
    writer.string(name)
    writer.raw(key)
  }
  writer.u8(fuel === undefined ? fuelKinds.asItIs : fuel === null ? fuelKinds.default : fuelKinds.rate)
  if (typeof fuel === 'number') writer.uint(fuel)
  writer.u8(newDrawKey === true ? 1 : 0)
  writer.uint(orders.length)
  for (const order of orders) writer.blob(order)
  return writer.take()
}

/** Encodes a change of version 2. Of several signatures of one key, the last is kept. */
export function withSignatures(text: Uint8Array, signatures: readonly OperatorSignature[]): Uint8Array {
  const distinct = [...new Map(signatures.map((one) => [hex(one.key), one])).values()]
  const writer = new ByteWriter(text.length + 512)
  writer.raw(text)
  writer.uint(distinct.length)
  for (const { key, signature } of distinct.toSorted((a, b) => compareBytes(a.key, b.key))) {
    writer.raw(key)
    writer.raw(signature)
  }
  return writer.take()
}

function writeMembers(writer: ByteWriter, { clusterId, epoch, joining, leaving }: SetChange): void {
  writer.raw(clusterId)
  writer.uint(epoch)
  writer.uint(leaving.length)
  for (const name of leaving) writer.string(name)
  writer.uint(joining.length)
  for (const { address, incarnation, keys, name } of joining) {
    writer.string(name)
    writer.raw(incarnation)
    writer.string(address)
    writer.raw(keys)
  }
}

function writeMoves(writer: ByteWriter, { moving = [] }: SetChange): void {
  writer.uint(moving.length)
  for (const { address, name } of moving) {
    writer.string(name)
    writer.string(address)
  }
}

/** Decodes a signed change of either version without verifying it. Throws `MalformedFrame`. */
export function decodeChange(signed: Uint8Array): SignedChange {
  const reader = new ByteReader(signed)
  const domain = reader.string()
  if (domain === domains[1]) return readVersion1(reader)
  if (domain === domains[2]) return readVersion2(reader)
  throw new NitroError('MalformedFrame', 'this is no change of members')
}

function readVersion1(reader: ByteReader): SignedChange {
  const members = readMembers(reader)
  const moving = reader.remaining > signatureBytes ? readMoves(reader) : undefined
  if (moving?.length === 0) throw malformed('an empty list of moves')
  const text = reader.bytes.slice(0, reader.at)
  const signatures = [{ key: new Uint8Array(0), signature: reader.raw(signatureBytes).slice() }]
  reader.finish()
  return { version: 1, ...members, ...(moving && { moving }), text, signatures }
}

function readVersion2(reader: ByteReader): SignedChange {
  const members = readMembers(reader)
  const moving = readMoves(reader)
  const operators = listOf(reader, () => ({ name: reader.string(), key: reader.raw(operatorKeyBytes).slice() }))
  const fuelKind = readChoice(reader, fuelKinds.rate)
  const fuel = fuelKind === fuelKinds.rate ? reader.uint() : fuelKind === fuelKinds.default ? null : undefined
  const newDrawKey = readChoice(reader, 1) === 1
  const orders = listOf(reader, () => reader.blob().slice())
  const text = reader.bytes.slice(0, reader.at)
  const signatures = listOf(reader, () => ({
    key: reader.raw(operatorKeyBytes).slice(),
    signature: reader.raw(signatureBytes).slice(),
  }))
  reader.finish()
  if (signatures.some(({ key }, at) => at > 0 && compareBytes(signatures[at - 1]?.key ?? key, key) >= 0))
    throw malformed('signatures that are repeated or out of order')
  const list = operators.length === 0 ? undefined : operators
  return { version: 2, ...members, moving, operators: list, fuel, newDrawKey, orders, text, signatures }
}

function readMembers(reader: ByteReader): SetChange {
  return {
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
}

function readMoves(reader: ByteReader): NonNullable<SetChange['moving']> {
  return listOf(reader, () => ({ name: reader.string(), address: reader.string() }))
}

function readChoice(reader: ByteReader, most: number): number {
  const choice = reader.u8()
  if (choice > most) throw malformed('an unknown kind of order')
  return choice
}

function listOf<T>(reader: ByteReader, read: () => T): readonly T[] {
  const count = reader.uint()
  if (count > membersMax) throw malformed(`a list of ${count}`)
  return Array.from({ length: count }, read)
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `a signed change has ${what}`)
}

/** Whether a signed change gives members other addresses. False for bytes that are no change. */
export function movesMembers(signed: Uint8Array): boolean {
  try {
    return (decodeChange(signed).moving ?? []).length > 0
  } catch (error) {
    if (isNitroError(error)) return false
    throw error
  }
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
      'UnsupportedFormat',
    ].includes(error.code)
  )
}

/** The short form of a node's public keys, by which the operator recognizes the node before signing for it. */
export function fingerprintOf(crypto: Pick<Crypto, 'sha256'>, keys: Uint8Array): string {
  return hex(crypto.sha256(keys).subarray(0, 16))
}
