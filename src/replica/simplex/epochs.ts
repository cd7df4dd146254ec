/**
 * The verifiable membership history of a BFT cluster. For each past epoch it stores the block that ended the epoch,
 * finalized by that epoch's members. Given the cluster id, the history can be verified from the founding list to the
 * current members. It is stored in the file `epochs` of the data directory, which is written before any data of the new
 * epoch.
 *
 *   u32 magic, proof, u32 checksum of the preceding bytes (base checksum32)
 *   proof   u8 format, blob first member table, blob operator's public keys or nothing, uint count,
 *           {block with its certificate, see `block-proof.ts`}*
 */
import {
  ByteReader,
  ByteWriter,
  NitroError,
  checksum32,
  emptyBytes,
  equalBytes,
  latin1,
  replaceFile,
} from '../../../base/index.ts'
import type { Crypto, Files } from '../../../base/index.ts'
import { encodeBlock, faultyOf, quorumOf, voteText } from '../../../consensus/simplex/index.ts'
import type { Base, Block, Vote } from '../../../consensus/simplex/index.ts'
import { epochsFile } from '../data/vote-log-files.ts'
import {
  decodeConfiguration,
  encodeConfiguration,
  foundingBytes,
  foundingConfiguration,
  memberById,
  operatorEntry,
  operatorOf,
} from '../members/configuration.ts'
import type { Configuration, Founder, Member } from '../members/configuration.ts'
import { readChange, tableAfter } from '../members/signed-change.ts'
import { baseAfter, readBlockProof, writeBlockProof } from './block-proof.ts'
import type { BlockProof } from './block-proof.ts'

const magic = 0x3145534e
const format = 1
const epochsMax = 100_000
export const fixedMembershipMessage =
  'this cluster was founded without --operator, so its members stay those who founded it'

export interface EpochsPorts {
  readonly crypto: Crypto
  readonly verify: (publicKeys: Uint8Array, text: Uint8Array, signature: Uint8Array) => boolean
}

export class Epochs {
  /** The operator's public keys; undefined if the membership is fixed. */
  readonly operator: Uint8Array | undefined
  private readonly ports: EpochsPorts
  private readonly tables: Configuration[]
  private readonly ends: BlockProof[] = []

  /**
   * Loads the epochs of a data directory. `founders` is the founding list, if this member is a founder. Throws
   * `LogDamaged`.
   */
  static async open(
    files: Files,
    directory: string,
    founders: readonly Founder[] | undefined,
    ports: EpochsPorts,
  ): Promise<Epochs> {
    const bytes = await files.readFile(`${directory}/${epochsFile}`)
    if (bytes === undefined && founders !== undefined) {
      const clusterId = ports.crypto.sha256(foundingBytes(founders))
      return new Epochs(foundingConfiguration(clusterId, founders), operatorOf(founders), ports)
    }
    const end = (bytes?.length ?? 0) - 4
    if (bytes === undefined || end < 4 || new ByteReader(bytes, end).u32() !== checksum32(bytes, 0, end))
      throw new NitroError(
        'LogDamaged',
        `the file ${epochsFile} in ${directory} is missing or damaged; replace this member`,
      )
    return Epochs.read(bytes.subarray(4, end), ports)
  }

  /** Decodes and fully verifies a membership proof. Throws `MalformedFrame`, or the error of an invalid change. */
  static read(proof: Uint8Array, ports: EpochsPorts): Epochs {
    const reader = new ByteReader(proof)
    const found = reader.u8()
    if (found !== format) throw new NitroError('UnsupportedFormat', `a proof of members of format ${found}`)
    const first = decodeConfiguration(reader.blob().slice())
    const operator = reader.blob().slice()
    const list = [...first.members, ...(operator.length === 0 ? [] : [operatorEntry(operator.subarray(0, 32))])]
    if (!equalBytes(first.clusterId, ports.crypto.sha256(foundingBytes(list)))) throw unproven('another founding list')
    const epochs = new Epochs(foundingConfiguration(first.clusterId, list), operatorOf(list), ports)
    const count = reader.uint()
    if (count > epochsMax) throw unproven(`${count} epochs`)
    for (let at = 0; at < count; at++) epochs.learn(readBlockProof(reader))
    reader.finish()
    return epochs
  }

  private constructor(first: Configuration, operator: Uint8Array | undefined, ports: EpochsPorts) {
    this.tables = [first]
    this.operator = operator
    this.ports = ports
  }

  /** The newest epoch that is known. */
  get newest(): number {
    return this.ends.length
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

  /** Returns the member table after a signed change that ends this epoch. Throws if the change is invalid. */
  after(epoch: number, signed: Uint8Array): Configuration {
    const table = this.tables[epoch]
    if (this.operator === undefined) {
      throw new NitroError('ProtocolMismatch', fixedMembershipMessage)
    }
    const change = readChange(signed, this.operator, this.ports.verify)
    if (!equalBytes(change.clusterId, this.clusterId))
      throw new NitroError('PermissionDenied', 'this change of members was signed for another cluster')
    if (change.epoch !== epoch || table === undefined)
      throw new NitroError('ProposalDropped', 'the members have changed since this change was signed; sign it again')
    return tableAfter(table, change)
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
    this.tables.push(this.after(newest, block.change))
    this.ends.push({ block, certificate, tail })
  }

  /** The encoded proof of the membership of all epochs. */
  get proof(): Uint8Array {
    const writer = new ByteWriter(2048)
    writer.u8(format)
    writer.blob(encodeConfiguration(this.tables[0] as Configuration))
    writer.blob(this.operator ?? emptyBytes)
    writer.uint(this.ends.length)
    for (const end of this.ends) writeBlockProof(writer, end)
    return writer.take()
  }

  /** Writes the file durably. */
  save(files: Files, directory: string): Promise<void> {
    const writer = new ByteWriter(2048)
    writer.u32(magic)
    writer.raw(this.proof)
    writer.u32(checksum32(writer.view()))
    return replaceFile(files, directory, epochsFile, writer.take())
  }
}

function unproven(what: string): NitroError {
  return new NitroError('MalformedFrame', `the proof of the members has ${what}`)
}
