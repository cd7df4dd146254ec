/** Counts hits in fixed windows. The calls on a counter take effect in their order, and those that wait together share a write. */
import { NitroError, isNitroError } from '../../base/index.ts'
import type { Call, CallOrder } from './call-order.ts'
import { leaseMs, shortestLeaseMs, unexpired } from './expiry.ts'
import type { KeySpace } from './key-space.ts'

export interface Count {
  readonly hits: number
  /** Infinity if the counter never ends. */
  readonly remainingMs: number
}

/** What happens to the counter of a caller who has made too many hits. */
export interface Penalty {
  /** The hit that reaches the count `from` begins a block: the counter, which stays above the limit, then lasts `ms`. */
  readonly block?: { readonly from: number; readonly ms: number } | undefined
  /** How long the counter lasts after each hit that brings it to this count; undefined if its end stays. */
  readonly prolongMs?: ((hits: number) => number | undefined) | undefined
}

/** A call that can share its turn. A number is added. */
interface Step {
  readonly counter: Counter
  readonly change: number | 'take back' | 'read'
  readonly penalty: Penalty
}

type StepCall = Call<Step, Count | undefined>

/** The counters of one limiter. A window of Infinity never ends. */
export class Counters {
  readonly order: CallOrder
  readonly space: KeySpace
  readonly windowMs: number

  constructor(order: CallOrder, space: KeySpace, windowMs: number) {
    if (!(windowMs >= 0)) throw new NitroError('InvalidArgument', `the window is ${windowMs} ms; it must be 0 or more`)
    this.order = order
    this.space = space
    this.windowMs = windowMs
  }

  of(name: string): Counter {
    return new Counter(this, name)
  }

  clear(): Promise<void> {
    return this.order.exclusive(this.space.prefix, () => this.space.clear())
  }
}

/**
 * A window begins with the first hit, and ends with the lease of its key. Windows that are shorter than any lease begin at
 * multiples of their length in wall time instead, and each has its own key. There a penalty is a record of its own.
 */
export class Counter {
  readonly key: string
  readonly isShort: boolean
  readonly isEndless: boolean
  readonly #order: CallOrder
  readonly #space: KeySpace
  readonly #windowMs: number

  constructor({ order, space, windowMs }: Counters, name: string) {
    this.key = space.key(name)
    this.isShort = windowMs < shortestLeaseMs
    this.isEndless = windowMs === Infinity
    this.#order = order
    this.#space = space
    this.#windowMs = windowMs
  }

  add(by: number, penalty: Penalty = {}): Promise<Count> {
    return this.#step(by, penalty) as Promise<Count>
  }

  /** Takes a hit back, if there is one. Like `read`, it gives undefined if there is no counter. */
  takeBack(penalty: Penalty = {}): Promise<Count | undefined> {
    return this.#step('take back', penalty)
  }

  read(penalty: Penalty = {}): Promise<Count | undefined> {
    return this.#step('read', penalty)
  }

  /** Adds only to a counter that has at least `least` hits, so that late hits undo no reset and reach no later window. */
  addIfAtLeast(by: number, least: number, { prolongMs }: Penalty): Promise<void> {
    return this.#alone(async () => {
      let hits: number | undefined
      await this.#space.store.update(this.#windowKey(), (entry) => {
        const before = Number(entry?.text())
        hits = before >= least ? before + by : undefined
        return hits?.toString()
      })
      if (hits === undefined) return
      const remainingMs = prolongMs?.(hits)
      if (remainingMs !== undefined) await this.#prolong({ hits, remainingMs })
    })
  }

  /** Begins a new window with this count. The window must not be short. */
  async set(hits: number): Promise<Count> {
    const count = { hits, remainingMs: this.#windowMs }
    await this.#alone(() => this.#put(count))
    return count
  }

  /** Resolves with whether there was a counter. */
  reset(): Promise<boolean> {
    return this.#alone(async () => (await this.#space.store.delete(this.#windowKey())).deleted > 0)
  }

  #alone<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#order.run<undefined, Result>(this.key, undefined, async (_, [call]) => call?.resolve(await work()))
  }

  #step(change: Step['change'], penalty: Penalty): Promise<Count | undefined> {
    return this.#order.run(this.key, { counter: this, change, penalty }, Counter.#perform)
  }

  /** The calls may name different windows, and the first one that adds would create the counter. */
  static readonly #perform = async (_: string, calls: readonly StepCall[]): Promise<void> => {
    const steps = calls.map(({ input }) => input)
    const first = steps.find(adds) ?? steps[0]
    if (first === undefined) return
    const counts = await first.counter.#count(steps, first.penalty)
    calls.forEach((call, at) => call.resolve(counts[at]))
  }

  /** Makes one sum of all steps, and gives each the count that it would have got alone. */
  async #count(steps: readonly Step[], { block, prolongMs }: Penalty): Promise<(Count | undefined)[]> {
    const penalized = this.isShort && (block ?? prolongMs) ? await this.#readPenalty() : undefined
    if (penalized && block) return steps.map(() => penalized)
    // In a window of 0, no hit meets another.
    if (this.#windowMs === 0) {
      const [count] = await this.#penalize(steps.filter(adds).slice(0, 1), [1], { hits: 0, remainingMs: 0 }, false)
      return steps.map((step) => (adds(step) ? count : undefined))
    }
    if (steps.every(({ change }) => change === 'read')) {
      const count = penalized ?? (await this.#readCount())
      return steps.map(() => count)
    }
    const changes = changesOf(steps, penalized?.hits ?? (steps.every(adds) ? undefined : await this.#readHits()))
    if (changes.at(-1) === undefined) return steps.map(() => undefined)
    const sum = changes.reduce((total: number, change) => total + (change ?? 0), 0)
    const last = penalized ? { ...penalized, hits: penalized.hits + sum } : await this.#addSum(sum, steps)
    return this.#penalize(steps, changes, { ...last, hits: last.hits - sum }, penalized !== undefined)
  }

  /** Goes through the steps from the count before them, and writes the end that their penalties give the counter. */
  async #penalize(
    steps: readonly Step[],
    changes: readonly (number | undefined)[],
    first: Count,
    isRecord: boolean,
  ): Promise<(Count | undefined)[]> {
    let { hits, remainingMs } = first
    let ending: 'kept' | 'prolonged' | 'replaced' = isRecord ? 'replaced' : 'kept'
    const counts: (Count | undefined)[] = []
    for (const [at, step] of steps.entries()) {
      const before = hits
      hits += changes[at] ?? 0
      if (adds(step)) {
        const { block, prolongMs } = step.penalty
        // A counter that was set for ever gets the end of the next hit's window, as on Redis.
        const ms = prolongMs?.(hits) ?? (remainingMs === Infinity ? step.counter.#windowMs : Infinity)
        if (block && before < block.from && hits >= block.from) [remainingMs, ending] = [block.ms, 'replaced']
        else if (ms !== Infinity) [remainingMs, ending] = [ms, ending === 'kept' ? 'prolonged' : ending]
      }
      counts.push(changes[at] === undefined ? undefined : { hits, remainingMs })
    }
    if (ending === 'replaced') await this.#put({ hits, remainingMs })
    if (ending === 'prolonged') await this.#prolong({ hits, remainingMs })
    return counts
  }

  /** Another process may take back the same hits. A conditional write would prevent that, but keep failing on a busy counter. */
  async #addSum(sum: number, steps: readonly Step[]): Promise<Count> {
    const count = await this.#add(sum)
    return count.hits < 0 && sum < 0 && steps.some(({ change }) => change === 'take back')
      ? this.#add(Math.min(-count.hits, -sum))
      : count
  }

  async #add(by: number): Promise<Count> {
    const windowMs = this.#windowMs
    const { store, time } = this.#space
    const nowMs = time.clock.wallMs()
    const { value, remainingMs = Infinity } = await store.add(this.#windowKey(nowMs), by, lasting(windowMs))
    return { hits: value, remainingMs: this.isShort ? windowMs - (nowMs % windowMs) : remainingMs }
  }

  async #readHits(nowMs?: number): Promise<number | undefined> {
    const entry = await this.#space.store.get(this.#windowKey(nowMs))
    return entry && Number(entry.text())
  }

  /** The time is read first, so that the hits of a window that ends meanwhile do not get the time of the next. */
  async #readCount(): Promise<Count | undefined> {
    const { store, time } = this.#space
    const atMs = time.clock.wallMs()
    const remainingMs = this.isShort ? this.#windowMs - (atMs % this.#windowMs) : await store.timeToLive(this.key)
    if (remainingMs === undefined) return undefined
    const hits = await this.#readHits(atMs)
    return hits === undefined ? undefined : { hits, remainingMs }
  }

  async #readPenalty(): Promise<Count | undefined> {
    const { store, time } = this.#space
    const record = unexpired<number>(await store.get(this.key), 'number', time.clock)
    return record && { hits: record.value, remainingMs: (record.expiresAtMs ?? Infinity) - time.clock.wallMs() }
  }

  async #put({ hits, remainingMs }: Count): Promise<void> {
    const { store, time } = this.#space
    const value = this.isShort ? { name: '', expiresAtMs: time.clock.wallMs() + remainingMs, value: hits } : hits
    await store.put(this.key, JSON.stringify(value), lasting(remainingMs))
  }

  /** Keeps the hits that other processes have added meanwhile. */
  async #prolong(count: Count): Promise<void> {
    if (this.isShort) return this.#put(count)
    try {
      await this.#space.store.put(this.key, '', { ...lasting(count.remainingMs), ignoreValue: true })
    } catch (error) {
      if (!isNitroError(error, 'NotFound')) throw error
      await this.#put(count)
    }
  }

  #windowKey(nowMs: number = this.#space.time.clock.wallMs()): string {
    return this.key + (this.isShort ? `/${Math.floor(nowMs / this.#windowMs)}` : '')
  }
}

function adds({ change }: Step): boolean {
  return typeof change === 'number'
}

/** What each step adds to a counter that has these hits; undefined while there is no counter. */
function changesOf(steps: readonly Step[], hits: number | undefined): (number | undefined)[] {
  return steps.map(({ change }) => {
    if (typeof change !== 'number' && hits === undefined) return undefined
    const by = typeof change === 'number' ? change : change === 'take back' && Number(hits) > 0 ? -1 : 0
    hits = (hits ?? 0) + by
    return by
  })
}

function lasting(ms: number): { readonly ttlMs: number | undefined } {
  return { ttlMs: ms === Infinity ? undefined : leaseMs(ms) }
}
