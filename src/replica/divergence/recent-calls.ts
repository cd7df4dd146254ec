/**
 * Remembers the digests of the latest calls of programs in a ring, so that members can find the first call that differed.
 * The *place* of a call is one number for its entry and its position there, which rises along the log.
 */
import type { CallObserver, CallOutcome, MethodCall } from '../../../execution/index.ts'
import type { CallDigests, Origin } from './frames.ts'

const placesPerEntry = 4096

/** Parallel arrays, so that a call leaves no object behind. */
interface Ring {
  readonly places: Float64Array
  readonly before: Uint32Array
  readonly after: Uint32Array
  readonly methods: Uint32Array
}

export class RecentCalls implements CallObserver {
  private readonly capacity: number
  /** Allocated with the first call. */
  private ring: Ring | undefined
  /** Calls are numbered from 0, and call n is in slot n modulo the capacity. */
  private count = 0
  private readonly methods: Omit<Origin, 'index'>[] = []
  private readonly methodNumbers = new Map<string, number>()
  private lastMethod = 0

  /** The default takes 5 MiB, and lasts for more than two seconds at the highest rate of calls. */
  constructor(capacity: number = 1 << 18) {
    this.capacity = capacity
  }

  ended(call: MethodCall, { digest, digestBefore }: CallOutcome): void {
    const { capacity } = this
    const ring = (this.ring ??= {
      places: new Float64Array(capacity),
      before: new Uint32Array(capacity),
      after: new Uint32Array(capacity),
      methods: new Uint32Array(capacity),
    })
    const slot = this.count++ % capacity
    ring.places[slot] = call.index * placesPerEntry + call.position
    ring.before[slot] = digestBefore
    ring.after[slot] = digest
    ring.methods[slot] = this.numberOf(call)
  }

  private numberOf({ program, method }: MethodCall): number {
    const last = this.methods[this.lastMethod]
    if (last?.method === method && last.program === program) return this.lastMethod
    const name = `${program} ${method}`
    this.lastMethod = this.methodNumbers.get(name) ?? this.methods.push({ program, method }) - 1
    this.methodNumbers.set(name, this.lastMethod)
    return this.lastMethod
  }

  clear(): void {
    this.count = 0
  }

  /** The call at a place; undefined if it is not remembered. */
  at(place: number): (CallDigests & { readonly origin: Origin }) | undefined {
    const { ring } = this
    const number = this.firstAfter(place - 1)
    if (ring === undefined || number === this.count || this.placeOf(number) !== place) return undefined
    const slot = number % this.capacity
    const method = this.methods[ring.methods[slot] as number] as Omit<Origin, 'index'>
    const origin = { ...method, index: Math.floor(place / placesPerEntry) }
    return { place, before: ring.before[slot] as number, after: ring.after[slot] as number, origin }
  }

  /** At most `countMax` evenly spaced places of the calls after `after` and up to `upTo`, with the last of them. */
  spread(after: number, upTo: number, countMax: number): readonly number[] {
    const first = this.firstAfter(after)
    const total = Math.max(0, this.firstAfter(upTo) - first)
    const length = Math.min(total, countMax)
    return Array.from({ length }, (_, at) => this.placeOf(first + Math.ceil(((at + 1) * total) / length) - 1))
  }

  private placeOf(number: number): number {
    return this.ring?.places[number % this.capacity] as number
  }

  /** The number of the first remembered call after a place. */
  private firstAfter(place: number): number {
    let low = Math.max(0, this.count - this.capacity)
    let high = this.count
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if (this.placeOf(middle) > place) high = middle
      else low = middle + 1
    }
    return low
  }
}

/** The highest place within an entry. */
export function lastPlaceOf(index: number): number {
  return (index + 1) * placesPerEntry - 1
}
