/** The member histories that Byzantine members show to clients, and the keys with which they sign receipts for them. */
import { ByteReader, ByteWriter, concatBytes, emptyBytes, latin1 } from '../../../../base/index.ts'
import { quorumOf, voteText } from '../../../../consensus/simplex/index.ts'
import type { Block, Vote } from '../../../../consensus/simplex/index.ts'
import { writeBlockProof } from '../../../../src/proofs/block-proof.ts'
import { Epochs } from '../../../../src/proofs/epochs.ts'
import type { Member } from '../../../../src/proofs/member-table.ts'
import { changeText, withSignatures } from '../../../../src/proofs/signed-change.ts'
import { addressOf } from '../../../../src/testing/cluster/member.ts'
import { signatureOf } from '../../../../src/testing/ports/keys.ts'
import { keyOf, proofs } from '../keys.ts'
import { signaturesOf } from '../operators.ts'
import type { Knowledge } from './knowledge.ts'

/** A member as whom liars sign, with the keys that they use for it. */
export interface Signatory {
  readonly id: number
  readonly keys: Uint8Array
}

/** Who signs a forged head, and for which epoch of which cluster. */
export interface Signatories {
  readonly clusterId: Uint8Array
  readonly epoch: number
  readonly members: readonly Signatory[]
}

const puppets = ['p1', 'p2', 'p3'].map(madeUp)

export class Histories {
  /** The newest true history that a liar has sent. */
  epochs: Epochs | undefined
  private readonly known: Knowledge

  constructor(known: Knowledge) {
    this.known = known
  }

  /** Returns the proof to send in place of a true one. `rate` is the probability of a lie. */
  instead(proof: Uint8Array, rate: number): Uint8Array {
    const epochs = this.epochs?.extendedBy(proof) ?? Epochs.read(proof, proofs)
    this.epochs = epochs
    const { known } = this
    const lie = known.choose(['former members', 'false history', 'other cluster'], rate)
    if (lie === 'former members') return withEnds(epochs, () => ({ count: 0, bytes: emptyBytes }))
    if (lie === 'false history') return this.withPuppets(epochs)
    return lie === 'other cluster' ? this.otherCluster().proof : proof
  }

  /** The Byzantine members of the newest epoch. */
  liars(): Signatories {
    const epochs = this.epochs as Epochs
    const members = this.membersOf(epochs.newest).filter((one) => this.isLiar(one))
    return { clusterId: epochs.clusterId, epoch: epochs.newest, members: members.map(signatory) }
  }

  /** All members of the newest epoch, each with a liar's keys. */
  misnamed(): Signatories {
    const liars = this.liars()
    const { keys } = liars.members[0] as Signatory
    return { ...liars, members: this.membersOf(liars.epoch).map(({ id }) => ({ id, keys })) }
  }

  /** The founders that are liars. For a client that knows a later epoch, also those that were removed: their keys have leaked. */
  former(knownEpoch: number): Signatories {
    const epochs = this.epochs as Epochs
    const hasLeaked = ({ id }: Member): boolean => knownEpoch > 0 && !epochs.isMember(id)
    const members = this.membersOf(0).filter((one) => this.isLiar(one) || hasLeaked(one))
    return { clusterId: epochs.clusterId, epoch: 0, members: members.map(signatory) }
  }

  /** The liars, and the members that the false history adds. */
  puppets(): Signatories {
    const liars = this.liars()
    const nextId = this.epochs?.tableOf(liars.epoch)?.nextId ?? 0
    const added = puppets.map(({ keys }, at) => ({ id: nextId + at, keys }))
    return { ...liars, epoch: liars.epoch + 1, members: [...liars.members, ...added] }
  }

  strangers(): Signatories {
    const other = this.otherCluster()
    return { clusterId: other.clusterId, epoch: 0, members: other.tableOf(0)?.members.map(signatory) ?? [] }
  }

  private isLiar({ name }: Member): boolean {
    return this.known.parts.world.liars.includes(name)
  }

  private membersOf(epoch: number): readonly Member[] {
    return this.epochs?.tableOf(epoch)?.members ?? []
  }

  /** A cluster whose founders are the liars, and namesakes of the others with keys that the liars have made. */
  private otherCluster(): Epochs {
    return Epochs.found(
      this.membersOf(0).map((one) => (this.isLiar(one) ? one : madeUp(one.name))),
      proofs,
    )
  }

  /** Adds an epoch by a change that the operators have signed and never submitted. Its certificate is forged. */
  private withPuppets(epochs: Epochs): Uint8Array {
    const { clusterId, newest: epoch, operators } = epochs
    const text = changeText({ clusterId, epoch, leaving: [], joining: puppets })
    const change = withSignatures(text, signaturesOf(operators, text))
    const { index, view } = this.known.parts.log
    const parent = { parentView: view - 1, parentHash: latin1(clusterId) }
    const block: Block = { epoch, view, index, ...parent, logTime: 0, wallTime: 0, batches: [], change }
    const subject = { kind: 'finalize', epoch, view, hash: epochs.hashOf(block) } as const
    const votes = this.voters(quorumOf(epochs.votersOf().length)).map(({ id, keys }): Vote => {
      const vote = { ...subject, clock: 0, wall: 0, signer: id, signature: keys }
      return { ...vote, signature: signatureOf(keys, voteText(clusterId, vote)) }
    })
    const end = new ByteWriter(2048)
    writeBlockProof(end, { block, certificate: { ...subject, votes }, tail: [] })
    return withEnds(epochs, ({ bytes, count }) => ({ count: count + 1, bytes: concatBytes([bytes, end.view()]) }))
  }

  /** Too few voters, the same ones repeatedly, or others under whose names the liars sign. */
  private voters(quorum: number): readonly Signatory[] {
    const { members } = this.liars()
    const repeated = Array.from({ length: quorum }, (_, at) => members[at % members.length] as Signatory)
    return this.known.random.pick([members, repeated, this.misnamed().members])
  }
}

interface Ends {
  readonly count: number
  readonly bytes: Uint8Array
}

/** A proof with other ends of epochs. */
function withEnds({ proof }: Epochs, change: (ends: Ends) => Ends): Uint8Array {
  const reader = new ByteReader(proof)
  const writer = new ByteWriter(4096)
  writer.u8(reader.u8())
  writer.blob(reader.blob())
  writer.blob(reader.blob())
  const { bytes, count } = change({ count: reader.uint(), bytes: reader.rest() })
  writer.uint(count)
  writer.raw(bytes)
  return writer.take()
}

function madeUp(name: string): { name: string; address: string; incarnation: Uint8Array; keys: Uint8Array } {
  const keys = keyOf(`made-up ${name}`)
  return { name, address: addressOf(name), incarnation: keys.slice(0, 16), keys }
}

function signatory({ id, keys }: Member): Signatory {
  return { id, keys: keys as Uint8Array }
}
