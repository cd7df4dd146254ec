/** Mutants (deliberate bugs) of the short history, which the keys of queues and of some programs have. */
import type { Mutant, TestedMutant } from './mutant.ts'

export const shortHistory: readonly Mutant[] = [
  {
    name: 'watch-skips-dropped-changes',
    why: 'a watch that covers dropped changes goes on without them',
    climate: 'twoHistories',
    patches: [{ file: 'src/replica/watch/cohort.ts', find: 'this.endCompacted(source, events)', replace: 'void 0' }],
    breaks: ['watch guarantees', 'reads agree'],
  },
  {
    name: 'read-ignores-dropped-changes',
    why: 'a past read of keys with a short history is answered from the records that are left',
    climate: 'twoHistories',
    patches: [
      {
        file: 'execution/keys/range.ts',
        find: 'compactionOf(state, revision, boundsOf(range))',
        replace: "compactionOf(state, revision, ['a', 'b'])",
      },
    ],
    breaks: ['reads agree'],
  },
  {
    name: 'short-history-ends-all-readers',
    why: 'readers of other keys get Compacted, though their history is there',
    climate: 'twoHistories',
    patches: [{ file: 'execution/keys/short-history.ts', find: ' && covers(bounds, seesEmitted, one)', replace: '' }],
    breaks: ['watch guarantees', 'reads agree'],
  },
  {
    name: 'last-dropped-change-is-not-refused',
    why: 'a watch can begin at the last change that was dropped',
    climate: 'twoHistories',
    patches: [
      {
        file: 'execution/keys/short-history.ts',
        find: 'this.records.mod(event) + 1, compactRevision)',
        replace: 'this.records.mod(event), compactRevision - 1)',
      },
    ],
    breaks: ['one history', 'watch guarantees', 'reads agree'],
  },
  {
    name: 'short-revisions-forgotten-at-restart',
    why: 'a member that has restarted counts other revisions than the rest',
    climate: 'twoHistories',
    patches: [{ file: 'execution/machine/machine.ts', find: 'short?.revisions ?? 0', replace: '0' }],
    breaks: ['equal state', 'one history'],
  },
]

const tests = { file: 'test/execution/short-history.test.ts' }

export const testedShortHistory: readonly TestedMutant[] = [
  {
    name: 'short-revisions-count',
    why: 'jobs push the changes of other keys out of the history',
    patches: [{ file: 'execution/machine/retention.ts', find: ' - this.shortRevisions', replace: '' }],
    tests,
  },
  {
    name: 'mixed-revisions-do-not-count',
    why: 'the history of other keys has no bound if each of their changes comes with a job',
    patches: [
      {
        file: 'execution/machine/machine.ts',
        find: 'revisionBeforeEntry, others)',
        replace: 'revisionBeforeEntry, [])',
      },
    ],
    tests,
  },
  {
    name: 'short-history-before-flag',
    why: 'a member drops changes that the members of the previous release keep',
    patches: [
      { file: 'execution/machine/machine.ts', find: 'this.activation.flagOn(shortHistoryFlag)', replace: 'true' },
    ],
    tests,
  },
  {
    name: 'short-history-is-not-freed-at-seal',
    why: 'a member stores records that its next start does not expect',
    patches: [{ file: 'execution/keys/flush.ts', find: 'state.short.history.free(Infinity)', replace: '' }],
    tests,
  },
  {
    name: 'digest-counts-dropped-changes',
    why: 'members that flushed at different times have different digests',
    patches: [{ file: 'execution/machine/digest.ts', find: 'isShort ? short.compactRevision : ', replace: '' }],
    tests,
  },
  {
    name: 'short-records-share-pages',
    why: 'each change of another key keeps a page of finished jobs in memory',
    patches: [{ file: 'execution/keys/record-pages.ts', find: 'isShort ? this.fillingShort : ', replace: '' }],
    tests,
  },
]
