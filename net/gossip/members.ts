/**
 * Tracks the membership of a gossip mesh. Uses the suspicion mechanism of SWIM (Das, Gupta and Motivala, 2002), with
 * timeouts that shrink as other members confirm a suspicion, as in Lifeguard (Dadgar, Phillips and Currey, 2018).
 *
 * Only suspicions are gossiped, never deaths: each member waits for a refutation on its own. So when a partition heals,
 * neither side can evict members from the other side's view merely because it considered them dead. Time is counted in
 * ticks, so a member that was paused does not time out the others when it resumes.
 */
import { meshLimits } from './limits.ts'
import { versionHash } from './messages.ts'
import type { MessageOf } from './messages.ts'
import type { Neighbours } from './neighbours.ts'

export const tickMs = 500
/** Ticks that a suspect has to refute the suspicion, when 1, 2, 3 or 4 members suspect it. */
const suspicionTicks: readonly number[] = [20, 16, 14, 12]
/**
 * How long a tombstone is kept. During this time stale records cannot revive a dead member, and its address is
 * redialed.
 */
const tombstoneTicks = 3_600_000 / tickMs
/**
 * In a larger mesh, link changes are announced only at the next tick, because each member record crosses every link.
 */
const fewMembers = 16

export type MemberRecord = MessageOf<'alive'>

interface Suspicion {
  readonly by: Set<string>
  ticks: number
}

interface Tombstone {
  readonly version: number
  /** Empty if the member left cleanly. */
  readonly address: string
  readonly tick: number
}

export interface MemberEvents {
  joined(record: MemberRecord): void
  /** The member has left cleanly, or is considered dead. */
  gone(record: MemberRecord, isDead: boolean): void
  /** This member had to refute a suspicion. */
  accused(): void
}

export class Members {
  own: MemberRecord
  /** Includes this member and suspects. */
  readonly living = new Map<string, MemberRecord>()
  readonly suspicions = new Map<string, Suspicion>()
  /** Oldest first. */
  readonly tombstones = new Map<string, Tombstone>()
  digest = 0
  /** Incremented whenever a member record or a suspicion is added or removed. */
  changes = 0
  private ticks = 0
  private isRecordStale = false
  /** The ids of the records that still have to be forwarded, each with the members known to have it already. */
  private readonly news = new Map<string, Set<string>>()
  private readonly neighbours: Neighbours
  private readonly events: MemberEvents

  constructor(own: MemberRecord, neighbours: Neighbours, events: MemberEvents) {
    this.own = own
    this.neighbours = neighbours
    this.events = events
    this.put(own.id, own)
  }

  private put(id: string, record: MemberRecord | undefined): void {
    this.digest ^= versionHash(id, this.living.get(id)?.version ?? 0) ^ versionHash(id, record?.version ?? 0)
    if (record === undefined) this.living.delete(id)
    else this.living.set(id, record)
    this.suspicions.delete(id)
    this.changes++
  }

  /** Reports that a link was added or removed. */
  relinked(): void {
    if (this.living.size > fewMembers) this.isRecordStale = true
    else this.announce()
  }

  /** Broadcasts a new version of this member's record, which shows that it is alive and lists its links. */
  announce(above: number = this.own.version): void {
    this.isRecordStale = false
    this.own = { ...this.own, version: above + 1, links: [...this.neighbours.all.keys()] }
    this.spread(this.own, this.own.id)
  }

  private spread(record: MemberRecord, from: string): void {
    this.put(record.id, record)
    this.news.set(record.id, new Set([from, record.id]))
    this.neighbours.wake()
  }

  flush(): void {
    for (const [id, knowing] of this.news) {
      const record = this.living.get(id)
      if (record !== undefined) this.neighbours.flood(record, (one) => knowing.has(one))
    }
    this.news.clear()
  }

  alive(record: MemberRecord, from: string): void {
    const { id, version } = record
    const before = this.living.get(id)
    if (version === before?.version) this.news.get(id)?.add(from)
    if (version <= ((before ?? this.tombstones.get(id))?.version ?? 0)) return
    if (id === this.own.id) return this.announce(version)
    if (before === undefined && this.living.size >= meshLimits.members) return
    this.tombstones.delete(id)
    this.spread(record, from)
    if (before === undefined) this.events.joined(record)
  }

  /** Raises a suspicion against a member that this member cannot reach. */
  raiseSuspicion(id: string): void {
    const record = this.living.get(id)
    if (record !== undefined)
      this.suspect({ type: 'suspect', id, version: record.version, by: this.own.id }, this.own.id)
  }

  suspect(message: MessageOf<'suspect'>, from: string): void {
    const { id, version, by } = message
    const record = this.living.get(id)
    if (record === undefined) return
    // Any member that has a newer record refutes the suspicion on the suspect's behalf.
    if (version < record.version) return this.neighbours.send(from, record)
    if (id === this.own.id) return this.refute(version)
    const suspicion = this.suspicions.get(id) ?? { by: new Set<string>(), ticks: 0 }
    if (version > record.version || suspicion.by.has(by) || suspicion.by.size === suspicionTicks.length) return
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
    const record = this.living.get(message.id)
    if (record === undefined || message.version < record.version) return
    if (record === this.own) return this.refute(message.version)
    this.neighbours.flood(message, (one) => one === from)
    this.remove({ ...record, version: message.version }, false)
  }

  private remove(record: MemberRecord, isDead: boolean): void {
    this.put(record.id, undefined)
    this.tombstones.set(record.id, { version: record.version, address: isDead ? record.address : '', tick: this.ticks })
    this.events.gone(record, isDead)
  }

  tick(): void {
    this.ticks++
    if (this.isRecordStale) this.announce()
    for (const [id, suspicion] of this.suspicions) {
      if (++suspicion.ticks > (suspicionTicks[suspicion.by.size - 1] as number))
        this.remove(this.living.get(id) as MemberRecord, true)
    }
    for (const [id, { tick }] of this.tombstones) {
      if (this.tombstones.size <= meshLimits.members && this.ticks - tick < tombstoneTicks) break
      this.tombstones.delete(id)
    }
  }

  /**
   * Given a neighbour's versions, sends it the records that it lacks, and a suspicion for each member that it considers
   * alive but that has a tombstone here.
   */
  repair(to: string, theirs: ReadonlyMap<string, number>): void {
    for (const record of this.living.values()) {
      if (record.version > (theirs.get(record.id) ?? 0)) this.neighbours.send(to, record)
    }
    for (const [id, version] of theirs) {
      if (version <= (this.tombstones.get(id)?.version ?? 0))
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
