/**
 * Ends the process when the promises or callbacks that a method has left behind block it for too long, or fill its memory.
 * They cannot be interrupted as a method can: V8 would drop the continuations of the node and the application with them.
 */
import { getHeapStatistics } from 'node:v8'
import type { Interruption } from '../../../replica/index.ts'
import type { AsyncOrigins, Origin } from '../guards/async-origin.ts'
import { usableInspector } from '../interrupter/process-interrupter.ts'
import { memoryLimits } from '../interrupter/watchdog.ts'
import { StallSampler, sampleMs } from './stall-sampler.ts'

/** The work that one call has left behind. */
export interface Leftover {
  /** Program and method. Their calls share the limit, because endless chains of promises take turns. */
  readonly name: string
  readonly limitMs: number
  /** Runs on top of the endless code, directly before the process ends. */
  exceeded(limit: Interruption['limit']): void
}

interface Usage {
  ranMs: number
  leastHeapBytes: number
  leastRssBytes: number
}

export class LeftoverWatch {
  private readonly origins: AsyncOrigins
  private readonly inspector = usableInspector()
  private readonly leftovers = new WeakMap<Origin, Leftover>()
  /** By name, since the event loop last turned. */
  private readonly usages = new Map<string, Usage>()
  private hasStarted = false
  private sampler: StallSampler | undefined

  constructor(origins: AsyncOrigins) {
    this.origins = origins
  }

  /** The first use starts a thread. `failed` is called if that thread does not work. */
  add(origin: Origin, leftover: Leftover, failed: (error: unknown) => void): void {
    this.leftovers.set(origin, leftover)
    if (this.hasStarted || this.inspector === undefined) return
    this.hasStarted = true
    try {
      this.start(failed)
    } catch (error) {
      failed(error)
    }
  }

  setInCall(isInCall: boolean): void {
    this.sampler?.setPaused(isInCall)
  }

  private start(failed: (error: unknown) => void): void {
    const limits = memoryLimits()
    this.sampler = new StallSampler(
      () => this.sample(limits),
      () => this.usages.clear(),
      failed,
    )
  }

  private sample({ heapLimitBytes, growthBytes }: ReturnType<typeof memoryLimits>): void {
    const origin = this.origins.current()
    const leftover = origin && this.leftovers.get(origin)
    // Code that stands at a breakpoint looks like code that loops.
    if (leftover === undefined || this.inspector?.url() !== undefined) return
    const usage = this.usages.get(leftover.name) ?? { ranMs: 0, leastHeapBytes: Infinity, leastRssBytes: Infinity }
    this.usages.set(leftover.name, usage)
    usage.ranMs += sampleMs
    if (usage.ranMs > leftover.limitMs) return this.end(leftover, 'time')
    const heapBytes = getHeapStatistics().used_heap_size
    const rssBytes = process.memoryUsage.rss()
    usage.leastHeapBytes = Math.min(usage.leastHeapBytes, heapBytes)
    usage.leastRssBytes = Math.min(usage.leastRssBytes, rssBytes)
    const allowedBytes = Math.max((heapLimitBytes - usage.leastHeapBytes) / 2, heapLimitBytes / 8)
    if (heapBytes - usage.leastHeapBytes > allowedBytes || rssBytes - usage.leastRssBytes > growthBytes)
      this.end(leftover, 'memory')
  }

  private end(leftover: Leftover, limit: Interruption['limit']): void {
    try {
      leftover.exceeded(limit)
    } finally {
      this.sampler?.exit(1)
    }
  }
}
