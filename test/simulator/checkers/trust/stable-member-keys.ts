/** Checks "first keys count": a member's public keys in the member table never change, unless it is the only member. */
import type { Entry } from '../../../../consensus/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import { decodeConfiguration } from '../../../../src/replica/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** Compares the keys in each member table with those in the tables before. */
export class StableMemberKeys implements Checker {
  readonly property = 'first keys count'
  private readonly seen = new WeakSet<Uint8Array>()
  private newest = 0
  private readonly known = new Map<number, string>()
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(report: Report, exempt: Exempt) {
    this.report = report
    this.exempt = exempt
  }

  applied(_node: string, _entry: Entry, machine: Machine): void {
    const { configuration, appliedIndex } = machine
    if (this.seen.has(configuration)) return
    this.seen.add(configuration)
    if (appliedIndex <= this.newest) return
    this.newest = appliedIndex
    const { members } = decodeConfiguration(configuration)
    for (const { id, name, keys } of members) {
      if (keys === undefined) continue
      const told = Buffer.from(keys).toString('hex')
      const before = this.known.get(id)
      this.known.set(id, told)
      if (before === undefined || before === told) continue
      if (members.length === 1) this.exempt('first keys count: it is the only member')
      else this.report(`member ${id}, ${name}, has other keys from entry ${appliedIndex} on`)
    }
  }
}
