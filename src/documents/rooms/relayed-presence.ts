/**
 * Publishes a presence value to its document's room at every relay, and merges the peers' values that arrive from them.
 */
import { copyValue, decodeValue, emptyBytes, stableCopy } from '../../../base/index.ts'
import type { Scheduler, Value } from '../../../base/index.ts'
import { decode, encode, unlessDamaged } from '../../../net/gossip/codec.ts'
import { notifyAll } from '../../waiting/index.ts'
import type { DocumentPresence, PresenceChannel } from '../presence.ts'
import type { RelayClient, Seat } from './relay-client.ts'
import { seatState } from './messages.ts'
import { Throttle } from './throttle.ts'

const gapMs = 50

interface PresenceState {
  readonly number: number
  readonly value: Value
}

/** Caches decoded states: a gateway may have a thousand seats in one room, which all receive the same bytes. */
const decoded = new WeakMap<Uint8Array, PresenceState | undefined>()

function decodePresence(bytes: Uint8Array): PresenceState | undefined {
  if (decoded.has(bytes)) return decoded.get(bytes)
  const state = decode(seatState, bytes)
  const shown =
    state?.type === 'presence' ? unlessDamaged(() => ({ ...state, value: decodeValue(state.value) })) : undefined
  decoded.set(bytes, shown)
  return shown
}

function latest(states: readonly (Uint8Array | undefined)[]): PresenceState | undefined {
  let best: PresenceState | undefined
  for (const state of states) {
    const shown = state && decodePresence(state)
    if (shown !== undefined && shown.number >= (best?.number ?? 0)) best = shown
  }
  return best
}

export class RelayedPresence implements PresenceChannel {
  private readonly presence: DocumentPresence
  private readonly seats: readonly Seat[]
  private readonly throttle: Throttle
  private number = 0

  constructor(presence: DocumentPresence, name: string, relays: readonly RelayClient[], scheduler: Scheduler) {
    this.presence = presence
    this.throttle = new Throttle(scheduler, gapMs, () => this.show())
    this.seats = relays.map((relay, at) =>
      relay.join(name, presence.id, { shown: (id, before) => this.shown(at, id, before) }),
    )
    if (presence.value !== undefined) this.changed()
  }

  changed(): void {
    this.throttle.want()
  }

  private show(): void {
    const { value } = this.presence
    const state =
      value === undefined ? emptyBytes : encode(seatState, { type: 'presence', number: ++this.number, value })
    for (const seat of this.seats) seat.show(state)
  }

  private statesOf(id: string): (Uint8Array | undefined)[] {
    return this.seats.map(({ room }) => room.shown.get(id))
  }

  private shown(at: number, id: string, before: Uint8Array | undefined): void {
    const { listeners, subscribers, logger } = this.presence
    if (listeners.size + subscribers.size === 0) return
    const states = this.statesOf(id)
    const shown = latest(states)
    if (shown?.number === latest(states.with(at, before))?.number) return
    notifyAll(logger, listeners, { id, value: copyValue(shown?.value) })
    subscribers.notify(logger)
  }

  others(): ReadonlyMap<string, Value> {
    const others = new Map<string, Value>()
    for (const id of this.seats.flatMap(({ room }) => [...room.shown.keys()])) {
      const shown = latest(this.statesOf(id))
      if (shown !== undefined && id !== this.presence.id) others.set(id, stableCopy(shown.value))
    }
    return others
  }

  close(): void {
    this.throttle.cancel()
    for (const seat of this.seats) seat.leave()
  }
}
