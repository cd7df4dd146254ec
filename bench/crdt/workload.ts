/**
 * The workload interface of the CRDT benchmark, and its timing functions. A workload runs on one library, verifies the
 * result and returns figures.
 */
import { systemClock } from '../../base/index.ts'
import type { Library, Replica } from './library.ts'
import type { Trace } from '../traces/trace.ts'

/** Lower is better in all units. */
export type Unit = 'ms' | 'bytes'

/** One measurement. */
export interface Figure {
  /** `group/what`; the same for every library. */
  readonly name: string
  readonly value: number
  readonly unit: Unit
  /** Extrapolated from a part of the work. */
  readonly scaled?: boolean
}

/** The inputs available to a workload. */
export interface Inputs {
  /** Returns a trace by its file name, or undefined if the test data is missing. */
  readonly trace: (name: string) => Trace | undefined
  /** A directory that all benchmark processes of this library share. */
  readonly scratch: string
  readonly seed: number
}

/** A piece of work, run in a process of its own. */
export interface Workload {
  readonly name: string
  /**
   * The number of runs in one process, of which the median is reported. It is 1 if a second run would measure something
   * different.
   */
  readonly runs: number
  /** Undefined where an input is missing. */
  readonly run: (library: Library, inputs: Inputs) => readonly Figure[] | undefined
}

/** Milliseconds of `work`, after a full garbage collection. */
export function timedMs(work: () => void): number {
  collectGarbage()
  const start = nowMs()
  work()
  return nowMs() - start
}

/** The clock in use: wall time, or CPU time, which is the only meaningful one on a busy machine. */
let nowMs = (): number => systemClock.monotonicMs()

/** Switches to the CPU time of the whole process, including V8's background threads. */
export function measureProcessorTime(): void {
  nowMs = () => {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1000
  }
}

/** Times several runs. Returns the first, which includes JIT compilation, and the median. */
export function timedRuns(work: () => void, runs = 5): { readonly firstMs: number; readonly medianMs: number } {
  const all = Array.from({ length: runs }, () => timedMs(work))
  return { firstMs: all[0] ?? 0, medianMs: all.toSorted((a, b) => a - b)[runs >> 1] ?? 0 }
}

/** Collects garbage; benchmarks run with `--expose-gc`. */
export function collectGarbage(): void {
  const { gc } = globalThis as { readonly gc?: () => void }
  if (gc === undefined) throw new Error('run with --expose-gc')
  gc()
}

/** Throws if a library did not do the work. */
export function check(holds: boolean, what: string): void {
  if (!holds) throw new Error(`wrong result: ${what}`)
}

/** Runs `work` with the replica, and frees it. */
export function withReplica<T>(replica: Replica, work: (replica: Replica) => T): T {
  try {
    return work(replica)
  } finally {
    replica.free()
  }
}

/**
 * Runs `count` transactions and returns their time and the total size of their updates. If the library has
 * `transactionsMax`, fewer may run; both figures are then extrapolated and `scaled` is set.
 */
export function manyTransactions(
  library: Library,
  replica: Replica,
  count: number,
  edit: (at: number) => void,
): { readonly ms: number; readonly bytes: number; readonly scaled: boolean } {
  const done = Math.min(count, library.transactionsMax ?? count)
  let bytes = 0
  const ms = timedMs(() => {
    for (let at = 0; at < done; at++) bytes += replica.update(() => edit(at)).length
    // A library may defer work until the first read.
    replica.text()
  })
  return { ms: (ms * count) / done, bytes: (bytes * count) / done, scaled: done < count }
}
