/**
 * The verifiable membership history of a BFT cluster. For each past epoch it holds the block that ended the epoch,
 * finalized by that epoch's members. Given the cluster id, the history can be verified from the founding list to the
 * current members. It has two encodings:
 *
 *   proof    u8 1, blob first member table, blob operator's public keys or nothing, ends
 *   history  u8 2, uint count, {name, 16 bytes incarnation, 64 bytes of public keys}*, ends
 *   ends     uint count, {block with its certificate, see `block-proof.ts`}*
 *
 * Members store and send the proof. It has the founders' addresses, which the cluster id does not cover, so they are only
 * the sender's word. Receipts hold the history, in which a hash or a signature covers every byte, and votes are sorted by
 * signer.
 *
 * Every signature that is checked must be valid. So a caller whose `verify` is asynchronous can collect the checks, answer
 * true, and use the result once all of them have passed.
 */
import { ByteReader, ByteWriter, NitroError, assert, emptyBytes, equalBytes, latin1 } from '../../base/index.ts'
import type { Crypto } from '../../base/index.ts'
import { encodeBlock, voteText } from '../../consensus/simplex/codec.ts'
import { faultyOf, quorumOf } from '../../consensus/simplex/types.ts'
import type { Base, Block, Vote } from '../../consensus/simplex/types.ts'
import { baseAfter, readBlockProof, writeBlockProof } from './block-proof.ts'
import type { BlockProof } from './block-proof.ts'
import {
  decodeConfiguration,
  encodeConfiguration,
  foundingBytes,
  foundingConfiguration,
  memberById,
  operatorEntry,
  operatorOf,
} from './member-table.ts'
import type { Configuration, Founder, Member } from './member-table.ts'
import { authorize, founderName, hasKey } from './operators.ts'
import { decodeChange, keysBytes, operatorKeyBytes } from './signed-change.ts'
import type { Operator, SignedChange } from './signed-change.ts'
import { checkAddresses, tableAfter } from './table-after.ts'

const formats = { proof: 1, history: 2 } as const
const epochsMax = 100_000
const foundersMax = 256
export const fixedMembershipMessage =
  'this cluster was founded without --operator, so its members stay those who founded it'

export interface EpochsPorts {
  readonly crypto: Pick<Crypto, 'sha256'>
  /** Verifies an Ed25519 signature. The key is the first 32 bytes of `publicKeys`. */
  readonly verify: (publicKeys: Uint8Array, text: Uint8Array, signature: Uint8Array) => boolean
}

export class Epochs {
  /** The public keys of the operator who founded the cluster, and may be none any more; undefined if the membership is fixed. */
  readonly operator: Uint8Array | undefined
  private readonly ports: EpochsPorts
  private tables: Configuration[]
  private ends: BlockProof[] = []
  /** The lists of operators, oldest first: that of the founding, and one for each change that has set them. */
  private operatorLists: (readonly Operator[])[]

  /** The history of a cluster that has just been founded with this list. */
  static found(list: readonly Founder[], ports: EpochsPorts): Epochs {
    const clusterId = ports.crypto.sha256(foundingBytes(list))
    return new Epochs(foundingConfiguration(clusterId, list), operatorOf(list), ports)
  }

  /**
   * Decodes and fully verifies a {@link proof}. The caller compares `clusterId` with the id that it trusts. Throws
   * `MalformedFrame`, `UnsupportedFormat`, or the error of an invalid change.
   */
  static read(proof: Uint8Array, ports: EpochsPorts): Epochs {
    const { ends, founded } = decodeProof(proof, ports)
    for (const end of ends) founded.learn(end)
    return founded
  }

  /** As {@link read}, for the bytes of {@link historyUpTo}. Founders that have never moved get empty addresses. */
  static readHistory(history: Uint8Array, ports: EpochsPorts): Epochs {
    const reader = new ByteReader(history)
    readFormat(reader, formats.history)
    const list = readList(reader, foundersMax, 'founders', () => ({
      name: reader.string(),
      incarnation: reader.raw(16).slice(),
      address: '',
      keys: reader.raw(keysBytes).slice(),
    }))
    const epochs = Epochs.found(list, ports)
    for (const end of readEnds(reader)) epochs.learn(end)
    if (!equalBytes(epochs.historyUpTo(epochs.newest), history)) throw unproven('an encoding that no member writes')
    return epochs
  }

  /**
   * Returns this history with the newer epochs of a {@link proof}, or this history itself if the proof has none or is of
   * another cluster. Nothing that is known already is taken from the proof. Throws as {@link read} does.
   */
  extendedBy(proof: Uint8Array, ports = this.ports): Epochs {
    const { ends, founded } = decodeProof(proof, ports)
    if (ends.length <= this.newest || !equalBytes(founded.clusterId, this.clusterId)) return this
    const longer = new Epochs(this.tables[0] as Configuration, this.operator, ports)
    longer.tables = [...this.tables]
    longer.ends = [...this.ends]
    longer.operatorLists = [...this.operatorLists]
    for (const end of ends.slice(this.newest)) longer.learn(end)
    return longer
  }

  private constructor(first: Configuration, operator: Uint8Array | undefined, ports: EpochsPorts) {
    this.tables = [first]
    this.operator = operator
    this.operatorLists = [
      operator === undefined ? [] : [{ name: founderName, key: operator.slice(0, operatorKeyBytes) }],
    ]
    this.ports = ports
  }

  /** The newest epoch that is known. */
  get newest(): number {
    return this.ends.length
  }

  /** The operators of the newest epoch; none if the membership is fixed. */
  get operators(): readonly Operator[] {
    return this.operatorLists.at(-1) ?? []
  }

  /** Whether a change has ever set the operators. */
  get hasNewOperators(): boolean {
    return this.operatorLists.length > 1
  }

  /** Whether this is the key of a present or former operator. */
  knowsOperator(key: Uint8Array): boolean {
    return this.operatorLists.some((list) => hasKey(list, key))
  }

  /** The change that ended an epoch; undefined unless it is known to be over. */
  changeOf(epoch: number): SignedChange | undefined {
    const signed = this.ends[epoch]?.block.change
    return signed && decodeChange(signed)
  }

  /** The member table of an epoch; undefined if that is not known here. */
  tableOf(epoch: number): Configuration | undefined {
    return this.tables[epoch]
  }

  /** The members of an epoch, by default of the newest; none if they are not known. */
  votersOf(epoch = this.newest): readonly number[] {
    return this.tables[epoch]?.confState.voters ?? []
  }

  /**
   * Whether these members include an honest one that can vouch for the state at an index. Normally that takes f + 1
   * current members. New members may have no state yet, so for an index before the current epoch, the previous epoch's
   * f + 1 among the members that stayed is enough.
   */
  canVouch(members: readonly number[], index: number): boolean {
    const { newest } = this
    const before = this.votersOf(newest - 1)
    const voters = this.votersOf()
    const present = members.filter((id) => voters.includes(id))
    if (present.length > faultyOf(voters.length)) return true
    const stayed = present.filter((id) => before.includes(id))
    return index < (this.baseOf(newest)?.nextIndex ?? 0) && stayed.length > faultyOf(before.length)
  }

  /** Returns the name of a current or former member; empty for an unknown id. */
  nameOf(id: number): string {
    return this.memberOf(id)?.name ?? ''
  }

  /** Returns the public keys of a current or former member. */
  keysOf(id: number): Uint8Array | undefined {
    return this.memberOf(id)?.keys
  }

  private memberOf(id: number): Member | undefined {
    const table = this.tables.findLast((one) => memberById(one, id) !== undefined)
    return table && memberById(table, id)
  }

  /** Whether this id belongs to a member of the newest epoch. */
  isMember(id: number): boolean {
    return memberById(this.tables.at(-1) as Configuration, id) !== undefined
  }

  get clusterId(): Uint8Array {
    return (this.tables[0] as Configuration).clusterId
  }

  /** Returns the base from which an epoch starts; undefined for the first epoch. */
  baseOf(epoch: number): Base | undefined {
    const end = this.ends[epoch - 1]
    return end && baseAfter({ ...end, hash: this.hashOf(end.block) })
  }

  hashOf(block: Block): string {
    return latin1(this.ports.crypto.sha256(encodeBlock(block)))
  }

  /** Whether a vote's signature is valid and its signer is a member in its epoch. */
  hasSigned(vote: Vote): boolean {
    return this.isSignedBy(vote.signer, vote.epoch, voteText(this.clusterId, vote), vote.signature)
  }

  /** Whether `signer` is a member in an epoch and has signed a text. */
  isSignedBy(signer: number, epoch: number, text: Uint8Array, signature: Uint8Array): boolean {
    const keys = this.tables[epoch] && memberById(this.tables[epoch], signer)?.keys
    return keys !== undefined && this.ports.verify(keys, text, signature)
  }

  /** Throws unless a signed change may end the newest epoch. */
  check(change: SignedChange): void {
    checkAddresses(this.after(change), change)
  }

  /** Addresses are not compared here: those of the founders may be unknown or false, and the voters have compared them. */
  private after(change: SignedChange): Configuration {
    if (this.operator === undefined) throw new NitroError('ProtocolMismatch', fixedMembershipMessage)
    if (!equalBytes(change.clusterId, this.clusterId))
      throw new NitroError('PermissionDenied', 'this change of members was signed for another cluster')
    if (change.epoch !== this.newest)
      throw new NitroError('ProposalDropped', 'the members have changed since this change was signed; sign it again')
    authorize(this.operators, change, this.ports.verify)
    return tableAfter(this.tables.at(-1) as Configuration, change)
  }

  /** Verifies the block that ended the newest epoch, and adds the next epoch. Throws if the proof is invalid. */
  learn({ block, certificate, tail }: BlockProof): void {
    const { newest } = this
    const blocks = [block, ...tail]
    const hashes = blocks.map((one) => this.hashOf(one))
    const isLinked = tail.every(({ parentHash }, at) => parentHash === hashes[at])
    if (block.epoch !== newest || block.change === undefined || !isLinked) throw unproven(`no end of epoch ${newest}`)
    const { epoch, hash, kind, votes = [] } = certificate ?? {}
    const signers = new Set(votes.map(({ signer }) => signer))
    const isFinal = kind === 'finalize' && epoch === newest && hash === hashes.at(-1)
    const isQuorum = signers.size === votes.length && signers.size >= quorumOf(this.votersOf(newest).length)
    if (!isFinal || !isQuorum || !votes.every((vote) => this.hasSigned(vote)))
      throw unproven(`too few votes for the end of epoch ${newest}`)
    const change = decodeChange(block.change)
    this.tables.push(this.after(change))
    if (change.operators !== undefined) this.operatorLists.push(change.operators)
    this.ends.push({ block, certificate, tail })
  }

  /** The encoded proof of the membership of all epochs. */
  get proof(): Uint8Array {
    const writer = new ByteWriter(2048)
    writer.u8(formats.proof)
    writer.blob(encodeConfiguration(this.tables[0] as Configuration))
    writer.blob(this.operator ?? emptyBytes)
    writer.uint(this.ends.length)
    for (const end of this.ends) writeBlockProof(writer, end)
    return writer.take()
  }

  /** The history up to a known epoch, in the encoding for receipts. */
  historyUpTo(epoch: number): Uint8Array {
    assert(epoch <= this.newest, () => `the history up to epoch ${epoch} of ${this.newest}`)
    const list = foundingList(this.tables[0] as Configuration, this.operator)
    const writer = new ByteWriter(2048)
    writer.u8(formats.history)
    writer.uint(list.length)
    for (const { incarnation, keys = emptyBytes, name } of list) {
      writer.string(name)
      writer.raw(incarnation)
      writer.raw(keys)
    }
    writer.uint(epoch)
    for (const { block, certificate, tail } of this.ends.slice(0, epoch)) {
      const sorted = certificate && { ...certificate, votes: certificate.votes.toSorted((a, b) => a.signer - b.signer) }
      writeBlockProof(writer, { block, certificate: sorted, tail })
    }
    return writer.take()
  }
}

/** Verifies the founding list of a proof, but not the ends of its epochs. */
function decodeProof(proof: Uint8Array, ports: EpochsPorts): { founded: Epochs; ends: readonly BlockProof[] } {
  const reader = new ByteReader(proof)
  readFormat(reader, formats.proof)
  const first = decodeConfiguration(reader.blob().slice())
  const operator = reader.blob()
  if (operator.length !== 0 && operator.length !== keysBytes) throw unproven('a malformed key of the operator')
  // The founding list has no lengths of keys, so keys of another length could hide a founder in the keys of another.
  if (first.members.some(({ keys }) => keys?.length !== keysBytes)) throw unproven('a founder without keys')
  const founded = Epochs.found(foundingList(first, operator.length === 0 ? undefined : operator), ports)
  if (!equalBytes(first.clusterId, founded.clusterId)) throw unproven('another founding list')
  return { founded, ends: readEnds(reader) }
}

function foundingList({ members }: Configuration, operator: Uint8Array | undefined): readonly Founder[] {
  return operator === undefined ? members : [...members, operatorEntry(operator.subarray(0, operatorKeyBytes))]
}

function readFormat(reader: ByteReader, expected: number): void {
  const found = reader.u8()
  if (found !== expected) throw new NitroError('UnsupportedFormat', `a proof of members of format ${found}`)
}

function readEnds(reader: ByteReader): readonly BlockProof[] {
  const ends = readList(reader, epochsMax, 'epochs', () => readBlockProof(reader))
  reader.finish()
  return ends
}

function readList<T>(reader: ByteReader, most: number, what: string, read: () => T): readonly T[] {
  const count = reader.uint()
  if (count > most) throw unproven(`${count} ${what}`)
  return Array.from({ length: count }, read)
}

function unproven(what: string): NitroError {
  return new NitroError('MalformedFrame', `the proof of the members has ${what}`)
}
