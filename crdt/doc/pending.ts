/** A bounded buffer for document updates that arrive before the events that they depend on. */
import { NitroError } from '../../base/index.ts'
import type { Update } from '../codec/update.ts'
import type { Dot } from '../kernel/dot.ts'
import type { PendingLimits } from './core.ts'
import type { ConcurrentEvent, CompactionFrontier } from './compaction-frontier.ts'
import type { PreparedUpdate } from './receive.ts'
import type { DocState } from './state.ts'

interface PendingUpdate {
  readonly prepared: PreparedUpdate
  /** Its length as it arrived. */
  readonly bytes: number
  readonly missing: Dot
}

export class PendingUpdates {
  private readonly limits: PendingLimits
  /** By the replica that made the missing event. */
  private readonly waiting = new Map<number, PendingUpdate[]>()
  private bytes = 0
  private count = 0

  constructor(limits: PendingLimits) {
    this.limits = limits
  }

  get size(): number {
    return this.count
  }

  /** Keeps an update. Throws `Overloaded` when there is no room: fetch the missing events and give the update again. */
  add(prepared: PreparedUpdate, bytes: number, missing: Dot): void {
    if (this.bytes + bytes > this.limits.bytes || this.count >= this.limits.updates) {
      const { rid, seq } = missing
      throw new NitroError('Overloaded', `no room for an update that builds on ${rid}:${seq}, which has not come`, {
        details: { rid, seq },
      })
    }
    this.bytes += bytes
    this.count++
    const list = this.waiting.get(missing.rid)
    if (list === undefined) this.waiting.set(missing.rid, [{ prepared, bytes, missing }])
    else list.push({ prepared, bytes, missing })
  }

  /** Revalidates the buffered updates for a new state of the document. Nothing changes if `check` throws. */
  renew(check: (update: Update) => PreparedUpdate): void {
    const lists = [...this.waiting.values()]
    const renewed = lists.map((list) => list.map((one) => ({ ...one, prepared: check(one.prepared.update) })))
    for (const [i, list] of lists.entries()) Object.assign(list, renewed[i])
  }

  /** A waiting event that was made without all of a version, or undefined. */
  breach(frontier: CompactionFrontier): ConcurrentEvent | undefined {
    for (const list of this.waiting.values()) {
      for (const { prepared } of list) {
        const found = frontier.without(prepared.update.spans)
        if (found !== undefined) return found
      }
    }
    return undefined
  }

  /** Takes out the updates whose missing event has arrived, one after the other; each may still lack other events. */
  *ready(state: DocState): Generator<PendingUpdate> {
    for (let next = this.takeReady(state); next !== undefined; next = this.takeReady(state)) yield next
  }

  private takeReady({ graph }: DocState): PendingUpdate | undefined {
    for (const [rid, list] of this.waiting) {
      const next = graph.nextSeq(rid)
      const at = list.findIndex(({ missing }) => missing.seq < next)
      if (at < 0) continue
      const [found] = list.splice(at, 1)
      if (list.length === 0) this.waiting.delete(rid)
      this.bytes -= found?.bytes ?? 0
      this.count--
      return found
    }
    return undefined
  }
}
