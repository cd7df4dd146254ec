/**
 * What an app's stream producers and consumers need of the place where streams are kept, and what they share in using
 * it: stream names, settings, and the retrying of requests.
 */
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import type { Clock, Logger, Metrics, Scheduler } from '../../../../base/index.ts'
import type {
  Barrier,
  Condition,
  EventStreams,
  Op,
  OwnedItem,
  Store,
  StreamEvent,
  StreamMove,
  StreamSettings,
  StreamWaitingKeys,
} from '../../../api/index.ts'
import { retryMsAfter } from '../../../messages/codec.ts'
import { retry } from '../../../waiting/index.ts'

/** The cluster of an app, or a stream adapter with the groups that are built on it. */
export interface StreamBackend {
  readonly namespace: string
  readonly streams: StreamRequests
  /** Joins a group, and calls `own` for each partition that is granted. A partition moves on once `own` has resolved. */
  join(terms: GroupTerms, own: (grant: PartitionGrant) => Promise<void>): { leave(): Promise<void> }
}

/** The requests that need no grant. */
export interface StreamRequests extends Pick<
  EventStreams,
  'read' | 'status' | 'begin' | 'rewind' | 'retainBacklog' | 'protect'
> {
  set(...given: Parameters<EventStreams['set']>): Promise<unknown>
}

export interface GroupTerms {
  /** The stream's name without its namespace, and with it. */
  readonly name: string
  readonly stream: string
  readonly number: number
  readonly partitions: number
  readonly group: string
  readonly ttlMs: number
  readonly onError: (error: unknown) => void
}

/** One consumer's right to handle a partition. Its writes fail with `NotHeld` once it has ended. */
export interface PartitionGrant extends Pick<OwnedItem, 'token' | 'signal' | 'throwIfLost'> {
  readonly partition: number
  /** Raised while the partition has an owner, so that it stays raised after a crash. */
  readonly barrier: Pick<Barrier, 'raise' | 'lift'>
  /** Undefined if offsets are not stored beside the keys. */
  readonly transactions: OffsetTransactions | undefined
  waitingKeys(signal: AbortSignal): Promise<StreamWaitingKeys>
  /** Is told the last event of each page. The page may be handled once this has resolved. */
  noteRead?(event: StreamEvent): Promise<void>
  /** May also move the consumer's other partitions. */
  move(moves: readonly StreamMove[], signal: AbortSignal): Promise<unknown>
  bury(event: StreamEvent, why: Parameters<EventStreams['bury']>[3], signal: AbortSignal): Promise<unknown>
}

/** The means to commit a handler's writes together with an offset. */
export interface OffsetTransactions {
  readonly store: Store
  readonly guard: Condition
  /** Returns the operation that moves the group's offset. */
  readonly moved: (move: StreamMove) => Op
}

export interface StreamPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly logger: Logger
  readonly metrics: Metrics | undefined
  /** Throws if the cluster is out of reach, and `Closed` after the end of the app. */
  readonly backend: () => Promise<StreamBackend>
}

/** The name that the cluster knows a stream by. */
export function fullName({ namespace }: Pick<StreamBackend, 'namespace'>, name: string): string {
  return `${namespace}/${name}`
}

/** Throws `InvalidArgument` if an existing stream has a different number of partitions than requested. */
export function checkPartitions(name: string, wanted: Partial<StreamSettings>, partitions: number): void {
  if (partitions === 0 || (wanted.partitions ?? partitions) === partitions) return
  const message = `the stream ${name} has ${partitions} partitions, not ${wanted.partitions}; their number never changes`
  throw new NitroError('InvalidArgument', message, { details: { partitions } })
}

/** Applies the settings, creating the stream if it does not exist. */
export async function setStream(backend: StreamBackend, name: string, wanted: Partial<StreamSettings>): Promise<void> {
  const { streams } = backend
  try {
    await streams.set(fullName(backend, name), wanted)
  } catch (error) {
    if (!isNitroError(error, 'InvalidArgument')) throw error
    // The cluster returns only an error code. Look up the stream for a better message, if the user may read it.
    const found = await streams.status(fullName(backend, name)).catch(() => undefined)
    checkPartitions(name, wanted, found?.partitions ?? 0)
    throw error
  }
}

const warnEveryMs = 60_000

/** Logs and retries the failed requests of a consumer, which runs in the background and has no caller to throw to. */
export class ConsumerRetries {
  private readonly ports: Pick<StreamPorts, 'clock' | 'scheduler' | 'logger'>
  private warnedMs = -Infinity

  constructor(ports: Pick<StreamPorts, 'clock' | 'scheduler' | 'logger'>) {
    this.ports = ports
  }

  /** Repeats `request` until it succeeds. Throws when the signal aborts, the cluster was closed, or stream, group or grant are gone. */
  run<T>(signal: AbortSignal, request: () => Promise<T>): Promise<T> {
    if (signal.aborted) return Promise.reject(signal.reason)
    const delayAfter = (error: unknown): number => {
      signal.throwIfAborted()
      if (!isNitroError(error) || ['Closed', 'NotFound', 'NotHeld'].includes(error.code)) throw error
      this.warn(error)
      return retryMsAfter(error)
    }
    return retry(this.ports.scheduler, request, delayAfter, { signal })
  }

  /** Logs an error, at most once a minute. */
  warn(error: unknown): void {
    const nowMs = this.ports.clock.monotonicMs()
    if (nowMs - this.warnedMs < warnEveryMs) return
    this.warnedMs = nowMs
    const code = isNitroError(error) ? error.code : undefined
    this.ports.logger.warn({ code, reason: messageOf(error) }, 'a consumer is held up, and tries again')
  }
}
