/** The replicated list of members that are running out of disk or memory. A report lapses unless it is renewed. */
import { NitroError } from '../../base/index.ts'
import { shortageTtlMs } from '../format/cluster-codec.ts'
import type { Reclaimed, Shortage, ShortageReport } from '../format/cluster-codec.ts'

/** The machine does not know the members, so these bounds keep false reports from inflating its metadata. */
const reportsMax = 256
const nameCharsMax = 63

/** `isOwn` marks a report by the member itself, while signatures are required. */
export type StoredShortage = {
  readonly shortage: Shortage
  readonly untilMs: number
  readonly isOwn?: true
  readonly reclaims?: Reclaimed
}

export class Shortages {
  /** In the order in which they lapse. */
  stored: readonly StoredShortage[] = []
  /** A shortage for which growth is refused, if there is one. */
  blocking: Shortage | undefined
  /** The data that is dropped to end the shortages. While growth is refused, that is every kind that may be dropped. */
  reclaimed: Reclaimed | undefined

  /** In the order of the members' names. */
  get all(): readonly Shortage[] {
    return this.stored.map(({ shortage }) => shortage).sort((a, b) => (a.member < b.member ? -1 : 1))
  }

  /** The log time at which the next report lapses. */
  get nextDeadline(): number {
    return this.stored[0]?.untilMs ?? Infinity
  }

  /** The members whose own reports are in force. */
  get confirmed(): readonly string[] {
    return this.stored.filter(({ isOwn }) => isOwn === true).map(({ shortage }) => shortage.member)
  }

  /** Replaces a member's report. Throws `InvalidArgument`. */
  report(report: ShortageReport, logTime: number, isOwn = false): void {
    if (report.member.length > nameCharsMax) throw new NitroError('InvalidArgument', 'no member has such a long name')
    const reports = this.stored.filter(({ shortage }) => shortage.member !== report.member)
    if (report.resource !== undefined) {
      const { reclaims, ...shortage } = report
      reports.push({
        shortage,
        untilMs: logTime + shortageTtlMs,
        ...(isOwn && { isOwn }),
        ...(reclaims && { reclaims }),
      })
    }
    this.load(reports.slice(-reportsMax))
  }

  expire(logTime: number): void {
    if (this.nextDeadline <= logTime) this.load(this.stored.filter(({ untilMs }) => untilMs > logTime))
  }

  load(stored: readonly StoredShortage[]): void {
    this.stored = stored
    this.blocking = this.all.find(({ blocksGrowth }) => blocksGrowth)
    const asked = stored.flatMap(({ reclaims }) => reclaims ?? [])
    this.reclaimed = this.blocking !== undefined || asked.includes('leases') ? 'leases' : asked[0]
  }
}
