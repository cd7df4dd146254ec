/**
 * Checks "flags wait for all": a flag (feature gate) is activated only once every member runs a release that supports
 * it.
 */
import type { Entry } from '../../../../consensus/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import { decodeConfiguration } from '../../../../src/replica/index.ts'
import type { Checker, Report } from '../checker.ts'

/** Compares each newly activated flag with the flags that the running members support. */
export class FlagActivation implements Checker {
  readonly property = 'flags wait for all'
  private readonly offered = new Map<string, readonly number[]>()
  private readonly inForce = new Set<number>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  loaded(node: string, machine: Machine): void {
    this.offered.set(node, machine.activation.offer.flags)
  }

  down(node: string): void {
    this.offered.delete(node)
  }

  applied(node: string, _entry: Entry, machine: Machine): void {
    for (const flag of machine.activation.active.flags) {
      if (this.inForce.has(flag)) continue
      this.inForce.add(flag)
      const { members } = decodeConfiguration(machine.configuration)
      const without = members.map(({ name }) => name).filter((name) => this.offered.get(name)?.includes(flag) === false)
      if (without.length > 0)
        this.report(`${node} has switched flag ${flag} on, which ${without.join(', ')} cannot read`)
    }
  }
}
