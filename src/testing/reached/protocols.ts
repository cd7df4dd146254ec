/** Which rows of the coverage table the runs of a protocol can reach. */
import { drawRows } from './draw-rows.ts'
import { coverageRows, deviceFaultKinds, runnerFaultKinds, trustFaultKinds } from './rows.ts'
import type { CoverageRow } from './rows.ts'

/** What only runs of Raft reach: what its core does, and what BFT does without. */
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
  // What too few runs of BFT would reach.
  'repair: damage seen while running',
  'power lost at state:before-replacement-write',
  ...[...trustFaultKinds, ...deviceFaultKinds, ...runnerFaultKinds].map((kind) => `fault: ${kind}` as const),
])

/** The rows that runs of a protocol can reach. Only runs of Raft have calls, documents and runners, which are alike on any, and modules. */
export function rowsOf(consensus: 'raft' | 'bft'): readonly CoverageRow[] {
  if (consensus === 'raft') return coverageRows.filter((row) => !row.startsWith('liar: '))
  return coverageRows.filter((row) => !ofRaft.has(row) && !/^(service|document|runner|module): /.test(row))
}
