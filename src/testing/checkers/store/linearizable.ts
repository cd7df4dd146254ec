/**
 * Checks "linearizable": some order of the clients' operations explains all responses and agrees with real time. Each
 * key is an object of its own, so the keys are checked one by one (Herlihy and Wing, 1990: the property is local).
 * Operations on several keys at once would need a model of all these keys together.
 */
import type { Checker, FinishedRun, Report } from '../checkers.ts'
import { describeOperation } from '../../history/history.ts'
import type { History, Operation } from '../../history/history.ts'
import { registerModel } from '../../history/register-model.ts'
import { linearize } from '../../history/linearize.ts'
import type { Timed } from '../../history/linearize.ts'

/** How many operations a message shows around the place where the search got stuck. */
const shownMax = 24

/** Checks the history of every key at the end. */
export class Linearizable implements Checker {
  readonly property = 'linearizable'
  private readonly report: Report
  private readonly undecided: Report

  /** `undecided` reports a history that was too hard to check. That proves no fault of the product, but the run must not pass. */
  constructor(report: Report, undecided: Report) {
    this.report = report
    this.undecided = undecided
  }

  finished({ history }: FinishedRun): void {
    for (const key of history.keys()) this.checkKey(history, key)
  }

  private checkKey(history: History, key: string): void {
    // A get without an answer gives no information, and an operation that surely failed had no effect.
    const operations = history.on(key).filter((one) => one.kind !== 'get' || one.outcome === 'ok')
    const verdict = linearize(registerModel, timedOf(operations))
    if (verdict.kind === 'linearizable') return
    if (verdict.kind === 'unknown')
      return this.undecided(`the ${operations.length} operations on ${key} were too hard to check`)
    const stuck = verdict.stuck.map((at) => operations[at] as Operation)
    const from = Math.min(...stuck.map((one) => one.start))
    const around = operations.filter((one) => one.end >= from - shownMax && one.start <= (stuck[0]?.end ?? from))
    const shown = around
      .slice(-shownMax)
      .map((one) => `\n    ${stuck.includes(one) ? '>' : ' '} ${describeOperation(one)}`)
    this.report(`no order explains the history of ${key} beyond ${verdict.explained} answers:${shown.join('')}`)
  }
}

/** Prepares operations for the search. Unanswered puts whose values nobody saw are interchangeable, so they get the same value. */
function timedOf(operations: readonly Operation[]): Timed<Operation>[] {
  const seen = new Set(operations.map((one) => one.result))
  return operations.map((one) => {
    const answered = one.outcome === 'ok'
    const unseen = !answered && one.kind === 'put' && !seen.has(one.value)
    return {
      op: unseen ? { ...one, value: unseenValue } : one,
      called: one.start,
      returned: answered ? one.end : Infinity,
    }
  })
}

const unseenValue = 'not seen by anybody'
