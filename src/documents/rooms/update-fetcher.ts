/**
 * Fetches missing document events from the peers in a room that advertise them. It asks one peer at a time, and backs
 * off from peers whose responses bring nothing new.
 */
import { backoffMs, below } from '../../../base/index.ts'
import { decode } from '../../../net/gossip/codec.ts'
import type { DocumentPorts } from '../sender.ts'
import { seatState } from './messages.ts'
import type { Offer } from './messages.ts'
import { Throttle } from './throttle.ts'

const gapMs = 250
const pauseMinMs = 1_000
const pauseMaxMs = 10_000

export interface FetcherOwner {
  lacks(offer: Offer): boolean
  ask(seat: string): void
}

export class UpdateFetcher {
  /** By seat. */
  private readonly offers = new Map<string, { readonly offer: Offer; dueMs: number; asked: number }>()
  private readonly ports: DocumentPorts
  private readonly owner: FetcherOwner
  private readonly rounds: Throttle

  constructor(ports: DocumentPorts, owner: FetcherOwner) {
    this.ports = ports
    this.owner = owner
    this.rounds = new Throttle(ports.scheduler, gapMs, () => this.round())
  }

  /** Whether any peer has an offer. */
  get hasOffers(): boolean {
    return this.offers.size > 0
  }

  hasOffer(seat: string): boolean {
    return this.offers.has(seat)
  }

  get all(): Offer[] {
    return [...this.offers.values()].map(({ offer }) => offer)
  }

  shown(seat: string, state: Uint8Array | undefined): void {
    const offer = state && decode(seatState, state)
    if (offer?.type !== 'offer') {
      this.offers.delete(seat)
      return
    }
    this.offers.set(seat, { offer, dueMs: -Infinity, asked: 0 })
    if (this.owner.lacks(offer)) this.rounds.want()
  }

  /** Resets the backoff for a peer whose response brought new events, since it may have more. */
  helped(seat: string): void {
    const one = this.offers.get(seat)
    if (one !== undefined) this.offers.set(seat, { ...one, dueMs: -Infinity, asked: 0 })
    this.rounds.cancel()
    this.rounds.want()
  }

  /** Checks the offers again, because the working copy may have lost events. */
  review(): void {
    if (this.hasOffers) this.rounds.want()
  }

  private round(): void {
    const { clock, random } = this.ports
    const nowMs = clock.monotonicMs()
    const wanted = [...this.offers].filter(([, { offer }]) => this.owner.lacks(offer))
    if (wanted.length === 0) return this.rounds.cancel()
    this.rounds.want()
    const due = wanted.filter(([, { dueMs }]) => dueMs <= nowMs)
    const chosen = due[below(random, due.length)]
    if (chosen === undefined) return
    const [seat, one] = chosen
    one.dueMs = nowMs + backoffMs(pauseMinMs, pauseMaxMs, one.asked++)
    this.owner.ask(seat)
  }

  close(): void {
    this.offers.clear()
    this.rounds.cancel()
  }
}
