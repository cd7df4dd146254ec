/**
 * Maintains the logs of all service instances on a host: polls their output, retries after disk errors, and deletes the
 * old logs of stopped instances.
 */
import { existsSync, rmSync, rmdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { messageOf } from '../../../../base/index.ts'
import type { Logger, Scheduler, Timer } from '../../../../base/index.ts'
import type { InstanceLog } from '../host/ports.ts'
import type { ServiceId } from '../state/model.ts'
import { namesIn, stemOf } from './layout.ts'
import type { LocalInstanceId } from './layout.ts'
import { LogCopy, lastLineLengthMax } from './log-copy.ts'
import type { CopyOptions } from './log-copy.ts'

/** The interval between polls for new output. */
const pollMs = 100
/** At most this many blocks of pending output are copied before a message of the runner is appended. */
const catchUpStepsMax = 32
/** Retention: how many stopped instances per service keep their logs, and for how long. */
const endedKept = 10
const endedKeptMs = 7 * 24 * 3_600_000
const pruneMs = 3_600_000

export interface LogsOptions extends CopyOptions {
  readonly scheduler: Scheduler
  readonly logger: Logger
}

interface OpenLog {
  readonly place: LocalInstanceId
  /** Undefined after a failure. */
  copy: LogCopy | undefined
  isFailing: boolean
  /** No process writes any more, and the rest is being copied. */
  isEnded: boolean
}

export class Logs {
  private readonly options: LogsOptions
  private readonly opened = new Map<string, OpenLog>()
  private pollTimer: Timer | undefined
  private pruning: Timer

  constructor(options: LogsOptions) {
    this.options = options
    // By then, the adopted instances have opened their logs and stray processes are gone.
    this.pruning = options.scheduler.after(10 * pollMs, () => this.pruneAll())
  }

  open(place: LocalInstanceId): InstanceLog {
    const key = stemOf(place)
    const open = this.opened.get(key) ?? { place, copy: undefined, isFailing: false, isEnded: false }
    open.isEnded = false
    this.opened.set(key, open)
    this.pollTimer ??= this.options.scheduler.after(pollMs, () => this.poll())
    /** The runner's last message, if it could not be written. It may describe that very disk error. */
    let unwritten: string | undefined
    return {
      say: (line) => {
        this.use(open, (copy) => caughtUp(copy).say(line))
        unwritten = open.copy === undefined ? line.slice(0, lastLineLengthMax) : undefined
      },
      flush: () => this.use(open, (copy) => copy.endLines()),
      begin: () => this.begin(open),
      lastLines: () =>
        unwritten === undefined ? (this.use(open, (copy) => caughtUp(copy).lastLines()) ?? []) : [unwritten],
      close: (isForGood) => {
        open.isEnded = isForGood
      },
    }
  }

  /**
   * Reopens the files if they have been deleted, because the next process will write to new files of the same names.
   */
  private begin(open: OpenLog): void {
    const { layout } = this.options
    const paths = [layout.raw(open.place, 'out'), layout.raw(open.place, 'err'), layout.log(open.place, 0)]
    if (open.copy !== undefined && !paths.every((path) => existsSync(path))) {
      open.copy.close(false)
      open.copy = undefined
    }
    this.use(open, (copy) => caughtUp(copy).begin())
  }

  private use<T>(open: OpenLog, use: (copy: LogCopy) => T): T | undefined {
    try {
      open.copy ??= new LogCopy(open.place, this.options)
      return use(open.copy)
    } catch (error) {
      const facts = { instance: stemOf(open.place), reason: messageOf(error) }
      if (!open.isFailing) this.options.logger.error(facts, 'cannot write a log; the output waits in its file')
      open.isFailing = true
      open.copy?.close(false)
      open.copy = undefined
      return undefined
    }
  }

  private poll(): void {
    let isBusy = false
    for (const [key, open] of this.opened) {
      const hadMore = this.use(open, (copy) => copy.step())
      if (hadMore === true) open.isFailing = false
      isBusy ||= hadMore === true
      if (hadMore !== false || !open.isEnded || open.copy?.isPunching === true) continue
      this.opened.delete(key)
      this.use(open, (copy) => {
        open.copy = undefined
        copy.close(true)
      })
      this.tryTo(() => this.prune(open.place))
    }
    this.pollTimer =
      this.opened.size === 0 ? undefined : this.options.scheduler.after(isBusy ? 0 : pollMs, () => this.poll())
  }

  private pruneAll(): void {
    const { layout, scheduler } = this.options
    this.pruning = scheduler.after(pruneMs, () => this.pruneAll())
    this.tryTo(() => {
      for (const place of layout.having('out').filter((one) => !this.opened.has(stemOf(one)))) {
        const log = this.open(place)
        log.flush()
        log.close(true)
      }
      for (const namespace of namesIn(layout.logs)) {
        for (const name of namesIn(join(layout.logs, namespace))) this.prune({ namespace, name })
      }
    })
  }

  private prune({ namespace, name }: ServiceId): void {
    const { layout, limits, clock } = this.options
    const ages = Array.from({ length: limits.filesMax }, (_, age) => age)
    const ended = layout
      .logged({ namespace, name })
      .map((instance) => ({ namespace, name, instance }))
      .filter((place) => !this.opened.has(stemOf(place)))
      .map((place) => ages.map((age) => layout.log(place, age)))
      .map((files) => ({
        files,
        at: Math.max(...files.map((file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0)),
      }))
      .sort((one, other) => other.at - one.at)
    for (const [rank, { files, at }] of ended.entries()) {
      if (rank >= endedKept || clock.wallMs() - at > endedKeptMs)
        for (const file of files) rmSync(file, { force: true })
    }
    const folder = layout.logsOf({ namespace, name })
    if (ended.length > 0 && namesIn(folder).length === 0) rmdirSync(folder)
  }

  private tryTo(prune: () => void): void {
    try {
      prune()
    } catch (error) {
      this.options.logger.warn({ reason: messageOf(error) }, 'cannot delete old logs')
    }
  }

  /** Output that has not been copied yet is left for the next runner. */
  close(): void {
    this.pruning.cancel()
    this.pollTimer?.cancel()
    for (const open of this.opened.values()) open.copy?.close(false)
    this.opened.clear()
  }
}

function caughtUp(copy: LogCopy): LogCopy {
  for (let steps = 0; steps < catchUpStepsMax; steps++) if (!copy.step()) break
  return copy
}
