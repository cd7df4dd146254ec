/**
 * Checks "every acquire ends": once the faults have stopped, each request for a lock is granted, refused, timed out,
 * cancelled, or ends with its session. An acquisition that its client no longer wants must also leave the cluster. The
 * workload calls `pending` and `leftBehind` to verify both.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import { describeAcquisition, isUnreported } from './log.ts'
import type { Acquisition, SyncLog } from './log.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** The errors with which a request may end that got no answer, or found no room. */
const failures: ReadonlySet<string> = new Set(['Timeout', 'Unavailable', 'Closed', 'SessionEvicted', 'NoSpace'])

/** Keeps the acquisitions that clients want. */
export class EveryAcquireEnds implements Checker {
  readonly property = 'every acquire ends'
  /** The wanted acquisitions by label, each with its client. */
  private readonly wanted = new Map<string, { readonly client: string; waits: boolean }>()
  private readonly log: SyncLog
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(log: SyncLog, report: Report, exempt: Exempt) {
    this.log = log
    this.report = report
    this.exempt = exempt
  }

  told(fact: Fact): void {
    switch (fact.kind) {
      case 'acquire began':
        this.wanted.set(fact.label, { client: fact.client, waits: true })
        break
      case 'acquire ended': {
        const { client, label, outcome } = fact
        if (outcome.how === 'granted') this.wanted.set(label, { client, waits: false })
        else this.wanted.delete(label)
        if (outcome.how === 'failed' && !failures.has(outcome.code)) {
          this.report(`${label} of ${client} ended with ${outcome.code}`)
        }
        break
      }
      case 'given back':
        this.wanted.delete(fact.label)
        break
      case 'client over':
        for (const [label, { client }] of this.wanted) if (client === fact.client) this.wanted.delete(label)
        break
      default:
    }
  }

  finished(): void {
    for (const one of this.log.present())
      if (isUnreported(one)) this.exempt('nothing left behind: its client does not report to the checkers')
  }

  /** The acquires that have not ended. */
  pending(): string[] {
    return [...this.wanted].filter(([, { waits }]) => waits).map(([label, { client }]) => `${label} of ${client}`)
  }

  /** The acquisitions that are in the cluster although nobody wants them. */
  leftBehind(): string[] {
    const unwanted = (one: Acquisition): boolean => !this.wanted.has(one.label) && !isUnreported(one)
    return [...this.log.present()].filter(unwanted).map(describeAcquisition)
  }
}
