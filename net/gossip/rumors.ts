/**
 * Messages for all members. Each member floods a new one to the neighbours that are not known to have it; of a long one only the id, so
 * that it travels to each member once. An origin numbers its messages: they are delivered once and in that order, and a number is enough to
 * say what a member lacks. They are kept for a minute for that.
 */
import { NitroError } from '../../base/index.ts'
import type { Clock, Metrics } from '../../base/index.ts'
import { overheadBytes } from './limits.ts'
import type { Members } from './members.ts'
import { markOf, originsMax } from './messages.ts'
import type { Message, MessageOf } from './messages.ts'
import type { Neighbours } from './neighbours.ts'

const eagerBytesMax = 4096
const keptMs = 60_000
/** Long after everybody has dropped an origin's messages, so that none can come a second time. */
const rememberedMs = 10 * keptMs
/** What was sent or asked for may be under way for so long. */
const flightMs = 1_000
/** Of one repair; the next one goes on. */
const repairBytesMax = 2 * 1024 * 1024

interface Origin {
  readonly id: string
  /** All below was delivered, or is lost. */
  next: number
  /** All from here up to `next` is kept. */
  floor: number
  /** By number; also those that have come too early. */
  readonly kept: Map<number, Rumor>
  /** When long ones were asked for. */
  readonly wanted: Map<number, number>
  /** Who has offered those that have not come yet, and since when. */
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

  /** Refuses if messages would have to go that may not have arrived anywhere yet. */
  publish(topic: string, payload: Uint8Array): NitroError | undefined {
    const { own: origin, parts } = this
    const bornMs = parts.clock.monotonicMs()
    if (!this.makeRoom(payload, bornMs - flightMs))
      return new NitroError('Overloaded', 'the mesh is full of messages of the last second: publish more slowly')
    this.keep({ origin, number: origin.next, topic, payload, bornMs, senders: [] })
    this.advance(origin, 0)
    return undefined
  }

  hear(message: MessageOf<'rumor' | 'have'>, from: string): void {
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

  /** Drops the oldest, as far as they were born by then. More than needed goes, since finding the first of a set takes time. */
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

  /** Takes what is next in turn. For anything below a neighbour's floor nobody waits. */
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

  /** Passes on and delivers what is new. By the end of a turn more neighbours have shown that they have it. */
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
    for (const { id, next, latestMs } of this.origins.values()) if (latestMs > sinceMs) digest ^= markOf(id, next)
    return digest
  }

  get summary(): MessageOf<'summary'>['origins'] {
    return [...this.origins.values()]
  }

  /** Sends what a neighbour lacks that expects these numbers next. */
  repair(to: string, theirs: ReadonlyMap<string, number>): void {
    let bytes = 0
    for (const { id, next, floor, kept } of this.origins.values()) {
      // Its summary may be older than its messages that have come by other ways.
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
