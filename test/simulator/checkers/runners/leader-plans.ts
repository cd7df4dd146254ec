/**
 * Checks "only the leader plans": every write of a runner's planner enters the log before the next planner is elected.
 *
 * The log does not record the sender of a command. But the wall clocks of simulated planners are months apart, so a
 * timestamp in a value identifies its writer.
 */
import { placedPrefix, plannerElection, progressPrefix } from '../../../../src/platform/runner/codec.ts'
import type { Placement, Progress } from '../../../../src/platform/runner/codec.ts'
import type { Checker, Report } from '../checker.ts'
import type { OneHistory, TrueEvent } from '../store/one-history.ts'
import type { SyncLog } from '../sync/log.ts'

const apartMs = 1e10

/** The name of a machine, by its number from 1 on. */
export const machineName = (number: number): string => `m${number}`

/** The wall time of the planner on the machine of this number. */
export const plannerWallMs = (number: number, nowMs: number): number => number * apartMs + nowMs

export class OnlyLeaderPlans implements Checker {
  readonly property = 'only the leader plans'
  private readonly history: OneHistory
  private readonly log: SyncLog
  private readonly report: Report

  constructor(history: OneHistory, log: SyncLog, report: Report) {
    this.history = history
    this.log = log
    this.report = report
  }

  finished(): void {
    const { history, log } = this
    const terms = [...log.byToken.values()].filter(({ resource }) => resource === `leader ${plannerElection}`)
    if (terms.length === 0 || !history.whole || !log.whole) return
    for (const [revision, { events }] of history.all()) {
      for (const event of events) {
        const atMs = this.timeIn(event, revision)
        if (atMs === undefined) continue
        const writer = machineName(Math.floor(atMs / apartMs))
        const leader = terms.findLast(({ token }) => token < revision)?.label ?? 'nobody'
        if (writer !== leader)
          this.report(`${writer} writes ${event.key.slice(2)} at ${revision}, while ${leader} leads`)
      }
    }
  }

  /** Returns the timestamp that a planner has written with this event, if there is a new one. */
  private timeIn({ type, key, value }: TrueEvent, revision: number): number | undefined {
    if (type !== 'put') return undefined
    if (key.startsWith(placedPrefix())) return (JSON.parse(value) as Placement).at
    if (!key.startsWith(progressPrefix(key.slice(2, key.indexOf('/'))))) return undefined
    const { since } = JSON.parse(value) as Progress
    const before = this.history.get(key, revision - 1)
    return before !== undefined && (JSON.parse(before.value) as Progress).since === since ? undefined : since
  }
}
