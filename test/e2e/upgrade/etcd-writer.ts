/**
 * Tracks the acknowledged writes of one etcd client during a rolling upgrade, and checks its reads, watch events and
 * errors.
 */
import { messageOf } from '../../../base/index.ts'
import type { ViolationKind, ReportViolation } from './messages.ts'

/** The member that the etcd clients use, and where they report violations. */
export interface EtcdOptions {
  readonly name: string
  readonly address: string
  /** A folder in which the holder of a lock creates a file. */
  readonly holders: string
  readonly wrong: ReportViolation
  /** Whether the member was away at some time between two moments. */
  readonly wasAway: (fromMs: number, toMs: number) => boolean
}

/** One writer of rising numbers under one key. */
export class EtcdWriter {
  /** Acknowledged numbers. */
  readonly written: number[] = []
  refused = 0
  private next = 1
  private readonly what: string
  private readonly options: EtcdOptions

  constructor(what: string, options: EtcdOptions) {
    this.what = what
    this.options = options
  }

  /** Writes the next number, and reads one that is not older. */
  async write(put: (number: number) => Promise<unknown>, get: () => Promise<number>): Promise<void> {
    const number = this.next++
    await this.attempt(`put ${number}`, async () => {
      await put(number)
      this.written.push(number)
    })
    const last = this.written.at(-1) ?? 0
    await this.attempt('get', async () => this.compare(await get(), last))
  }

  /** Checks a value read after `last` was acknowledged. It must be `last`, or a later write whose response was lost. */
  compare(found: number, last = this.written.at(-1) ?? 0): void {
    if (found < last || found >= this.next) this.wrong('writes', `found ${found} after ${last} was acknowledged`)
  }

  /** Runs a request, which may fail only with `Unavailable`, and only while its member is down. */
  async attempt(what: string, run: () => Promise<void>): Promise<void> {
    const startedMs = performance.now()
    try {
      await run()
    } catch (error) {
      const message = messageOf(error)
      const endedMs = performance.now()
      if (/unavailable|circuit breaker is open/i.test(message) && this.options.wasAway(startedMs, endedMs))
        this.refused++
      else this.wrong('requests', `${what} failed after ${(endedMs - startedMs).toFixed(0)} ms: ${message}`)
    }
  }

  /** Compares what a watch saw with what was acknowledged. */
  watched(seen: readonly number[]): void {
    const falls = seen.find((number, at) => number < (seen[at - 1] ?? 0))
    if (falls !== undefined) this.wrong('watches', `the watch saw ${falls} after a later one`)
    const all = new Set(seen)
    const missing = this.written.filter((number) => !all.has(number))
    if (missing.length > 0) this.wrong('watches', `the watch missed ${missing.slice(0, 10).join(', ')}`)
  }

  wrong(about: ViolationKind, what: string): void {
    this.options.wrong(about, `${this.what} at ${this.options.name}: ${what}`)
  }
}
