/**
 * Checks "what is written stays": a member that reopens its log finds all entries, the term and the vote that the log
 * had reported as durable. The exceptions are entries that a write in flight has replaced, and entries after one that
 * the cluster has replaced. A member whose log has lost data must not open it, and such a loss may happen only after a
 * fault has damaged its disk.
 */
import type { Checker, Report } from '../checker.ts'
import type { CommittedEntries } from './committed-entries.ts'
import type { MemberLog, MemberLogs } from '../../../../src/testing/checkers/raft/member-logs.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** Compares every opened log with its previous content. */
export class LogDurability implements Checker {
  readonly property = 'what is written stays'
  private readonly logs: MemberLogs
  private readonly committed: CommittedEntries
  private readonly report: Report
  private readonly exempt: Exempt
  private readonly damagedNodes = new Set<string>()

  constructor(logs: MemberLogs, committed: CommittedEntries, report: Report, exempt: Exempt) {
    this.logs = logs
    this.committed = committed
    this.report = report
    this.exempt = exempt
  }

  damaged(node: string): void {
    this.damagedNodes.add(node)
  }

  failed(node: string, code: string): void {
    if (!lossCodes.has(code)) return
    if (this.damagedNodes.has(node)) return void this.exempt('what is written stays: the disk was damaged')
    this.report(`${node} misses something of its log, ${code}, and no fault damaged its disk`)
  }

  opened(node: string): void {
    const { reopened } = this.logs
    if (reopened === undefined) return
    const { before, after } = reopened
    if (after.term < before.term) {
      this.report(`${node} was in term ${before.term}, and is in ${after.term} after a start`)
    } else if (after.term === before.term && before.vote !== 0 && after.vote !== before.vote) {
      this.report(`${node} voted for ${before.vote} in term ${before.term}, and for ${after.vote} after a start`)
    }
    this.compareEntries(node, before, after)
  }

  private compareEntries(node: string, before: MemberLog, after: MemberLog): void {
    const replaced = replacements(before)
    for (let index = after.durable.baseIndex + 1; index <= before.durable.lastIndex; index++) {
      const was = before.durable.term(index)
      const now = after.durable.term(index)
      if (was === undefined || was === now) continue
      if (before.pendingSnapshot > 0 && after.durable.baseIndex >= before.pendingSnapshot)
        return void this.exempt('what is written stays: a snapshot in flight has replaced the log')
      if (this.beginsAnew(before, after))
        return void this.exempt('what is written stays: the cluster has replaced an earlier entry')
      const other = replaced.get(index)
      if (now !== undefined && other?.has(now) === true)
        return void this.exempt('what is written stays: a write in flight has replaced the entry')
      const text = now === undefined ? `ends at ${after.durable.lastIndex}` : `has one of term ${now} there`
      this.report(`${node} had entry ${index} of term ${was} on disk; after a start its log ${text}`)
      return
    }
  }

  /**
   * Whether the log now begins after a committed entry that conflicts with its old entry at that index. This happens
   * when a member repairs its state from a peer while its log still has an old tail. No entry after the conflict can be
   * committed, so the next start drops them all.
   */
  private beginsAnew(before: MemberLog, after: MemberLog): boolean {
    const { baseIndex, baseTerm } = after.durable
    if (baseIndex <= before.durable.baseIndex || this.committed.at(baseIndex)?.term !== baseTerm) return false
    const was = before.durable.term(baseIndex)
    return was !== undefined && was !== baseTerm
  }
}

/** The errors with which a member reports that promised data may be lost. */
const lossCodes: ReadonlySet<string> = new Set(['LogDamaged', 'IdentityLost'])

/** For each index, the terms of the entries that writes in flight could have stored there. */
function replacements({ pending }: MemberLog): ReadonlyMap<number, ReadonlySet<number>> {
  const out = new Map<number, Set<number>>()
  for (const { index, term } of pending.flat()) out.set(index, (out.get(index) ?? new Set()).add(term))
  return out
}
