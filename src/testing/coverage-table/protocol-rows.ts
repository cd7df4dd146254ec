/** Selects the rows of the simulator's coverage table that runs on Raft, or on BFT, are expected to reach. */
import { drawRows } from './draw-rows.ts'
import { coverageRows, deviceFaultKinds, runnerFaultKinds, trustFaultKinds } from './rows.ts'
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
  ...drawRows,
  // Rows that too few BFT runs would reach.
  'repair: damage seen while running',
  'power lost at state:before-replacement-write',
  ...[...trustFaultKinds, ...deviceFaultKinds, ...runnerFaultKinds].map((kind) => `fault: ${kind}` as const),
])

/**
 * The rows that runs of a protocol can reach. Only Raft runs have modules, and service calls, documents and runners,
 * which work alike on both protocols.
 */
export function rowsOf(consensus: 'raft' | 'bft'): readonly CoverageRow[] {
  if (consensus === 'raft') return coverageRows.filter((row) => !row.startsWith('liar: '))
  return coverageRows.filter((row) => !ofRaft.has(row) && !/^(service|document|runner|module): /.test(row))
}
