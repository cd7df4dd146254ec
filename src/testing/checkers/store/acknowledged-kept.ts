/**
 * Checks "acknowledged is kept": at the end of a run, each key holds the newest acknowledged write or a write of
 * unknown outcome.
 */
import type { Checker, Final, FinishedRun, Report } from '../checkers.ts'
import { describeOperation } from '../../history/history.ts'
import type { Operation } from '../../history/history.ts'
import type { Exempt } from '../exempt.ts'

/** Compares the final content of the store with the acknowledged writes. */
export class AcknowledgedKept implements Checker {
  readonly property = 'acknowledged is kept'
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(report: Report, exempt: Exempt) {
    this.report = report
    this.exempt = exempt
  }

  finished({ history, finals }: FinishedRun): void {
    if (finals === undefined) return
    for (const [key, final] of finals) {
      const operations = history.on(key)
      if (operations.some((one) => one.kind === 'increment')) continue
      const writes = operations.filter((one) => one.kind !== 'get')
      if (final !== undefined && !writes.some((one) => one.value === final.value)) {
        this.report(`${key} holds ${final.value}, which nobody wrote`)
      }
      this.compare(key, final, writes)
    }
  }

  private compare(key: string, final: Final | undefined, writes: readonly Operation[]): void {
    const acknowledged = writes.filter((one) => one.outcome === 'ok' && (one.kind === 'put' || one.deleted))
    const newest = acknowledged.toSorted((a, b) => (b.revision ?? 0) - (a.revision ?? 0))[0]
    if (newest === undefined || newest.revision === undefined) return
    const told = describeOperation(newest)
    if (final === undefined) {
      if (newest.kind === 'delete') return
      if (writes.some((one) => one.kind === 'delete' && one.outcome !== 'ok'))
        this.exempt('acknowledged is kept: a delete was not acknowledged')
      else this.report(`an acknowledged write is lost: ${told}`)
    } else if (final.revision < newest.revision) {
      this.report(`an acknowledged write is lost: ${told}; ${key} holds ${final.value} @${final.revision}`)
    } else if (final.revision === newest.revision && final.value !== newest.value) {
      this.report(`${key} holds ${final.value} where this was acknowledged: ${told}`)
    }
  }
}
