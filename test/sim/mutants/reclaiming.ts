/** Mutants (deliberate bugs) of how history and the leases of deleted keys give way to a shortage of memory. */
import type { TestedMutant } from './mutant.ts'

const tests = {
  leases: { file: 'test/execution/automatic-leases.test.ts' },
  churn: { file: 'test/growth/memory.test.ts', only: 'deleted keys' },
  history: { file: 'test/growth/memory.test.ts', only: 'history that fills' },
} as const

export const reclaiming: readonly TestedMutant[] = [
  {
    name: 'orphans-forgotten-at-restart',
    why: 'a member that has restarted refuses a write which the others take',
    patches: [{ file: 'execution/leases/leases.ts', find: 'withoutKeys.push(id)', replace: 'void id' }],
    tests: tests.leases,
  },
  {
    name: 'orphans-end-before-flag',
    why: 'a member ends leases that the members of an older release keep',
    patches: [{ file: 'execution/space/space.ts', find: ' && state.hasReclaimingFlag()', replace: '' }],
    tests: tests.leases,
  },
  {
    name: 'orphans-never-reclaimed',
    why: 'the leases of deleted keys fill the memory',
    patches: [
      { file: 'src/replica/space/memory-watch.ts', find: 'fillHeap || orphanedLeases > history', replace: 'false' },
    ],
    tests: tests.churn,
  },
  {
    name: 'history-suspends-member',
    why: 'one member refuses all requests for the sake of history',
    patches: [
      {
        file: 'src/replica/space/member-space.ts',
        find: 'levels.short : levels.full',
        replace: 'levels.short : levels.exhausted',
      },
    ],
    tests: tests.history,
  },
]
