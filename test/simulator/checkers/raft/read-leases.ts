/**
 * Checks "leases cover commits": while a member's read lease is valid by its own clocks, a leased read there would wait for every entry
 * that is committed anywhere. This finds a lease that allows a stale read, although no client reads in that moment.
 */
import type { Entry, Ready } from '../../../../consensus/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { ObservedMember } from '../../../../src/replica/index.ts'
import { decodeConfiguration, memberById } from '../../../../src/replica/members/configuration.ts'
import type { Checker, Report } from '../checker.ts'

export class LeasesCoverCommits implements Checker {
  readonly property = 'leases cover commits'
  private readonly members = new Map<string, ObservedMember>()
  /** By raft id. A member halts when it applies its removal, so its reads need to wait for no later entry. */
  private readonly removedAt = new Map<number, number>()
  private readonly report: Report
  private committed = 0

  constructor(report: Report) {
    this.report = report
  }

  opened(node: string, member: ObservedMember): void {
    // Members of the previous release have no leases.
    if ('leasedIndex' in member) this.members.set(node, member)
  }

  down(node: string): void {
    this.members.delete(node)
  }

  handsOut(_node: string, { hardState }: Ready): void {
    this.committed = Math.max(this.committed, hardState?.commit ?? 0)
    for (const [name, { raftId, leasedIndex }] of this.members) {
      const index = leasedIndex()
      if (index === undefined || index >= Math.min(this.committed, this.removedAt.get(raftId) ?? Infinity)) continue
      this.report(`${name} would answer a leased read at index ${index}, although ${this.committed} is committed`)
    }
  }

  applied(_node: string, { type, index }: Entry, machine: Machine): void {
    if (type === 'normal' || this.members.size === 0) return
    const configuration = decodeConfiguration(machine.configuration)
    for (const { raftId } of this.members.values()) {
      const isRemoved = raftId < configuration.nextId && memberById(configuration, raftId) === undefined
      if (isRemoved && !this.removedAt.has(raftId)) this.removedAt.set(raftId, index)
    }
  }
}
