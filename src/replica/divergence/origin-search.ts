/**
 * Finds the first call that differed between this member and its peers. The digests of all later calls differ too, so each
 * probe narrows the range to the gap between two of its places. A call is named only if the digests before it were
 * equal: otherwise the cause is no call, or one that is not remembered.
 */
import { listMax } from './frames.ts'
import type { CallDigests, DivergenceFrame, Origin } from './frames.ts'
import { lastPlaceOf } from './recent-calls.ts'
import type { RecentCalls } from './recent-calls.ts'

type Send = (to: number, frame: DivergenceFrame) => boolean

/** A probe that has no answer yet. It covers the calls after a place, up to the last of `places`. */
interface Probe {
  readonly after: number
  readonly places: readonly number[]
}

export class OriginSearch {
  private readonly calls: RecentCalls
  private readonly send: Send
  private readonly placesMax: number
  private readonly asked = new Set<number>()
  private readonly probes = new Map<number, Probe>()
  private found: { readonly place: number; readonly origin: Origin }[] = []

  constructor(calls: RecentCalls, send: Send, placesMax: number = listMax) {
    this.calls = calls
    this.send = send
    this.placesMax = placesMax
  }

  get isRunning(): boolean {
    return this.probes.size > 0
  }

  /** The earliest call that was found. If enough peers have answered, `faulty` of them cannot make it earlier. */
  origin(faulty: number): Origin | undefined {
    const found = this.found.toSorted((a, b) => a.place - b.place)
    return (found[faulty] ?? found.at(-1))?.origin
  }

  /** Searches with a peer whose state differs at this index, unless that has been done. */
  begin(peer: number, index: number): void {
    if (this.asked.has(peer)) return
    this.asked.add(peer)
    this.probe(peer, 0, lastPlaceOf(index))
  }

  private probe(peer: number, after: number, upTo: number): void {
    const places = this.calls.spread(after, upTo, this.placesMax)
    if (places.length > 0 && this.send(peer, { type: 'probe', places })) this.probes.set(peer, { after, places })
  }

  answer(peer: number, places: readonly number[]): void {
    this.send(peer, { type: 'calls', calls: places.flatMap((place) => this.calls.at(place) ?? []) })
  }

  answered(peer: number, calls: readonly CallDigests[]): void {
    const probe = this.probes.get(peer)
    if (probe === undefined) return
    this.probes.delete(peer)
    for (const [at, place] of probe.places.entries()) {
      const own = this.calls.at(place)
      const theirs = calls.find((one) => one.place === place)
      if (own === undefined || theirs === undefined || own.after === theirs.after) continue
      if (own.before === theirs.before) this.found.push(own)
      else this.probe(peer, probe.places[at - 1] ?? probe.after, place - 1)
      return
    }
  }

  reset(): void {
    this.asked.clear()
    this.probes.clear()
    this.found = []
  }
}
