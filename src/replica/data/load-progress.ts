/** Logs the progress of loading a large state, so that an operator can tell a long start from one that hangs. */
import type { KvRecord } from '../../../base/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

const intervalMs = 5000

export class LoadProgress {
  private readonly ports: Pick<ReplicaPorts, 'clock' | 'logger'>
  private readonly startMs: number
  private loggedMs: number
  private bytes = 0

  constructor(ports: Pick<ReplicaPorts, 'clock' | 'logger'>) {
    this.ports = ports
    this.startMs = ports.clock.monotonicMs()
    this.loggedMs = this.startMs
  }

  loaded(page: readonly KvRecord[]): void {
    for (const [key, value] of page) this.bytes += key.length + value.length
    if (this.ports.clock.monotonicMs() - this.loggedMs >= intervalMs) this.log('loading the state')
  }

  /** Logs nothing while the start is short. */
  log(message: string): void {
    const nowMs = this.ports.clock.monotonicMs()
    if (nowMs - this.startMs < intervalMs) return
    this.loggedMs = nowMs
    this.ports.logger.info({ bytes: this.bytes, elapsedMs: Math.round(nowMs - this.startMs) }, message)
  }
}
