/**
 * Encodes, sends and decodes the frames that BFT members exchange. Consensus messages are batched per peer until
 * `flush`. The first byte of a frame is its kind:
 *
 *   0 messages   a sequence of core messages and small batches
 *   1 batch      one batch (`batches.ts`)
 *   2 wanted     requests batches: uint count, {32 bytes of a batch's id}*
 *   3 gone       u64 index: the requested blocks are before this entry, and have been compacted
 *   4 evidence   a proof of equivocation (`evidence.ts`)
 *   5 change     a signed membership change
 *   6 doubt      requests the membership proof: uint newest epoch that the sender knows
 *   7 proof      the membership proof of all epochs (`epochs.ts`)
 *   8 state      a state digest request or response (`state-frames.ts`)
 *   9 read       a quorum read request or response (`reads.ts`)
 *   10 past      u64 index: requests the blocks before this entry (`backfill.ts`)
 */
import { ByteReader, ByteWriter, NitroError, fromLatin1, latin1 } from '../../../base/index.ts'
import { readMessage, writeMessage } from '../../../consensus/simplex/index.ts'
import type { MemberId, Message, Simplex } from '../../../consensus/simplex/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { PeerChannel } from '../members/links.ts'
import type { Peers } from '../members/peers.ts'

const kinds = {
  messages: 0,
  batch: 1,
  wanted: 2,
  gone: 3,
  evidence: 4,
  change: 5,
  doubt: 6,
  proof: 7,
  state: 8,
  read: 9,
  past: 10,
} as const
const wantedMax = 256
const idBytes = 32
/** A batch up to this size goes over the control link, since it hardly delays the votes after it. */
const smallBytes = 4096

export interface FrameHandlers {
  message(message: Exclude<Message, { readonly type: 'batch' }>): void
  batch(bytes: Uint8Array): void
  wanted(ids: readonly string[]): void
  gone(index: number): void
  past(index: number): void
  evidence(proof: Uint8Array): void
  change(signed: Uint8Array): void
  requestProof(epoch: number): void
  proof(bytes: Uint8Array): void
  state(frame: Uint8Array): void
  read(frame: Uint8Array): void
}

export interface BftOutboxOptions {
  readonly others: () => readonly MemberId[]
  readonly peers: Pick<Peers, 'connected' | 'send'>
  readonly core: () => Simplex | undefined
}

export class BftOutbox {
  private readonly options: BftOutboxOptions
  private readonly open = new Map<MemberId, ByteWriter>()
  /** The peers that were sent our latest finalization, and have lost no frame since. */
  private readonly greeted = new Set<MemberId>()

  constructor(options: BftOutboxOptions) {
    this.options = options
  }

  /** Queues a message; 0 means all peers. */
  add(to: MemberId, message: Message): void {
    const writer = new ByteWriter(512)
    writeMessage(writer, message)
    for (const one of this.receivers(to)) this.pendingFor(one).raw(writer.view())
  }

  /** Broadcasts a new batch of this member. */
  own(bytes: Uint8Array): void {
    if (bytes.length <= smallBytes) this.add(0, { type: 'batch', bytes })
    else this.batch(0, bytes)
  }

  private pendingFor(member: MemberId): ByteWriter {
    let pending = this.open.get(member)
    if (pending === undefined) {
      pending = new ByteWriter(640)
      this.open.set(member, pending)
      pending.u8(kinds.messages)
    }
    return pending
  }

  /** Sends the messages that were added. */
  flush(): void {
    if (this.open.size === 0) return
    // Send to the leader first: each send takes time, and all members wait for the leader.
    const leader = this.options.core()?.leader
    for (const [to, pending] of this.open) if (to === leader) this.send(to, pending)
    for (const [to, pending] of this.open) this.send(to, pending)
  }

  private send(to: MemberId, pending: ByteWriter): void {
    this.open.delete(to)
    this.sendFrame(to, 'control', pending.view())
  }

  /**
   * Calls `greet` for each peer that may have missed frames, because its link is new or was full. In an idle cluster it
   * would not otherwise learn of the latest final block.
   */
  greet(greet: (to: MemberId) => void): void {
    for (const to of this.options.others()) {
      if (this.greeted.has(to) || !this.options.peers.connected(to)) continue
      this.greeted.add(to)
      greet(to)
    }
  }

  /** Records that frames to this member may be lost. */
  linkLost(member: MemberId): void {
    this.greeted.delete(member)
  }

  private receivers(to: MemberId): readonly MemberId[] {
    return to === 0 ? this.options.others() : [to]
  }

  /** Sends a batch over the bulk link. The leader gets it first, since the others wait for its block anyway. */
  batch(to: MemberId, bytes: Uint8Array): void {
    const payload = framed(kinds.batch, bytes)
    const receivers = this.receivers(to)
    const leader = this.options.core()?.leader
    for (const one of receivers) if (one === leader) this.sendFrame(one, 'bulk', payload)
    for (const one of receivers) if (one !== leader) this.sendFrame(one, 'bulk', payload)
  }

  change(signed: Uint8Array): void {
    this.sendFrame(0, 'bulk', framed(kinds.change, signed))
  }

  proof(to: MemberId, bytes: Uint8Array): void {
    this.sendFrame(to, 'bulk', framed(kinds.proof, bytes))
  }

  requestProof(to: MemberId, epoch: number): void {
    const writer = new ByteWriter(8)
    writer.u8(kinds.doubt)
    writer.uint(epoch)
    this.sendFrame(to, 'control', writer.take())
  }

  /** Sends a message over the bulk link, in order with the batches sent there. */
  sendOnBulk(to: MemberId, message: Message): void {
    const writer = new ByteWriter(1024)
    writer.u8(kinds.messages)
    writeMessage(writer, message)
    this.sendFrame(to, 'bulk', writer.take())
  }

  wanted(to: MemberId, ids: readonly string[]): void {
    const writer = new ByteWriter(8 + idBytes * ids.length)
    writer.u8(kinds.wanted)
    const some = ids.slice(0, wantedMax)
    writer.uint(some.length)
    for (const id of some) writer.raw(fromLatin1(id))
    this.sendFrame(to, 'control', writer.take())
  }

  gone(to: MemberId, index: number): void {
    this.sendIndex(to, kinds.gone, index)
  }

  past(to: MemberId, index: number): void {
    this.sendIndex(to, kinds.past, index)
  }

  private sendIndex(to: MemberId, kind: number, index: number): void {
    const writer = new ByteWriter(9)
    writer.u8(kind)
    writer.u64(index)
    this.sendFrame(to, 'control', writer.take())
  }

  state(to: MemberId, frame: Uint8Array): void {
    this.sendFrame(to, 'control', framed(kinds.state, frame))
  }

  read(to: MemberId, frame: Uint8Array): void {
    this.sendFrame(to, 'control', framed(kinds.read, frame))
  }

  /** Returns whether the link accepted the frame. */
  evidence(to: MemberId, proof: Uint8Array): boolean {
    return this.options.peers.send(to, 'control', frameKinds.bft, framed(kinds.evidence, proof))
  }

  private sendFrame(to: MemberId, channel: PeerChannel, payload: Uint8Array): void {
    for (const one of this.receivers(to))
      if (!this.options.peers.send(one, channel, frameKinds.bft, payload)) this.greeted.delete(one)
  }
}

function framed(kind: number, bytes: Uint8Array): Uint8Array {
  const payload = new Uint8Array(1 + bytes.length)
  payload[0] = kind
  payload.set(bytes, 1)
  return payload
}

/** Whether a frame is a state digest request or response. */
export const isStateFrame = (payload: Uint8Array): boolean => payload[0] === kinds.state

/** Reads a frame. Throws `MalformedFrame`. */
export function readBftFrame(payload: Uint8Array, each: FrameHandlers): void {
  const reader = new ByteReader(payload)
  const kind = reader.u8()
  if (kind === kinds.batch) return each.batch(payload.subarray(1))
  if (kind === kinds.evidence) return each.evidence(payload.subarray(1))
  if (kind === kinds.change) return each.change(payload.slice(1))
  if (kind === kinds.proof) return each.proof(payload.slice(1))
  if (kind === kinds.doubt) return each.requestProof(reader.uint())
  if (kind === kinds.state) return each.state(payload.subarray(1))
  if (kind === kinds.read) return each.read(payload.subarray(1))
  if (kind === kinds.messages) {
    while (reader.remaining > 0) {
      const message = readMessage(reader)
      if (message.type === 'batch') each.batch(message.bytes)
      else each.message(message)
    }
    return
  }
  if (kind === kinds.gone) return each.gone(reader.u64())
  if (kind === kinds.past) return each.past(reader.u64())
  const count = reader.uint()
  if (kind !== kinds.wanted || count > wantedMax) throw new NitroError('MalformedFrame', 'an unknown BFT frame')
  const ids = Array.from({ length: count }, () => latin1(reader.raw(idBytes)))
  reader.finish()
  each.wanted(ids)
}
