/**
 * Checks "delayed events come when due": by the wall times of the log, no event enters its stream before its delay or
 * time. One process's events with the same key and delay keep their order, and no acknowledged one disappears.
 */
import { latin1 } from '../../../../base/index.ts'
import type { Entry } from '../../../../consensus/index.ts'
import type { Checker, FinishedRun, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { AppendBegan, Due } from './facts.ts'
import type { LoggedEvent, LoggedStream, StreamListener, StreamLog } from './log.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** Equal delays keep their order unless the wall time steps back by more than this. */
const clockStepMsMax = 60_000

interface Pending extends AppendBegan {
  readonly due: Due
  /** The earliest wall time of the entries that hold its command. */
  sentMs: number
  isAcknowledged: boolean
}

export class DelaysKept implements Checker, StreamListener {
  readonly property = 'delayed events come when due'
  /** By label. */
  private readonly pending = new Map<number, Pending>()
  /** The last label of each source, stream, key and delay. */
  private readonly last = new Map<string, number>()
  private wallTime = 0
  private latestWallTime = 0
  private wasClockReset = false
  private readonly log: StreamLog
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(log: StreamLog, report: Report, exempt: Exempt) {
    this.log = log
    this.report = report
    this.exempt = exempt
  }

  told(fact: Fact): void {
    if (fact.kind === 'append began' && fact.due !== undefined) {
      const pending = { ...fact, due: fact.due, sentMs: Infinity, isAcknowledged: false }
      for (const label of fact.labels) this.pending.set(label, pending)
    } else if (fact.kind === 'append ended' && 'sequence' in fact.outcome) {
      const pending = this.pending.get(fact.label)
      if (pending !== undefined) pending.isAcknowledged = true
    }
  }

  entered({ data }: Entry, wallTime: number): void {
    this.wallTime = wallTime
    this.latestWallTime = Math.max(this.latestWallTime, wallTime)
    this.wasClockReset ||= this.latestWallTime - wallTime > clockStepMsMax
    if (this.pending.size === 0) return
    for (const [, label] of latin1(data).matchAll(/#(\d+)/g)) {
      const pending = this.pending.get(Number(label))
      if (pending !== undefined) pending.sentMs = Math.min(pending.sentMs, wallTime)
    }
  }

  appended({ name }: LoggedStream, { label }: LoggedEvent): void {
    const pending = this.pending.get(label)
    if (pending === undefined) return
    this.pending.delete(label)
    const { due, sentMs, source, key } = pending
    const earlyMs = ('atMs' in due ? due.atMs : sentMs + due.delayMs) - this.wallTime
    if (earlyMs > 0) this.report(`#${label} entered ${name} ${earlyMs} ms early`)
    if (source === undefined || key === undefined) return
    const line = JSON.stringify([source, name, key, due])
    const before = this.last.get(line) ?? 0
    this.last.set(line, label)
    if (before <= label) return
    if (this.wasClockReset) this.exempt('delayed events come when due: the wall time has stepped back')
    else this.report(`#${before} overtook #${label} in ${name}, with the same key and delay`)
  }

  finished({ finals }: FinishedRun): void {
    if (!this.log.whole || finals === undefined) return
    for (const { name, delayed } of this.log.streams.values()) {
      const missing = [...this.pending].filter(([, one]) => one.stream === name && one.isAcknowledged)
      if (missing.length <= delayed) continue
      this.report(
        `${missing.map(([label]) => `#${label}`).join(', ')} never entered ${name}, where ${delayed} are delayed`,
      )
    }
  }
}
