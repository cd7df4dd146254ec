/**
 * Supervises a sidecar process (runner or gateway): forwards its log, and restarts it whenever it exits, with a backoff
 * that doubles from 0.5 s to 30 s.
 */
import { Backoff, messageOf, type Clock, type Logger, type Scheduler } from '../../../base/index.ts'
import { Wakeup } from '../../waiting/index.ts'
import { endText } from '../dev/cluster.ts'
import type { SpawnSidecar, SidecarProcess } from './process.ts'

/** A line of a child's log, without its time. */
export interface LogRecord {
  readonly level: 'debug' | 'info' | 'warn' | 'error'
  readonly msg: string
  readonly fields: Readonly<Record<string, unknown>>
}

export interface SupervisedChildOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** Receives the child's log lines, and messages about its starts and exits. */
  readonly logger: Logger
  readonly start: SpawnSidecar
  /** Returns the arguments for each start. If it throws, it is called again after the backoff. */
  readonly args: () => Promise<readonly string[]>
  /** The log message with which the child reports that it is ready. */
  readonly readyMessage: string
  readonly onRecord: (record: LogRecord) => void
}

const pauseMsMin = 500
const pauseMsMax = 30_000
/** The backoff is reset if the child ran for at least this long. */
const backoffResetMs = 60_000

export class SupervisedChild {
  private readonly options: SupervisedChildOptions
  private readonly running: Promise<void>
  private child: SidecarProcess | undefined
  private isReady = false
  private isStopped = false
  private readonly wakeup: Wakeup
  private readonly waiters: (() => void)[] = []

  constructor(options: SupervisedChildOptions) {
    this.options = options
    this.wakeup = new Wakeup(options.scheduler)
    this.running = this.run()
  }

  /** Resolves when the child is ready. Skips the rest of a current backoff. */
  ready(): Promise<void> {
    if (this.isReady) return Promise.resolve()
    this.wakeup.notify()
    return new Promise((resolve) => this.waiters.push(resolve))
  }

  /** Asks the current process to exit. The next one is started with fresh arguments. */
  restart(): void {
    this.child?.stop()
  }

  /** Resolves when the last process has ended. */
  stop(): Promise<void> {
    this.isStopped = true
    this.child?.stop()
    this.wakeup.notify()
    // No further process will start, so there is no need to wait for a pending `args()` call.
    return this.child === undefined ? Promise.resolve() : this.running
  }

  kill(): void {
    this.child?.kill()
  }

  private async run(): Promise<void> {
    const { clock, logger } = this.options
    const backoff = new Backoff(pauseMsMin, pauseMsMax)
    while (!this.isStopped) {
      const beganMs = clock.monotonicMs()
      const reason = await this.runOnce().catch(messageOf)
      if (this.isStopped) return
      if (clock.monotonicMs() - beganMs >= backoffResetMs) backoff.reset()
      const pauseMs = backoff.nextMs()
      logger.warn({ reason, pauseMs }, 'starts again')
      this.wakeup.reset()
      await this.wakeup.sleep(pauseMs)
    }
  }

  /** Runs one process, and resolves with a description of how it exited. */
  private async runOnce(): Promise<string> {
    const args = await this.options.args()
    if (this.isStopped) return ''
    this.child = this.options.start(args, (line) => this.handleRecord(recordOf(line)))
    this.options.logger.info({ pid: this.child.pid }, 'started')
    const end = await this.child.ended
    this.child = undefined
    this.isReady = false
    return `ended with ${endText(end)}`
  }

  private handleRecord(record: LogRecord): void {
    const { logger, onRecord, readyMessage } = this.options
    logger[record.level](record.fields, record.msg)
    onRecord(record)
    if (record.msg !== readyMessage) return
    this.isReady = true
    for (const resolve of this.waiters.splice(0)) resolve()
  }
}

/** Parses a log line. A line that is not a JSON record, such as the output of a crash, gets the level `error`. */
function recordOf(line: string): LogRecord {
  try {
    const { level, msg, time: _time, ...fields } = JSON.parse(line) as Record<string, unknown>
    const known = (['debug', 'info', 'warn', 'error'] as const).find((one) => one === level)
    if (known !== undefined && typeof msg === 'string') return { level: known, msg, fields }
  } catch {
    // Not JSON: the line is forwarded unchanged below.
  }
  return { level: 'error', msg: line, fields: {} }
}
