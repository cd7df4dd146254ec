/**
 * The dependencies that a node or client provides to its coordination primitives: engine, sessions, clock, scheduler
 * and randomness.
 */
import type { AsyncContext, Clock, Logger, Random, Scheduler } from '../../base/index.ts'
import type { Engine, OnceOptions, OpenSession } from '../api/index.ts'
import type { Schedule } from './schedule.ts'

/** Provided by the node or client that the `sync` interface belongs to. */
export interface SyncPorts {
  readonly engine: Engine
  readonly session: OpenSession
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  /** For a `Reporter`, which takes the errors and warnings that no caller receives. */
  readonly logger: Logger | undefined
  readonly context: AsyncContext
  /** The times of a cron expression: `cronOf` of `cron.ts`, or `cronLater` in web pages. */
  readonly cronOf: (options: OnceOptions) => Schedule | Promise<Schedule>
  /** For a duration by the cluster's clock, how long it surely lasts by the local clock. */
  readonly holderMs: (ms: number) => number
  /**
   * Given if the engine verifies its reads, and its watches are one member's word. Waits then go through `confirmed-wait.ts`,
   * which calls this to move the watches to another member.
   */
  readonly doubtWatches?: (() => void) | undefined
}
