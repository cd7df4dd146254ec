/**
 * A document's presence as the application sees it: an ephemeral value, such as a cursor, and the values of its peers.
 * `rooms/relayed-presence.ts` exchanges them through relays.
 */
import { hex } from '../../base/index.ts'
import type { Random, Value } from '../../base/index.ts'
import { encodeWithin } from '../../net/gossip/values.ts'
import type { OpenPresence, PresenceChange } from '../api/index.ts'
import { checkFunction } from './checks.ts'

/** Carries a presence to and from the document's rooms. */
export interface PresenceChannel {
  changed(): void
  others(): ReadonlyMap<string, Value>
  close(): void
}

export class DocumentPresence implements OpenPresence {
  readonly id: string
  readonly listeners = new Set<(change: PresenceChange) => void>()
  value: Uint8Array | undefined
  channel: PresenceChannel | undefined

  constructor(random: Random) {
    this.id = hex(random.bytes(8))
  }

  set(value: Value | undefined): void {
    this.value = value === undefined ? value : encodeWithin(value, 'presenceBytes')
    this.channel?.changed()
  }

  others(): ReadonlyMap<string, Value> {
    return this.channel?.others() ?? new Map()
  }

  watch(listener: (change: PresenceChange) => void): () => void {
    checkFunction(listener, 'a listener')
    this.listeners.add(listener)
    return () => void this.listeners.delete(listener)
  }

  close(): void {
    this.channel?.close()
    this.channel = undefined
  }
}
