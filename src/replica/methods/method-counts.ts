/** Counts the calls, failures and time of each method and query, for the node's status and its metrics. */
import type { Metrics } from '../../../base/index.ts'
import type { MethodStatus } from '../../api/index.ts'

/** Metrics keep a label until the process ends, and deployed programs can bring any number of names. */
const methodsMax = 512
const others = '(others)'

type Counts = { -readonly [Field in keyof MethodStatus]: MethodStatus[Field] }

export class MethodCounts {
  private readonly byProgram = new Map<string, Map<string, Counts>>()
  private size = 0
  /** The counts that have changed since the last report, with their values at that time. */
  private readonly unreported = new Map<Counts, MethodStatus>()

  add(program: string, method: string, timeMs: number, hasFailed: boolean): void {
    const counts = this.countsOf(program, method)
    if (!this.unreported.has(counts)) this.unreported.set(counts, { ...counts })
    counts.calls++
    if (hasFailed) counts.failures++
    counts.timeMs += timeMs
    counts.longestMs = Math.max(counts.longestMs, timeMs)
  }

  /** The methods that have run, the one with the most time first. */
  list(): readonly MethodStatus[] {
    const all = [...this.byProgram.values()].flatMap((methods) => [...methods.values()])
    return all
      .sort((a, b) => b.timeMs - a.timeMs)
      .map((counts) => ({ ...counts, timeMs: rounded(counts.timeMs), longestMs: rounded(counts.longestMs) }))
  }

  /** Hands what is new to the metrics, whose labels are too slow for each call. */
  report(metrics: Metrics): void {
    for (const [{ program, method, calls, failures, timeMs }, before] of this.unreported) {
      metrics.add('nitrostate_program_method_calls_total', calls - before.calls, { program, method })
      metrics.add('nitrostate_program_method_failures_total', failures - before.failures, { program, method })
      metrics.add('nitrostate_program_method_time_seconds_total', (timeMs - before.timeMs) / 1000, { program, method })
    }
    this.unreported.clear()
  }

  private countsOf(program: string, method: string): Counts {
    const methods = this.byProgram.get(program) ?? new Map<string, Counts>()
    let counts = methods.get(method)
    if (counts !== undefined) return counts
    if (this.size >= methodsMax && (program !== others || method !== others)) return this.countsOf(others, others)
    counts = { program, method, calls: 0, failures: 0, timeMs: 0, longestMs: 0 }
    this.byProgram.set(program, methods.set(method, counts))
    this.size++
    return counts
  }
}

function rounded(ms: number): number {
  return Math.round(ms * 1000) / 1000
}
