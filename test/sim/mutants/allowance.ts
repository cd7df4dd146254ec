/** Mutants (deliberate bugs) of the allowance for methods that work off a backlog, and of the ranges that such methods use. */
import type { Mutant, TestedMutant } from './mutant.ts'

const space = 'execution/space/space.ts'
const bounds = 'execution/space/allowance.ts'
const mergedKeys = 'execution/user-programs/merged-keys.ts'

export const allowance: readonly Mutant[] = [
  {
    name: 'mark-is-ignored',
    why: 'a full cluster cannot work off its backlog',
    climate: 'queues',
    patches: [
      { file: 'execution/user-programs/user-programs.ts', find: 'outcome, isMarked(run))', replace: 'outcome)' },
    ],
    breaks: ['backlogs are worked off'],
  },
  {
    name: 'every-method-exceeds-quotas',
    why: 'a method that adds work uses up the allowance',
    climate: 'queues',
    patches: [{ file: 'execution/user-programs/user-programs.ts', find: 'isMarked(run)', replace: 'true' }],
    breaks: ['quotas hold'],
  },
  {
    name: 'allowance-before-flag',
    why: 'a replayed call passes which the log has refused',
    climate: 'queues',
    patches: [{ file: space, find: 'const isOn = this.hasBacklogAllowance()', replace: 'const isOn = true' }],
    breaks: ['quotas hold'],
  },
  {
    name: 'allowance-moves-with-size',
    why: 'a marked method fills the cluster in small steps',
    climate: 'queues',
    patches: [{ file: space, find: 'used + needed <= limit + allowance', replace: 'needed <= allowance' }],
    breaks: ['quotas hold'],
  },
  {
    name: 'allowance-counts-no-keys',
    why: 'a marked method adds any number of keys',
    climate: 'queues',
    patches: [{ file: space, find: 'keys: growth.keys', replace: 'keys: 0' }],
    breaks: ['quotas hold'],
  },
  {
    name: 'allowance-without-quarter',
    why: 'a large backlog gets no more room than a small one',
    climate: 'queues',
    patches: [{ file: bounds, find: 'Math.floor(quota / 4)', replace: '0' }],
    breaks: ['backlogs are worked off'],
  },
  {
    name: 'allowance-without-floor',
    why: 'a small quota leaves too little room for the results',
    climate: 'queues',
    patches: [{ file: bounds, find: 'Math.floor(quota / 4), floor)', replace: 'Math.floor(quota / 4), 0)' }],
    breaks: ['backlogs are worked off'],
  },
  {
    name: 'allowance-takes-reserve',
    why: 'a marked method fills the disks',
    climate: 'queues',
    patches: [
      { file: space, find: '!this.passesShortage(growth)', replace: '!mayExceedQuota && !this.passesShortage(growth)' },
    ],
    breaks: ['reserves hold'],
  },
  {
    name: 'range-shows-deleted-keys',
    why: 'a method takes the job again that it has just deleted',
    climate: 'queues',
    patches: [{ file: mergedKeys, find: 'this.pending.has(keys.text(key))', replace: 'false' }],
    breaks: ['ranges see pending changes'],
  },
]

const tests = { file: 'test/execution/backlog-allowance.test.ts' }
const rangeTests = { file: 'test/execution/transaction-range.test.ts' }

export const testedAllowance: readonly TestedMutant[] = [
  {
    name: 'backlog-takes-room-of-locks',
    why: 'no lock changes hands while a backlog is worked off',
    patches: [
      { file: space, find: 'this.allowance.shift(measure, growth[measure], ceiling)', replace: 'void ceiling' },
    ],
    tests,
  },
  {
    name: 'room-of-locks-grows-without-end',
    why: 'turns of growth and deletion lift the quota for locks',
    patches: [{ file: space, find: 'growth[measure], ceiling)', replace: 'growth[measure])' }],
    tests,
  },
  {
    name: 'burial-refused-at-quota',
    why: 'one failing event holds up its partition in a full cluster',
    patches: [{ file: 'execution/programs/streams.ts', find: 'space.hasBacklogAllowance()', replace: 'false' }],
    tests: { file: 'test/service/streams/no-space.test.ts', only: 'works off its backlog' },
  },
  {
    name: 'burial-exceeds-quota-before-flag',
    why: 'a member refuses a burial with other details than the members of 0.5.0',
    patches: [{ file: 'execution/programs/streams.ts', find: 'space.hasBacklogAllowance()', replace: 'true' }],
    tests,
  },
  {
    name: 'mark-outside-version',
    why: 'members with and without a mark run the same call, and their states differ',
    patches: [{ file: 'execution/machine/manifest.ts', find: 'marked.length > 0', replace: 'false' }],
    tests,
  },
  {
    name: 'range-misses-later-puts',
    why: 'a range lacks the keys that its method has put since an earlier range',
    patches: [{ file: 'execution/user-programs/transaction.ts', find: 'this.merged?.changed(name)', replace: '' }],
    tests: rangeTests,
  },
  {
    name: 'range-jumps-too-far',
    why: 'a range omits the key behind those that its method has deleted',
    patches: [{ file: mergedKeys, find: 'runEnds.set(one, last)', replace: 'runEnds.set(one, key ?? last)' }],
    tests: rangeTests,
  },
  {
    name: 'range-passes-all-deletions',
    why: 'a batch that takes the first key again and again needs quadratic time',
    patches: [{ file: mergedKeys, find: 'runEnds.get(key) ?? key', replace: 'key' }],
    tests: rangeTests,
  },
]
