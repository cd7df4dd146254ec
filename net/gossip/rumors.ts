/**
 * Broadcasts messages to all members of a gossip mesh. Each member floods a new message to the neighbours that are not
 * known to have it. A large message is only announced (`have`) and then fetched (`want`), so that its payload reaches
 * each member once.
 *
 * Each origin numbers its messages, and they are delivered once and in that order. One number per origin therefore
 * describes what a member lacks. Messages are retained for a minute for this repair. For example, a member that has
 * received 0, 1 and 3 delivers 0 and 1, holds back 3, and reports `next: 2`. It delivers 3 after a neighbour has sent
 * it 2.
 */
import { NitroError } from '../../base/index.ts'
import type { Clock, Metrics } from '../../base/index.ts'
import { overheadBytes } from './limits.ts'
import type { Members } from './members.ts'
import { versionHash, originsMax } from './messages.ts'
import type { Message, MessageOf } from './messages.ts'
import type { Neighbours } from './neighbours.ts'

const eagerBytesMax = 4096
const keptMs = 60_000
/**
 * An idle origin is forgotten only long after all members have dropped its messages, so that none is delivered twice.
 */
const rememberedMs = 10 * keptMs
/** How long a message or a request is assumed to be in flight. */
const flightMs = 1_000
/** The most that one repair sends. The next repair continues from there. */
const repairBytesMax = 2 * 1024 * 1024

interface Origin {
  readonly id: string
  /** Every message with a lower number was delivered or is lost. */
  next: number
  /** Every message from this number up to `next` is retained. */
  floor: number
  /** Retained messages by number, including those that arrived out of order. */
  readonly kept: Map<number, Rumor>
  /** The time at which each large message was requested. */
  readonly wanted: Map<number, number>
  /**
   * For each announced message that has not arrived: the neighbours that announced it, and the time of the first
   * announcement.
   */
  readonly offers: Map<number, { readonly sinceMs: number; readonly senders: string[] }>
  latestMs: number
}

interface Rumor {
  readonly origin: Origin
  readonly number: number
  readonly topic: string
  readonly payload: Uint8Array
  readonly bornMs: number
  /** The neighbours that have sent or offered it. */
  readonly senders: string[]
}

export interface RumorsParts {
  readonly clock: Clock
  readonly metrics: Metrics
  readonly members: Members
  readonly neighbours: Neighbours
  readonly capacityBytes: number
  deliver(origin: string, topic: string, payload: Uint8Array): void
}

export class Rumors {
  private readonly parts: RumorsParts
  private readonly own: Origin
  private readonly origins = new Map<string, Origin>()
  /** In the order of their arrival. */
  private readonly kept = new Set<Rumor>()
  private bytes = 0
  private news: Rumor[] = []

  constructor(parts: RumorsParts) {
    this.parts = parts
    this.own = this.originOf(parts.members.own.id) as Origin
  }

  private originOf(id: string): Origin | undefined {
    if (!this.origins.has(id) && this.origins.size < originsMax) {
      const latestMs = this.parts.clock.monotonicMs() - keptMs
      this.origins.set(id, { id, next: 0, floor: 0, kept: new Map(), wanted: new Map(), offers: new Map(), latestMs })
    }
    return this.origins.get(id)
  }

  /** Returns `Overloaded` if making room would evict messages that may still be in flight. */
  publish(topic: string, payload: Uint8Array): NitroError | undefined {
    const { own: origin, parts } = this
    const bornMs = parts.clock.monotonicMs()
    if (!this.makeRoom(payload, bornMs - flightMs))
      return new NitroError('Overloaded', 'the mesh is full of messages of the last second: publish more slowly')
    this.keep({ origin, number: origin.next, topic, payload, bornMs, senders: [] })
    this.advance(origin, 0)
    return undefined
  }

  receive(message: MessageOf<'rumor' | 'have'>, from: string): void {
    const { number } = message
    const origin = this.originOf(message.origin)
    if (origin === undefined || origin === this.own) return
    const nowMs = this.parts.clock.monotonicMs()
    const known = origin.kept.get(number)
    if (known?.senders.includes(from) === false) known.senders.push(from)
    if (known === undefined && number >= origin.next) {
      const offer = origin.offers.get(number) ?? { sinceMs: nowMs, senders: [] }
      if (!offer.senders.includes(from)) offer.senders.push(from)
      if (message.type === 'rumor') {
        origin.offers.delete(number)
        const { topic, payload, ageMs } = message
        this.makeRoom(payload, nowMs)
        this.keep({ origin, number, topic, payload, bornMs: nowMs - ageMs, senders: offer.senders })
      } else if (!origin.wanted.has(number)) {
        origin.offers.set(number, offer)
        origin.wanted.set(number, nowMs)
        this.parts.neighbours.send(from, { type: 'want', origin: origin.id, number })
      }
    }
    this.advance(origin, Math.min(message.floor, number))
  }

  want({ origin, number }: MessageOf<'want'>, from: string): void {
    const rumor = this.origins.get(origin)?.kept.get(number)
    if (rumor !== undefined) this.parts.neighbours.send(from, this.whole(rumor))
  }

  private keep(rumor: Rumor): void {
    rumor.origin.kept.set(rumor.number, rumor)
    this.kept.add(rumor)
    this.bytes += overheadBytes + rumor.payload.length
  }

  /**
   * Evicts the oldest messages, but none published after `bornByMs`. Evicts more than needed, because finding the first
   * element of a set is slow.
   */
  private makeRoom({ length }: Uint8Array, bornByMs: number): boolean {
    const { capacityBytes, metrics } = this.parts
    const mostBytes = capacityBytes - overheadBytes - length
    if (this.bytes <= mostBytes) return true
    for (const rumor of this.kept) {
      if (this.bytes <= mostBytes - capacityBytes / 64 || rumor.bornMs > bornByMs) break
      metrics.add('nitrostate_mesh_dropped_total')
      this.drop(rumor)
    }
    return this.bytes <= mostBytes
  }

  private drop(rumor: Rumor): void {
    const { origin, number, payload } = rumor
    this.kept.delete(rumor)
    origin.kept.delete(number)
    this.bytes -= overheadBytes + payload.length
    if (number < origin.next) origin.floor = Math.max(origin.floor, number + 1)
  }

  /**
   * Queues the messages that are next in sequence. Skips a gap below `floor`, the oldest number that the neighbour
   * still has.
   */
  private advance(origin: Origin, floor: number): void {
    for (;;) {
      const rumor = origin.kept.get(origin.next)
      if (rumor !== undefined) {
        origin.next++
        origin.latestMs = Math.max(origin.latestMs, rumor.bornMs)
        this.news.push(rumor)
        this.parts.neighbours.wake()
      } else if (floor > origin.next && !origin.wanted.has(origin.next)) {
        origin.next = floor
        origin.floor = floor
      } else return
    }
  }

  /**
   * Forwards and delivers new messages. This runs at the end of the turn, when more neighbours are known to have them
   * already.
   */
  flush(): void {
    const { news, parts } = this
    if (news.length === 0) return
    this.news = []
    for (const rumor of news) {
      const { origin, senders } = rumor
      const knows = (id: string): boolean =>
        id === origin.id || senders.some((from) => parts.members.isCovered(id, from))
      parts.neighbours.flood(this.offer(rumor), knows)
      parts.metrics.add('nitrostate_mesh_messages_total')
      parts.deliver(origin.id, rumor.topic, rumor.payload)
    }
  }

  private whole({ origin, number, bornMs, topic, payload }: Rumor): Message {
    const ageMs = Math.min(keptMs, Math.ceil(this.parts.clock.monotonicMs() - bornMs))
    return { type: 'rumor', origin: origin.id, number, floor: origin.floor, ageMs, topic, payload }
  }

  private offer(rumor: Rumor): Message {
    const { origin, number, payload } = rumor
    return payload.length > eagerBytesMax
      ? { type: 'have', origin: origin.id, number, floor: origin.floor }
      : this.whole(rumor)
  }

  get digest(): number {
    const sinceMs = this.parts.clock.monotonicMs() - keptMs
    let digest = 0
    for (const { id, next, latestMs } of this.origins.values()) if (latestMs > sinceMs) digest ^= versionHash(id, next)
    return digest
  }

  get summary(): MessageOf<'summary'>['origins'] {
    return [...this.origins.values()]
  }

  /** Sends a neighbour the messages that it lacks, given the next number that it expects from each origin. */
  repair(to: string, theirs: ReadonlyMap<string, number>): void {
    let bytes = 0
    for (const { id, next, floor, kept } of this.origins.values()) {
      // Skip the neighbour's own messages: they may have overtaken its summary on another route.
      if (id === to) continue
      for (let number = Math.max(floor, theirs.get(id) ?? 0); number < next && bytes < repairBytesMax; number++) {
        const rumor = kept.get(number) as Rumor
        bytes += overheadBytes + rumor.payload.length
        this.parts.neighbours.send(to, this.offer(rumor))
      }
    }
  }

  tick(): void {
    const nowMs = this.parts.clock.monotonicMs()
    for (const origin of this.origins.values()) {
      const { kept, wanted, offers } = origin
      for (const rumor of kept.values()) {
        if (nowMs - rumor.bornMs < keptMs) break
        this.drop(rumor)
      }
      for (const [number, askedMs] of wanted) if (nowMs - askedMs >= flightMs) wanted.delete(number)
      for (const [number, { sinceMs }] of offers) if (nowMs - sinceMs >= keptMs) offers.delete(number)
      if (origin !== this.own && kept.size === 0 && nowMs - origin.latestMs > rememberedMs)
        this.origins.delete(origin.id)
    }
    this.parts.metrics.set('nitrostate_mesh_kept_bytes', this.bytes)
  }
}
