/**
 * Checks "members keep to their fuel": in no stretch of log time do the commands of one member cost much more than a
 * quarter of it. The simulated operator never sets a rate, so any order is forged.
 */
import type { Entry } from '../../../../consensus/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Checker, Report } from '../checker.ts'

const fuelPerMs = 250_000
/** A full bucket, the overdraft, and the last command. */
const burst = 1_500 * fuelPerMs

interface Account {
  readonly fuel: number
  readonly logTime: number
  /** How far the member is ahead of the rate. */
  readonly ahead: number
}

export class FuelBound implements Checker {
  readonly property = 'members keep to their fuel'
  private readonly accounts = new WeakMap<Machine, Map<number, Account>>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  applied(node: string, { index, type }: Entry, machine: Machine): void {
    if (type !== 'normal') return
    const { billing, buckets, logTime, makers } = machine
    if (buckets.report(0).orders > 0) this.report(`${node} has obeyed an order that the operator never gave`)
    const accounts = this.accounts.get(machine) ?? new Map<number, Account>()
    const before = accounts.get(makers.current) ?? { fuel: 0, logTime, ahead: 0 }
    const { fuel } = billing.spendingOf(makers.current)
    const ahead = Math.max(0, before.ahead - fuelPerMs * (logTime - before.logTime)) + fuel - before.fuel
    this.accounts.set(machine, accounts.set(makers.current, { fuel, logTime, ahead }))
    if (ahead > burst)
      this.report(`at entry ${index} of ${node}, member ${makers.current} is ${ahead} fuel ahead of its rate`)
  }
}
