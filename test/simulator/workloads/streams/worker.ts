/** The streams of the simulator's stream workload, and the context that its operations share. */
import type { App, Stream } from '../../../../src/platform/service/index.ts'
import type { Due, StreamFact } from '../../checkers/streams/facts.ts'
import type { Knobs } from '../../knobs.ts'
import type { Life } from '../../../../src/testing/runtime/process.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import type { CoverageRow } from '../../coverage-table/rows.ts'

/** `orders` keeps what its groups need; `ticks` keeps few, so that retention overtakes its readers. `jobs` has delays. */
export const streamNames = ['orders', 'ticks', 'jobs'] as const

export type StreamName = (typeof streamNames)[number]

/** The parts that the apps of a run share. */
export interface StreamWorld {
  readonly random: SeededRandom
  readonly knobs: Knobs
  /** Whether the faults have ended. Requests then get no short timeouts. */
  readonly isCalm: boolean
  /** Whether the flag is on that single dead letters need. */
  readonly protectsGroups: boolean
  /** The last appends with ids, which any app may make again. */
  readonly recentAppends: AppendRequest[]
  tell(fact: StreamFact): void
  hit(row: CoverageRow): void
  /** A number that is higher than all before. */
  fresh(): number
}

/** The parameters of an append. */
export interface AppendRequest {
  readonly stream: StreamName
  readonly count: number
  readonly key: string | undefined
  readonly id: string | undefined
  readonly due?: Due | undefined
}

/** An app in one life of its process. */
export interface Worker {
  /** Names this life. */
  readonly source: string
  readonly app: App
  readonly life: Life
  readonly world: StreamWorld
  readonly streams: Readonly<Record<StreamName, Stream<string>>>
  /** Kills the process, as a handler may. It is started again. */
  die(): void
}

export interface StreamOperation {
  /** How often the operation is chosen, relative to the others. */
  readonly weight: number
  /** Runs the operation once. Rejects with the product's errors. */
  run(worker: Worker): Promise<unknown>
}

export function streamsOf(app: App, { partitions, retention }: Knobs): Worker['streams'] {
  return {
    orders: app.stream<string>('orders', { partitions }),
    ticks: app.stream<string>('ticks', { partitions: 2, ...retention }),
    jobs: app.stream<string>('jobs', { partitions }),
  }
}

/** Picks a timeout. Some are so short that they can expire at any stage of the request. */
export function pickTimeout({ isCalm, random }: StreamWorld): { readonly timeoutMs: number } {
  return { timeoutMs: !isCalm && random.chance(0.15) ? random.between(1, 100) : 4_000 }
}

/** Waits for a random time of up to `maxMs`. */
export function takeTime({ world, life }: Worker, maxMs: number): Promise<void> {
  return new Promise((resolve) => void life.scheduler.after(world.random.between(0, maxMs), resolve))
}
