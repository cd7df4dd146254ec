/**
 * Ends etcd streams that require a leader once the node has had none for a while, so that their clients move to another
 * node.
 */
import type { Scheduler, Timer } from '../../../../../base/index.ts'
import type { RpcError } from '../../../../../net/grpc/index.ts'
import { refuse } from './errors.ts'

const checkIntervalMs = 500
/** How many checks in a row must find no leader before streams end. Elections take less time than that. */
const failedChecksMax = 3

export interface Endable {
  readonly signal: AbortSignal
  fail(error: RpcError): void
}

export class LeaderWatch {
  private readonly scheduler: Scheduler
  private readonly hasLeader: () => boolean
  private readonly streams = new Set<Endable>()
  private timer: Timer | undefined
  private failedChecks = 0

  constructor({ scheduler, hasLeader }: { readonly scheduler: Scheduler; readonly hasLeader: () => boolean }) {
    this.scheduler = scheduler
    this.hasLeader = hasLeader
  }

  /** Tracks a stream until it ends. */
  add(stream: Endable): void {
    this.streams.add(stream)
    stream.signal.addEventListener('abort', () => this.streams.delete(stream), { once: true })
    this.timer ??= this.scheduler.after(checkIntervalMs, this.check)
  }

  private readonly check = (): void => {
    this.timer = undefined
    this.failedChecks = this.hasLeader() ? 0 : this.failedChecks + 1
    if (this.failedChecks >= failedChecksMax) for (const stream of this.streams) stream.fail(refuse('noLeader'))
    if (this.streams.size > 0) this.timer = this.scheduler.after(checkIntervalMs, this.check)
    else this.failedChecks = 0
  }

  close(): void {
    this.timer?.cancel()
    this.streams.clear()
  }
}
