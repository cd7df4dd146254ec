/**
 * A proposal: a change of version 2 with the signatures that it has so far, and the member history up to its epoch. The
 * history tells who the members and operators are, so a proposal can be read and signed on a machine without a network.
 *
 *   u8 format, blob history (`src/proofs/epochs.ts`), blob signed change (`src/proofs/signed-change.ts`)
 */
import { ByteReader, ByteWriter, NitroError, equalBytes, fromHex, hex, present } from '../../../base/index.ts'
import type { NodeCard } from '../../api/index.ts'
import type { OperatorKey } from '../../identity/index.ts'
import {
  changeText,
  checkAddresses,
  checkOperators,
  checkSignatures,
  decodeChange,
  hasKey,
  tableAfter,
  withSignatures,
} from '../../proofs/index.ts'
import { Epochs, fixedMembershipMessage } from '../../proofs/member-history.ts'
import type { Change, Configuration, EpochsPorts, OperatorSignature, SignedChange } from '../../proofs/index.ts'
import { checkForMachine } from '../../replica/codec.ts'
import { nodeCrypto, nodeKeys } from '../../disk/index.ts'

const format = 1
const ports: EpochsPorts = {
  crypto: nodeCrypto,
  verify: (keys, text, signature) => nodeKeys.verify(keys, text, signature),
}

/** Every proposal has been verified: its change fits the history, and its signatures are valid. */
export interface Proposal {
  readonly history: Epochs
  readonly change: SignedChange
}

/** What a proposal asks for. */
export type Request = Partial<Omit<Change, 'clusterId' | 'epoch' | 'version'>>

/** The verified history in a member's card; undefined on Raft. */
export function historyIn({ proof }: NodeCard): Epochs | undefined {
  return proof && Epochs.read(proof, ports)
}

/** Makes a proposal without signatures. Throws the error with which the cluster would refuse the change. */
export function propose(history: Epochs, request: Request): Proposal {
  if (history.operators.length === 0) throw new NitroError('ProtocolMismatch', fixedMembershipMessage)
  if (request.operators !== undefined) checkOperators(request.operators)
  const text = changeText({ leaving: [], joining: [], ...request, clusterId: history.clusterId, epoch: history.newest })
  return verified(history, withSignatures(text, []))
}

function verified(history: Epochs, signed: Uint8Array): Proposal {
  const change = decodeChange(signed)
  if (change.version !== 2 || change.epoch !== history.newest || !equalBytes(change.clusterId, history.clusterId))
    throw new NitroError('MalformedFrame', 'the change does not belong to the history of members beside it')
  if (change.operators !== undefined) checkOperators(change.operators)
  checkNamedOnce(change)
  checkForMachine(change)
  checkAddresses(membersAfter({ history, change }), change)
  checkSignatures(history.operators, change, ports.verify)
  return { history, change }
}

/** Of two things said about one member only one would happen, and a reader could not tell which. */
function checkNamedOnce({ leaving, moving = [] }: Change): void {
  const names = [...leaving, ...moving.map(({ name }) => name)]
  const twice = names.find((name, at) => names.indexOf(name) < at)
  if (twice !== undefined) throw new NitroError('InvalidArgument', `the member ${twice} is named twice`)
}

export function membersAfter({ history, change }: Proposal): Configuration {
  return tableAfter(present(history.tableOf(history.newest), 'the newest table'), change)
}

/** Throws `PermissionDenied` unless the key is that of a present or new operator. Returns that operator's name. */
export function nameOfSigner({ history, change }: Proposal, { publicKey }: OperatorKey): string {
  const signer = [...history.operators, ...(change.operators ?? [])].find(({ key }) => hex(key) === publicKey)
  if (signer !== undefined) return signer.name
  const message = `the key ${publicKey} is not that of an operator of this cluster`
  throw new NitroError('PermissionDenied', message, { details: { reason: 'operator' } })
}

export function isSignedWith({ change }: Proposal, key: OperatorKey): boolean {
  return hasKey(change.signatures, publicHalf(key))
}

/** Adds a signature. Throws as {@link nameOfSigner} does. */
export function signedWith(proposal: Proposal, key: OperatorKey): Proposal {
  nameOfSigner(proposal, key)
  return withMore(proposal, [{ key: publicHalf(key), signature: key.sign(proposal.change.text) }])
}

/** Joins the signatures of two copies. Returns undefined if they propose different changes. */
export function merged(one: Proposal, other: Proposal): Proposal | undefined {
  return equalBytes(one.change.text, other.change.text) ? withMore(one, other.change.signatures) : undefined
}

function withMore({ history, change }: Proposal, signatures: readonly OperatorSignature[]): Proposal {
  return verified(history, withSignatures(change.text, [...change.signatures, ...signatures]))
}

function publicHalf({ publicKey }: OperatorKey): Uint8Array {
  return present(fromHex(publicKey), 'a key in hexadecimal')
}

/** The bytes that a member takes. */
export function signedBytes({ change }: Proposal): Uint8Array {
  return withSignatures(change.text, change.signatures)
}

export function encodeProposal(proposal: Proposal): Uint8Array {
  const writer = new ByteWriter(4096)
  writer.u8(format)
  writer.blob(proposal.history.historyUpTo(proposal.change.epoch))
  writer.blob(signedBytes(proposal))
  return writer.take()
}

/** Decodes and verifies a proposal. Throws `NitroError`. */
export function decodeProposal(bytes: Uint8Array): Proposal {
  const reader = new ByteReader(bytes)
  if (reader.u8() !== format) throw new NitroError('UnsupportedFormat', 'a newer release has written it')
  const history = Epochs.readHistory(reader.blob(), ports)
  const signed = reader.blob()
  reader.finish()
  return verified(history, signed)
}
