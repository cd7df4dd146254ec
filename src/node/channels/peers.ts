/**
 * Passes the messages of channels to all other members, and notices when some of theirs may not have arrived.
 *
 * Each process numbers its messages, so a receiver sees a hole and skips a repetition. That lets a link break for a moment
 * without loss. A process that has vanished cannot tell what it has not sent, so an unreachable, restarted, new or removed
 * member counts as a gap.
 *
 * Messages use the bulk link, one window at a time. Votes and heartbeats never wait for them, and entries wait for at
 * most that window.
 */
import { capabilities, concatBytes, emptyBytes, equalBytes, memberFrames } from '../../../base/index.ts'
import { decode, encode } from '../../../net/gossip/codec.ts'
import { betweenRelays, channelLimits, encodeLarge, gapRepeatMs, weightOf } from '../../channels/index.ts'
import type { Replica } from '../../replica/index.ts'
import { Fifo } from '../../waiting/index.ts'
import { Pack } from './pack.ts'

/** How long a link may be down or silent before that is a gap. Its messages are held for twice as long. */
const graceMs = 1_000
/** The rest of a link's buffer is reserved for consensus. */
const unsentBytesMax = 20 << 20

interface Batch {
  /** The parts of its frame. */
  readonly parts: readonly Uint8Array[]
  readonly weight: number
  /** The index after its last message. */
  readonly end: number
  readonly atMs: number
}

class Peer {
  /** The process that was linked last. */
  startId: Uint8Array | undefined
  state: 'linked' | 'unreachable' = 'unreachable'
  takesPacks = false
  downMs: number
  reportedMs = -Infinity
  readonly waiting = new Fifo<Batch>()
  waitingBytes = 0
  /** The batches that wait for an acknowledgement. The first `sent` of them have left since the link came up. */
  window: Batch[] = []
  windowBytes = 0
  sent = 0
  /** The index of the next message from the peer. */
  next = 0
  unacknowledgedBytes = 0

  constructor(nowMs: number) {
    this.downMs = nowMs
  }

  take(): Batch | undefined {
    const batch = this.waiting.shift()
    if (batch !== undefined) this.waitingBytes -= batch.weight
    return batch
  }

  hold(batch: Batch): void {
    this.waiting.push(batch)
    this.waitingBytes += batch.weight
    while (this.waitingBytes > channelLimits.queueBytes) this.take()
  }

  release(next: number): void {
    const rest = this.window.filter(({ end }) => end > next)
    this.sent = Math.max(0, this.sent - (this.window.length - rest.length))
    this.window = rest
    this.windowBytes = rest.reduce((sum, { weight }) => sum + weight, 0)
  }

  /** Drops what is too old for a peer that has been away. */
  expire(nowMs: number): void {
    const oldestMs = nowMs - 2 * graceMs
    if (this.state === 'linked' || this.downMs > oldestMs) return
    this.release(Infinity)
    while ((this.waiting.peek()?.atMs ?? nowMs) < oldestMs) this.take()
  }
}

export interface PeerListener {
  message(frame: Uint8Array): void
  gap(): void
}

export class ChannelPeers {
  private readonly replica: Replica
  private readonly listener: PeerListener
  private readonly peers = new Map<string, Peer>()
  private count = 0

  constructor(replica: Replica, listener: PeerListener) {
    this.replica = replica
    this.listener = listener
    replica.links.setRoute(memberFrames.channels, {
      changed: (name) => this.linkChanged(name),
      message: (name, frame, { startId }) => this.receive(name, frame, startId),
    })
  }

  /** Whether messages have not left yet, for any peer or for one that is linked. */
  isHolding(onlyLinked = false): boolean {
    return [...this.peers.values()].some(
      ({ state, waiting, window, sent }) =>
        (state === 'linked' || !onlyLinked) && (!waiting.isEmpty || sent < window.length),
    )
  }

  spread(pack: Pack): void {
    const index = this.count
    const count = pack.messages.length
    this.count += count
    let batch: Batch | undefined
    for (const name of this.replica.links.peerNames) {
      const peer = this.peer(name)
      batch ??= this.batchOf([
        encode(betweenRelays, { type: 'packed', index, count, pack: emptyBytes }),
        pack.frame.bytes,
      ])
      peer.hold(batch)
      this.pump(name, peer)
    }
  }

  /** To be called often while there are subscriptions, or messages are held. */
  review(): void {
    const nowMs = this.nowMs
    const away: Peer[] = []
    for (const name of this.replica.links.peerNames) {
      const peer = this.peer(name)
      peer.expire(nowMs)
      this.pump(name, peer)
      const awayMs = peer.state === 'linked' ? this.replica.links.silentMs(name) : nowMs - peer.downMs
      if (awayMs >= graceMs) away.push(peer)
      else if (peer.state === 'linked') peer.reportedMs = -Infinity
    }
    this.forgetRemoved()
    if (!away.some(({ reportedMs }) => nowMs >= reportedMs + gapRepeatMs)) return
    for (const peer of away) peer.reportedMs = nowMs
    this.listener.gap()
  }

  private forgetRemoved(): void {
    const names = new Set(this.replica.links.peerNames)
    for (const name of this.peers.keys()) if (!names.has(name) && this.peers.delete(name)) this.listener.gap()
  }

  private get nowMs(): number {
    return this.replica.ports.clock.monotonicMs()
  }

  private peer(name: string): Peer {
    const peer = this.peers.get(name) ?? new Peer(this.nowMs)
    this.peers.set(name, peer)
    return peer
  }

  private batchOf(parts: readonly Uint8Array[]): Batch {
    return {
      parts,
      weight: parts.reduce((sum, { length }) => sum + length, weightOf(emptyBytes)),
      end: this.count,
      atMs: this.nowMs,
    }
  }

  private linkChanged(name: string): void {
    if (this.replica.ended) return
    const hello = this.replica.links.helloOf(name)
    const peer = this.peer(name)
    peer.expire(this.nowMs)
    if (hello === undefined) {
      if (peer.state !== 'unreachable') Object.assign(peer, { state: 'unreachable', downMs: this.nowMs })
      return this.forgetRemoved()
    }
    this.recognize(peer, hello.startId)
    peer.reportedMs = -Infinity
    peer.sent = 0
    peer.state = 'linked'
    peer.takesPacks = hello.capabilities?.includes(capabilities.packedMessages) === true
    // An empty batch tells the peer whether it has missed anything.
    if (this.count > 0)
      peer.hold(this.batchOf([encode(betweenRelays, { type: 'messages', index: this.count, messages: [] })]))
    this.pump(name, peer)
  }

  private recognize(peer: Peer, startId: Uint8Array): void {
    if (peer.startId !== undefined && equalBytes(peer.startId, startId)) return
    peer.startId = startId
    peer.next = 0
    peer.release(Infinity)
    this.listener.gap()
  }

  private pump(name: string, peer: Peer): void {
    const { links } = this.replica
    while (peer.state === 'linked' && links.bufferedBytes(name, 'bulk') < unsentBytesMax) {
      if (peer.sent === peer.window.length) {
        const next = peer.windowBytes < channelLimits.windowBytes ? peer.take() : undefined
        if (next === undefined) return
        const batch = peer.takesPacks ? next : unpacked(next)
        peer.window.push(batch)
        peer.windowBytes += batch.weight
      }
      if (!links.sendParts(name, 'bulk', memberFrames.channels, (peer.window[peer.sent] as Batch).parts)) return
      peer.sent++
    }
  }

  private receive(name: string, frame: Uint8Array, startId: Uint8Array): void {
    const { links, ports } = this.replica
    const peer = this.peer(name)
    const message = decode(betweenRelays, frame)
    // A frame can arrive before both links are up.
    this.recognize(peer, startId)
    if (message === undefined) {
      // Closing the link would also interrupt consensus.
      ports.metrics.add('nitrostate_mesh_damaged_total')
      return this.listener.gap()
    }
    if (message.type === 'received') {
      peer.release(message.next)
      return this.pump(name, peer)
    }
    if (message.index > peer.next) this.listener.gap()
    if (message.index >= peer.next) {
      peer.next = message.index + (message.type === 'packed' ? message.count : message.messages.length)
      for (const one of message.type === 'packed' ? [message.pack] : message.messages) this.listener.message(one)
    }
    peer.unacknowledgedBytes += weightOf(frame)
    if (peer.unacknowledgedBytes < channelLimits.windowBytes / 4) return
    const ack = encode(betweenRelays, { type: 'received', next: peer.next })
    const isSent = (['control', 'bulk'] as const).some((link) => links.send(name, link, memberFrames.channels, ack))
    if (isSent) peer.unacknowledgedBytes = 0
  }
}

/** The batch for a peer that does not read packs. A peer may be replaced by another release while its batches wait. */
function unpacked(batch: Batch): Batch {
  const decoded = decode(betweenRelays, concatBytes(batch.parts))
  if (decoded?.type !== 'packed') return batch
  const messages = Pack.decode(decoded.pack)?.singles() ?? []
  const frame = encodeLarge(betweenRelays, { type: 'messages', index: decoded.index, messages }, messages)
  return { ...batch, parts: [frame], weight: weightOf(frame) }
}
