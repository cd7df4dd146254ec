/**
 * Who is in the mesh: the suspicion of SWIM (Das, Gupta and Motivala, 2002), shortened by confirmations as in Lifeguard (Dadgar, Phillips
 * and Currey, 2018).
 *
 * Only suspicion travels, never death: each member waits for a refutation by itself. So when a partition heals, neither side can kill the
 * other, whom it holds dead. Time is counted in ticks, so a member that was paused blames nobody for it.
 */
import { meshLimits } from './limits.ts'
import { markOf } from './messages.ts'
import type { MessageOf } from './messages.ts'
import type { Neighbours } from './neighbours.ts'

export const tickMs = 500
/** How long a suspect has, by the number of those who suspect it. */
const suspicionTicks: readonly number[] = [20, 16, 14, 12]
/** For how long old news of a dead member can't revive it, and its address is tried. */
const rememberedTicks = 3_600_000 / tickMs
/** With more members, changes of links wait for the next tick, since each card crosses every link of the mesh. */
const fewMembers = 16

export type Card = MessageOf<'alive'>

interface Suspicion {
  readonly by: Set<string>
  ticks: number
}

interface Grave {
  readonly version: number
  /** Empty if it has said goodbye. */
  readonly address: string
  readonly tick: number
}

export interface MemberEvents {
  joined(card: Card): void
  /** It has said goodbye, or is held dead. */
  gone(card: Card, isDead: boolean): void
  /** This member had to refute a suspicion. */
  accused(): void
}

export class Members {
  own: Card
  /** With this member, and with suspects. */
  readonly living = new Map<string, Card>()
  readonly suspicions = new Map<string, Suspicion>()
  /** Oldest first. */
  readonly graves = new Map<string, Grave>()
  digest = 0
  /** Rises whenever a card or a suspicion comes or goes. */
  changes = 0
  private ticks = 0
  private isCardStale = false
  /** Cards that are to be passed on, and who has them. */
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

  /** A link has come or gone. */
  relinked(): void {
    if (this.living.size > fewMembers) this.isCardStale = true
    else this.announce()
  }

  /** Tells everybody that this member lives, and which links it has. */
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

  /** This member can't reach another one. */
  doubt(id: string): void {
    const card = this.living.get(id)
    if (card !== undefined) this.suspect({ type: 'suspect', id, version: card.version, by: this.own.id }, this.own.id)
  }

  suspect(message: MessageOf<'suspect'>, from: string): void {
    const { id, version, by } = message
    const card = this.living.get(id)
    if (card === undefined) return
    // Whoever has a newer card refutes in its owner's place.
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

  /** Sends what a neighbour with these versions lacks, and whom it holds alive in vain. */
  repair(to: string, theirs: ReadonlyMap<string, number>): void {
    for (const card of this.living.values()) {
      if (card.version > (theirs.get(card.id) ?? 0)) this.neighbours.send(to, card)
    }
    for (const [id, version] of theirs) {
      if (version <= (this.graves.get(id)?.version ?? 0))
        this.neighbours.send(to, { type: 'suspect', id, version, by: this.own.id })
    }
  }

  /** Whether a member has had a flooded message that came from this neighbour, or gets it from there. */
  isCovered(id: string, from: string): boolean {
    return id === from || (from !== this.own.id && this.living.get(from)?.links.includes(id) === true)
  }
}
