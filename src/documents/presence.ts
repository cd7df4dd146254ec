/**
 * A document's presence as the application sees it: an ephemeral value, such as a cursor, and the values of its peers.
 * `rooms/relayed-presence.ts` exchanges them through relays.
 */
import { hex } from '../../base/index.ts'
import type { Logger, Random, Value } from '../../base/index.ts'
import { encodeWithin } from '../../net/gossip/values.ts'
import type { OpenPresence, PresenceChange } from '../api/index.ts'
import { Listeners, Subscribers } from '../waiting/index.ts'
import { checkFunction } from './checks.ts'
import { snapshotOf } from './snapshot.ts'

/** Carries a presence to and from the document's rooms. */
export interface PresenceChannel {
  changed(): void
  others(): ReadonlyMap<string, Value>
  close(): void
}

export class DocumentPresence implements OpenPresence {
  readonly id: string
  readonly listeners: Listeners<[PresenceChange]> = new Listeners()
  readonly subscribers = new Subscribers()
  readonly logger: Logger | undefined
  value: Uint8Array | undefined
  channel: PresenceChannel | undefined
  private lastSnapshot: ReadonlyMap<string, Value> = new Map()

  constructor(random: Random, logger: Logger | undefined) {
    this.logger = logger
    this.id = hex(random.bytes(8))
  }

  set(value: Value | undefined): void {
    this.value = value === undefined ? value : encodeWithin(value, 'presenceBytes')
    this.channel?.changed()
  }

  others(): ReadonlyMap<string, Value> {
    return this.channel?.others() ?? new Map()
  }

  readonly subscribe = this.subscribers.subscribe

  readonly snapshot = (): ReadonlyMap<string, Value> => {
    const last = this.lastSnapshot
    const now = new Map([...this.others()].map(([id, value]) => [id, snapshotOf(value, last.get(id))]))
    const isSame = now.size === last.size && [...now].every(([id, value]) => Object.is(value, last.get(id)))
    if (!isSame) this.lastSnapshot = now
    return this.lastSnapshot
  }

  watch(listener: (change: PresenceChange) => void): () => void {
    checkFunction(listener, 'a listener')
    return this.listeners.add(listener)
  }

  close(): void {
    if (this.channel === undefined) return
    this.channel.close()
    this.channel = undefined
    this.subscribers.notify(this.logger)
  }
}
