/**
 * Collects evidence against Byzantine members: pairs of conflicting signed votes. Each member sends its evidence to all
 * peers and stores it in the file `evidence` of its data directory. One proof per Byzantine member is kept.
 *
 *   evidence   u32 magic, u32 checksum of the rest, {blob vote, blob vote}*        votes are encoded as vote log records
 */
import { ByteReader, ByteWriter, NitroError, checksum32, messageOf } from '../../../base/index.ts'
import { decodeNote, encodeNote, votesConflict } from '../../../consensus/simplex/index.ts'
import type { Equivocation, MemberId, Vote } from '../../../consensus/simplex/index.ts'
import type { ProvenLie } from '../../api/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { Epochs } from '../../proofs/index.ts'
import type { SmallFile } from '../../disk/index.ts'

const magic = 0x4e534531
/** The most proofs per peer that may be deferred until the members of their epochs are known. */
const deferredMax = 16

export interface EvidenceOptions {
  readonly ports: Pick<ReplicaPorts, 'logger' | 'metrics'>
  readonly file: SmallFile
  readonly epochs: () => Pick<Epochs, 'hasSigned' | 'isMember' | 'nameOf' | 'newest'>
  /** Sends a proof to a member; false if that is not possible now. */
  readonly send: (to: MemberId, proof: Uint8Array) => boolean
  /** A member has sent a wrong signature. */
  readonly forged: (member: MemberId) => void
}

export class Evidence {
  private readonly options: EvidenceOptions
  /** In the order in which they were found. */
  private readonly proofs = new Map<MemberId, Equivocation>()
  /** How many of the proofs have been sent to each member. */
  private readonly sent = new Map<MemberId, number>()
  /** Proofs from epochs that this member does not know yet, with their senders. */
  private deferred: { readonly from: MemberId; readonly proof: Equivocation }[] = []

  constructor(options: EvidenceOptions) {
    this.options = options
  }

  private isValid(proof: Equivocation): boolean {
    return proof.every((vote) => this.options.epochs().hasSigned(vote))
  }

  /** Loads the stored evidence. A damaged file is logged and otherwise ignored. */
  async load(): Promise<void> {
    const { file, ports } = this.options
    try {
      const proofs = await file.read(decodeProofs)
      if (proofs === undefined) return
      for (const proof of proofs) if (this.isValid(proof)) this.proofs.set(proof[0].signer, proof)
    } catch (error) {
      ports.logger.warn({ reason: messageOf(error) }, 'the evidence against members cannot be read')
    }
    this.count()
  }

  /** Handles two conflicting votes whose signatures are not verified yet. */
  suspect(one: Vote, other: Vote): void {
    if (this.proofs.has(one.signer)) return
    if (this.isValid([one, other])) this.keep([one, other])
    else this.options.forged(one.signer)
  }

  /** Handles a proof from a peer. Throws `MalformedFrame`. */
  receive(from: MemberId, bytes: Uint8Array): void {
    const reader = new ByteReader(bytes)
    const proof = readProof(reader)
    reader.finish()
    this.verifyOrDefer(from, proof)
  }

  /** Verifies and stores a proof, or defers it if this member lags and does not know the members of its epoch. */
  private verifyOrDefer(from: MemberId, proof: Equivocation): void {
    const [{ epoch, signer }] = proof
    if (this.proofs.has(signer)) return
    if (epoch > this.options.epochs().newest) {
      if (this.deferred.filter((one) => one.from === from).length < deferredMax) this.deferred.push({ from, proof })
    } else if (this.isValid(proof)) this.keep(proof)
    else this.options.forged(from)
  }

  private keep(proof: Equivocation): void {
    const { epochs, file, ports } = this.options
    const [one, other] = proof
    this.proofs.set(one.signer, proof)
    this.count()
    const facts = { member: epochs().nameOf(one.signer), view: one.view, votes: [one.kind, other.kind] }
    ports.logger.warn(facts, 'a member has signed two conflicting votes')
    void file.tryWrite(this.encode(), (error) =>
      ports.logger.warn({ reason: messageOf(error) }, 'the evidence was not written'),
    )
  }

  private count(): void {
    const { epochs, ports } = this.options
    const accused = [...this.proofs.keys()].filter((member) => epochs().isMember(member))
    ports.metrics.set('nitrostate_bft_members_accused', accused.length)
  }

  private encode(): Uint8Array {
    const body = new ByteWriter()
    for (const proof of this.proofs.values()) writeProof(body, proof)
    const out = new ByteWriter()
    out.u32(magic)
    out.u32(checksum32(body.view()))
    out.raw(body.view())
    return out.take()
  }

  /** Sends these members the proofs that they have not been sent yet. */
  sendTo(members: readonly MemberId[]): void {
    for (const { from, proof } of this.deferred.splice(0)) this.verifyOrDefer(from, proof)
    if (this.proofs.size === 0) return
    // The removal of an accused member ends the alert.
    this.count()
    const proofs = [...this.proofs.values()]
    for (const member of members) {
      let sent = this.sent.get(member) ?? 0
      for (; sent < proofs.length; sent++) {
        const writer = new ByteWriter(512)
        writeProof(writer, proofs[sent] as Equivocation)
        if (!this.options.send(member, writer.take())) break
      }
      this.sent.set(member, sent)
    }
  }

  /** The proofs sent to this peer may be lost, so they will be sent again. */
  linkLost(member: MemberId): void {
    this.sent.delete(member)
  }

  get found(): readonly ProvenLie[] {
    return [...this.proofs.values()].map(([one, other]) => {
      const epochs = this.options.epochs()
      const lie: ProvenLie = { member: epochs.nameOf(one.signer), view: one.view, votes: [one.kind, other.kind] }
      return epochs.isMember(one.signer) ? lie : { ...lie, removed: true }
    })
  }

  /** Resolves when everything is written. */
  idle(): Promise<void> {
    return this.options.file.idle()
  }
}

function decodeProofs(bytes: Uint8Array): readonly Equivocation[] {
  const reader = new ByteReader(bytes)
  if (reader.u32() !== magic || reader.u32() !== checksum32(bytes, 8)) throw new Error('its checksum is wrong')
  const proofs: Equivocation[] = []
  while (reader.remaining > 0) proofs.push(readProof(reader))
  return proofs
}

function writeProof(writer: ByteWriter, proof: Equivocation): void {
  for (const vote of proof) writer.blob(encodeNote({ type: 'vote', vote }))
}

function readProof(reader: ByteReader): Equivocation {
  const one = readVote(reader)
  const other = readVote(reader)
  if (votesConflict(one, other)) return [one, other]
  throw new NitroError('MalformedFrame', 'the two votes of this evidence do not conflict')
}

function readVote(reader: ByteReader): Vote {
  const note = decodeNote(reader.blob())
  if (note.type === 'vote') return note.vote
  throw new NitroError('MalformedFrame', `evidence has a ${note.type} in place of a vote`)
}
