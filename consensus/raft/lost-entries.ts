/**
 * Finds proof that a leader lacks an entry that this node has committed. By Leader Completeness (Raft paper, 5.4.3), a leader of
 * this node's term or a later one has all those entries, unless a voter has forgotten what it acknowledged.
 *
 * Without this check, a follower answers such a leader that their logs agree up to its commit index.
 */
import { equalBytes } from '../../base/index.ts'
import type { Message } from './message.ts'
import type { Raft } from './raft.ts'
import { noLimit } from './types.ts'
import type { Entry, Index, Term } from './types.ts'

type Log = Raft['log']

/** A committed index at which the log of the sender differs from this node's, or 0 if the message shows none. */
export function lostIndex({ log, term }: Raft, m: Message): Index {
  if (m.term < term) return 0
  if (m.type === 'MsgSnap' && m.snapshot !== undefined) return byTerm(log, m.snapshot.meta.index, m.snapshot.meta.term)
  if (m.type !== 'MsgApp') return 0
  let found = byTerm(log, m.index, m.logTerm)
  for (const entry of m.entries) {
    if (found !== 0 || entry.index > log.committed) break
    found = byTerm(log, entry.index, entry.term) || byData(log, entry)
  }
  return found
}

/** Terms never fall along a log, so an entry that is compacted or not committed is compared with the nearest committed one. */
function byTerm(log: Log, index: Index, term: Term): Index {
  const nearest = Math.min(Math.max(index, log.firstIndex() - 1), log.committed)
  const own = log.term(nearest)
  if (typeof own !== 'number') return 0
  return (index <= nearest && term > own) || (index >= nearest && term < own) ? nearest : 0
}

/** A voter that has forgotten its vote too can give one term a second leader. */
function byData(log: Log, { index, data }: Entry): Index {
  const own = log.slice(index, index + 1, noLimit)
  return typeof own === 'string' || equalBytes(own[0]?.data ?? data, data) ? 0 : index
}
