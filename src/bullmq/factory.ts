/** `bullmqBackend`, which makes the backends of BullMQ's queues, workers, listeners and flow producers. */
import type { BackendFactory } from 'bullmq'
import { OptionRules, checkTimeout } from '../../base/index.ts'
import { type BullmqCluster, Connection } from './connection.ts'
import { checkBullmqVersion, installedBullmqVersion } from './version.ts'
import { Backend } from './worker-backend.ts'

/** Options of {@link bullmqBackend}. */
export interface BullmqBackendOptions {
  /**
   * After this many milliseconds, a call of a `Queue`, `FlowProducer` or `QueueEventsProducer` fails with `Timeout` or
   * `Unavailable`. After `Timeout` the call may still take effect, so give a job a `jobId` if you add it again. Where a call
   * goes in pieces, each piece has this time. Calls of a `Worker` and of the jobs that it runs wait for the cluster however long
   * that takes, because BullMQ would fail a job whose result cannot be stored. Default 10,000.
   */
  readonly timeoutMs?: number | undefined
}

const optionRules = /* @__PURE__ */ new OptionRules<BullmqBackendOptions>({ timeoutMs: 'number' })

/**
 * Makes BullMQ 6 keep its queues in the cluster: `setDefaultBackendFactory(bullmqBackend(node))`. It takes a node, a client, or
 * a promise of either. Queues that were constructed earlier stay on Redis. BullMQ still demands a `connection` option for
 * workers, which is ignored. Close queues and workers before the node or client. `Relay` and raw Redis clients are not supported.
 *
 * A client needs permission to read and write the program `nitro bullmq`, and to read the keys under `nitro/bullmq/`. That gives
 * it access to all queues.
 *
 * The JSON of a job's data, result, progress or log row may have 1,000,000 bytes. More is refused with `ValueTooLarge`, and a
 * result that is too large fails its job without further attempts. The reason and the stack traces of a failure are shortened
 * to fit. A call has 1.5 MiB, in which quotes and backslashes count twice, so JSON that mostly consists of them gets
 * `RequestTooLarge` earlier. A queue's name with its prefix, and an id, may have 998 bytes; the id of a scheduler 948.
 *
 * A flow is added whole or not at all. It may have about 3,000 small jobs, and 1.5 MiB with all options; beyond that it is
 * refused with `LimitExceeded` or `RequestTooLarge`. `addBulk` and all removals go in pieces, and work at any size, so one that
 * fails may have done a part of its work. A full cluster refuses new jobs with `NoSpace`, while workers go on.
 * Results also take room in a queue's last 10,000 events, which `trimEvents` frees.
 *
 * Throws `UnsupportedVersion` if another major version of BullMQ is installed, and `InvalidArgument`.
 */
export function bullmqBackend(
  cluster: BullmqCluster | PromiseLike<BullmqCluster>,
  options?: BullmqBackendOptions,
): BackendFactory {
  optionRules.check(options, 'bullmqBackend')
  checkBullmqVersion(installedBullmqVersion())
  const connection = new Connection(cluster, checkTimeout(options?.timeoutMs ?? 10_000))
  return (name, queueOptions, { blocking = false, withBlockingConnection = false } = {}) =>
    new Backend(connection, name, queueOptions, withBlockingConnection ? 'worker' : blocking ? 'listener' : 'producer')
}
