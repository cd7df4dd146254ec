/**
 * Replicates presence across a gossip mesh. Each member publishes values by key, which exist while it is alive; only
 * the latest value of a key matters. Changes are flooded. A member that missed one receives the owner's full state in
 * the next anti-entropy repair, so removed keys need no tombstones.
 */
import { emptyBytes, equalBytes } from '../../base/index.ts'
import { meshLimits, overheadBytes } from './limits.ts'
import type { Members } from './members.ts'
import { versionHash } from './messages.ts'
import type { MessageOf } from './messages.ts'
import type { Neighbours } from './neighbours.ts'

interface MemberPresence {
  version: number
  bytes: number
  readonly values: Map<string, Uint8Array>
}

/** Empty bytes stand for no value. */
export type PresenceListener = (member: string, key: string, value: Uint8Array, before: Uint8Array) => void

export class Presence {
  digest = 0
  private readonly all = new Map<string, MemberPresence>()
  private readonly members: Members
  private readonly neighbours: Neighbours
  private readonly changed: PresenceListener
  /** The values that this member has set during this turn. */
  private readonly unsent = new Map<string, Uint8Array>()

  /** `changed` is called only for the values of other members. */
  constructor(members: Members, neighbours: Neighbours, changed: PresenceListener) {
    this.members = members
    this.neighbours = neighbours
    this.changed = changed
  }

  versionOf(id: string): number {
    return this.all.get(id)?.version ?? 0
  }

  set(key: string, value: Uint8Array): void {
    this.unsent.set(key, value)
    this.neighbours.wake()
  }

  flush(): void {
    const { id } = this.members.own
    for (const [key, value] of this.unsent) {
      const from = this.versionOf(id)
      this.apply({ type: 'shown', id, from, to: from + 1, entries: [{ key, value }] }, id)
    }
    this.unsent.clear()
  }

  receive(message: MessageOf<'shown'>, sender: string): void {
    const { id, from, to } = message
    const version = this.versionOf(id)
    if (id === this.members.own.id || !this.members.living.has(id) || from > version || to <= version) return
    // Neighbours must receive a member's record before its presence.
    this.members.flush()
    this.apply(message, sender)
  }

  private apply(message: MessageOf<'shown'>, sender: string): void {
    const { id, from, to, entries } = message
    const shown = this.all.get(id) ?? { version: 0, bytes: 0, values: new Map<string, Uint8Array>() }
    this.all.set(id, shown)
    this.digest ^= versionHash(id, shown.version) ^ versionHash(id, to)
    shown.version = to
    this.neighbours.flood(message, (one) => one === id || this.members.isCovered(one, sender))
    if (from === 0) {
      const staying = new Set(entries.map(({ key }) => key))
      for (const key of shown.values.keys()) if (!staying.has(key)) this.put(id, shown, key, emptyBytes)
    }
    for (const { key, value } of entries) this.put(id, shown, key, value)
  }

  private put(id: string, shown: MemberPresence, key: string, value: Uint8Array): void {
    const before = shown.values.get(key) ?? emptyBytes
    const bytes = shown.bytes + weightOf(value) - weightOf(before)
    if (equalBytes(before, value) || bytes > meshLimits.shownBytes) return
    shown.bytes = bytes
    if (value.length === 0) shown.values.delete(key)
    else shown.values.set(key, value)
    if (id !== this.members.own.id) this.changed(id, key, value, before)
  }

  forget(id: string): void {
    const shown = this.all.get(id)
    if (shown === undefined) return
    this.all.delete(id)
    this.digest ^= versionHash(id, shown.version)
    for (const key of shown.values.keys()) this.put(id, shown, key, emptyBytes)
  }

  /**
   * Given a neighbour's versions, sends it the presence that it lacks. The amount is bounded; the next repair sends
   * more.
   */
  repair(to: string, theirs: ReadonlyMap<string, number>): void {
    let sentBytes = 0
    for (const [id, { version, values, bytes }] of this.all) {
      if (version <= (theirs.get(id) ?? 0) || sentBytes > meshLimits.shownBytes) continue
      sentBytes += bytes
      const entries = [...values].map(([key, value]) => ({ key, value }))
      this.neighbours.send(to, { type: 'shown', id, from: 0, to: version, entries })
    }
  }
}

function weightOf({ length }: Uint8Array): number {
  return length === 0 ? 0 : overheadBytes + length
}
