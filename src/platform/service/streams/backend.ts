/**
 * Cluster access shared by an app's stream producers and consumers: stream names, settings, and the retrying of
 * requests.
 */
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import type { Clock, Logger, Metrics, Scheduler } from '../../../../base/index.ts'
import type { EventStreams, Store, StreamSettings, Sync } from '../../../api/index.ts'
import { pause } from '../../../waiting/index.ts'

/** The cluster of an app. */
export interface StreamBackend {
  readonly namespace: string
  readonly state: { readonly streams: EventStreams; readonly store: Store; readonly sync: Sync }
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
  const { streams } = backend.state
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

/** Whether an error says that the cluster can't answer at the moment. */
export function isOutage(error: unknown): boolean {
  return isNitroError(error) && (error.retryable || error.code === 'SessionEvicted' || error.code === 'UnknownProgram')
}

const retryMs = 250
const warnEveryMs = 60_000

/** Logs and retries the failed requests of a consumer, which runs in the background and has no caller to throw to. */
export class Retrier {
  private readonly ports: Pick<StreamPorts, 'clock' | 'scheduler' | 'logger'>
  private warnedMs = -Infinity

  constructor(ports: Pick<StreamPorts, 'clock' | 'scheduler' | 'logger'>) {
    this.ports = ports
  }

  /** Repeats `request` until it succeeds. Throws when the signal aborts, the cluster was closed, or stream, group or grant are gone. */
  async run<T>(signal: AbortSignal, request: () => Promise<T>): Promise<T> {
    for (;;) {
      signal.throwIfAborted()
      try {
        return await request()
      } catch (error) {
        signal.throwIfAborted()
        if (!isNitroError(error) || ['Closed', 'NotFound', 'NotHeld'].includes(error.code)) throw error
        await this.failed(error, signal)
      }
    }
  }

  /** Logs an error and waits until the next attempt is due. */
  failed(error: unknown, signal: AbortSignal): Promise<void> {
    this.warn(error)
    return pause(this.ports.scheduler, isOutage(error) ? retryMs : 4 * retryMs, signal)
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
