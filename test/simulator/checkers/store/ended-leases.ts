/**
 * Checks "ended leases stay ended": once log time reaches its deadline, a lease has expired, even before it is swept,
 * and no keep-alive renews it. The deadlines that the state machine reports are compared along the log. Only leases
 * whose ids the state machine chose are checked, because such an id is never reused.
 */
import type { Entry } from '../../../../consensus/index.ts'
import {
  decodeLeaseListResult,
  decodeResult,
  decodeTimeToLiveResult,
  encodeTimeToLiveArgs,
} from '../../../../execution/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

const nothing = new Uint8Array(0)

/** Watches the deadlines of all leases after each entry, on the node that applies the entry first. */
export class EndedLeases implements Checker {
  readonly property = 'ended leases stay ended'
  private readonly deadlines = new Map<number, number>()
  /** The suspected violation of each lease. It counts only if the state machine chose the lease's id, which is known at the end. */
  private readonly revived = new Map<number, string>()
  private readonly granted = new Set<number>()
  private readonly report: Report
  private readonly exempt: Exempt
  private readonly graceMs: number
  private appliedIndex = 0

  /** `graceMs` is how long leases outlive their reported deadline. */
  constructor(report: Report, exempt: Exempt, graceMs = 0) {
    this.report = report
    this.exempt = exempt
    this.graceMs = graceMs
  }

  told(fact: Fact): void {
    if (fact.kind === 'lease' && fact.what === 'granted') this.granted.add(fact.id)
  }

  applied(_node: string, _entry: Entry, machine: Machine): void {
    if (machine.appliedIndex <= this.appliedIndex || machine.damage !== undefined) return
    this.appliedIndex = machine.appliedIndex
    const { logTime } = machine
    for (const id of ask(machine, 'list', nothing, decodeLeaseListResult) ?? []) {
      const status = ask(machine, 'timeToLive', encodeTimeToLiveArgs(id, false), decodeTimeToLiveResult)
      if (status === undefined) continue
      const deadline = logTime + status.remainingMs
      const before = this.deadlines.get(id)
      this.deadlines.set(id, deadline)
      if (before === undefined || before > logTime || deadline <= before) continue
      if (before + this.graceMs > logTime)
        this.exempt('ended leases stay ended: it lives on within the grace period of BFT')
      else this.revived.set(id, `lease ${id} was over at ${before} ms of log time and lives on at ${logTime} ms`)
    }
  }

  finished(): void {
    for (const [id, what] of this.revived) {
      if (this.granted.has(id)) this.report(what)
      else this.exempt('ended leases stay ended: a client may have chosen the id')
    }
  }
}

function ask<T>(machine: Machine, method: string, args: Uint8Array, decode: (payload: Uint8Array) => T): T | undefined {
  const result = decodeResult(machine.query('lease', method, args))
  return result.ok ? decode(result.payload) : undefined
}
