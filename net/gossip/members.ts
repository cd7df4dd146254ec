/**
 * Tracks the membership of a gossip mesh. Uses the suspicion mechanism of SWIM (Das, Gupta and Motivala, 2002), with
 * timeouts that shrink as other members confirm a suspicion, as in Lifeguard (Dadgar, Phillips and Currey, 2018).
 *
 * Only suspicions are gossiped, never deaths: each member waits for a refutation on its own. So when a partition heals,
 * neither side can evict members from the other side's view merely because it considered them dead. Time is counted in
 * ticks, so a member that was paused does not time out the others when it resumes.
 */
import { meshLimits } from './limits.ts'
import { markOf } from './messages.ts'
import type { MessageOf } from './messages.ts'
import type { Neighbours } from './neighbours.ts'

export const tickMs = 500
/** Ticks that a suspect has to refute the suspicion, when 1, 2, 3 or 4 members suspect it. */
const suspicionTicks: readonly number[] = [20, 16, 14, 12]
/**
 * How long a tombstone is kept. During this time stale records cannot revive a dead member, and its address is
 * redialed.
 */
const rememberedTicks = 3_600_000 / tickMs
/**
 * In a larger mesh, link changes are announced only at the next tick, because each member record crosses every link.
 */
const fewMembers = 16

export type Card = MessageOf<'alive'>

interface Suspicion {
  readonly by: Set<string>
  ticks: number
}

interface Grave {
  readonly version: number
  /** Empty if the member left cleanly. */
  readonly address: string
  readonly tick: number
}

export interface MemberEvents {
  joined(card: Card): void
  /** The member has left cleanly, or is considered dead. */
  gone(card: Card, isDead: boolean): void
  /** This member had to refute a suspicion. */
  accused(): void
}

export class Members {
  own: Card
  /** Includes this member and suspects. */
  readonly living = new Map<string, Card>()
  readonly suspicions = new Map<string, Suspicion>()
  /** Oldest first. */
  readonly graves = new Map<string, Grave>()
  digest = 0
  /** Incremented whenever a member record or a suspicion is added or removed. */
  changes = 0
  private ticks = 0
  private isCardStale = false
  /** The ids of the records that still have to be forwarded, each with the members known to have it already. */
  private readonly news = new Map<string, Set<string>>()
  private readonly neighbours: Neighbours
  private readonly events: MemberEvents

  constructor(own: Card, neighbours: Neighbours, events: MemberEvents) {
    this.own = own
    this.neighbours = neighbours
    this.events = events
    this.put(own.id, own)
  }

  private put(id: string, card: Card | undefined): void {
    this.digest ^= markOf(id, this.living.get(id)?.version ?? 0) ^ markOf(id, card?.version ?? 0)
    if (card === undefined) this.living.delete(id)
    else this.living.set(id, card)
    this.suspicions.delete(id)
    this.changes++
  }

  /** Reports that a link was added or removed. */
  relinked(): void {
    if (this.living.size > fewMembers) this.isCardStale = true
    else this.announce()
  }

  /** Broadcasts a new version of this member's record, which shows that it is alive and lists its links. */
  announce(above: number = this.own.version): void {
    this.isCardStale = false
    this.own = { ...this.own, version: above + 1, links: [...this.neighbours.all.keys()] }
    this.spread(this.own, this.own.id)
  }

  private spread(card: Card, from: string): void {
    this.put(card.id, card)
    this.news.set(card.id, new Set([from, card.id]))
    this.neighbours.wake()
  }

  flush(): void {
    for (const [id, knowing] of this.news) {
      const card = this.living.get(id)
      if (card !== undefined) this.neighbours.flood(card, (one) => knowing.has(one))
    }
    this.news.clear()
  }

  alive(card: Card, from: string): void {
    const { id, version } = card
    const before = this.living.get(id)
    if (version === before?.version) this.news.get(id)?.add(from)
    if (version <= ((before ?? this.graves.get(id))?.version ?? 0)) return
    if (id === this.own.id) return this.announce(version)
    if (before === undefined && this.living.size >= meshLimits.members) return
    this.graves.delete(id)
    this.spread(card, from)
    if (before === undefined) this.events.joined(card)
  }

  /** Raises a suspicion against a member that this member cannot reach. */
  doubt(id: string): void {
    const card = this.living.get(id)
    if (card !== undefined) this.suspect({ type: 'suspect', id, version: card.version, by: this.own.id }, this.own.id)
  }

  suspect(message: MessageOf<'suspect'>, from: string): void {
    const { id, version, by } = message
    const card = this.living.get(id)
    if (card === undefined) return
    // Any member that has a newer record refutes the suspicion on the suspect's behalf.
    if (version < card.version) return this.neighbours.send(from, card)
    if (id === this.own.id) return this.refute(version)
    const suspicion = this.suspicions.get(id) ?? { by: new Set<string>(), ticks: 0 }
    if (version > card.version || suspicion.by.has(by) || suspicion.by.size === suspicionTicks.length) return
    suspicion.by.add(by)
    this.suspicions.set(id, suspicion)
    this.changes++
    this.neighbours.flood(message, (one) => one === from)
  }

  private refute(version: number): void {
    this.events.accused()
    this.announce(Math.max(version, this.own.version))
  }

  left(message: MessageOf<'left'>, from: string): void {
    const card = this.living.get(message.id)
    if (card === undefined || message.version < card.version) return
    if (card === this.own) return this.refute(message.version)
    this.neighbours.flood(message, (one) => one === from)
    this.bury({ ...card, version: message.version }, false)
  }

  private bury(card: Card, isDead: boolean): void {
    this.put(card.id, undefined)
    this.graves.set(card.id, { version: card.version, address: isDead ? card.address : '', tick: this.ticks })
    this.events.gone(card, isDead)
  }

  tick(): void {
    this.ticks++
    if (this.isCardStale) this.announce()
    for (const [id, suspicion] of this.suspicions) {
      if (++suspicion.ticks > (suspicionTicks[suspicion.by.size - 1] as number))
        this.bury(this.living.get(id) as Card, true)
    }
    for (const [id, { tick }] of this.graves) {
      if (this.graves.size <= meshLimits.members && this.ticks - tick < rememberedTicks) break
      this.graves.delete(id)
    }
  }

  /**
   * Given a neighbour's versions, sends it the records that it lacks, and a suspicion for each member that it considers
   * alive but that has a tombstone here.
   */
  repair(to: string, theirs: ReadonlyMap<string, number>): void {
    for (const card of this.living.values()) {
      if (card.version > (theirs.get(card.id) ?? 0)) this.neighbours.send(to, card)
    }
    for (const [id, version] of theirs) {
      if (version <= (this.graves.get(id)?.version ?? 0))
        this.neighbours.send(to, { type: 'suspect', id, version, by: this.own.id })
    }
  }

  /**
   * Whether a flooded message received from neighbour `from` need not be sent to `id`, because `id` is the sender or is
   * linked to it.
   */
  isCovered(id: string, from: string): boolean {
    return id === from || (from !== this.own.id && this.living.get(from)?.links.includes(id) === true)
  }
}
