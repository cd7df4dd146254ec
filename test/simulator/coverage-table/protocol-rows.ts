/** Selects the rows of the simulator's coverage table that runs on Raft, or on BFT, are expected to reach. */
import { byzantineDrawRows, drawRows } from './draw-rows.ts'
import { moduleRows } from './module-rows.ts'
import { receiptRows } from './receipt-rows.ts'
import { coverageRows, runnerFaultKinds } from './rows.ts'
import type { CoverageRow } from './rows.ts'

/** The rows that only Raft runs reach: events of the Raft core, and features that BFT runs leave out. */
const ofRaft: ReadonlySet<string> = new Set<CoverageRow>([
  'cluster: leadership handed over',
  'cluster: vote refused',
  'cluster: pre-vote refused',
  'cluster: candidate without success',
  'cluster: learner admitted',
  'cluster: joint configuration',
  'cluster: member promoted',
  'log: suffix replaced',
  'log: append refused',
  'log: started after a snapshot',
  'log: compacted',
  'read: confirmed by a quorum',
  'read: asked by a follower',
  'read: asked again',
  'operator: transfer',
  // Rows that too few BFT runs would reach.
  ...drawRows.filter((row) => !/^draw: (new name|old name|key made|key renewed|dealt again)$/.test(row)),
  ...moduleRows.filter((row) => !/^module: (deployed|call answered|query answered)$/.test(row)),
  'access: tried at a member with an empty state',
  'repair: damage seen while running',
  'power lost at state:before-replacement-write',
  ...runnerFaultKinds.map((kind) => `fault: ${kind}` as const),
])

/**
 * The rows that runs of a protocol can reach. Only Raft runs have service calls, runners and jobs,
 * which work alike on both protocols. Runs with verifying clients have rows of their own.
 */
export function rowsOf(consensus: 'raft' | 'bft' | 'receipts'): readonly CoverageRow[] {
  if (consensus === 'receipts') return receiptRows
  const rows = coverageRows.filter((row) => !receiptRows.some((one) => one === row))
  if (consensus === 'raft')
    return rows.filter((row) => !row.startsWith('liar: ') && !byzantineDrawRows.some((one) => one === row))
  return rows.filter((row) => !ofRaft.has(row) && !/^(service|runner|job): /.test(row))
}
