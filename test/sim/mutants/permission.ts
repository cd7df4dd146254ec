/** Mutants (deliberate bugs) of the permission to found an empty cluster, `foundUntil`. */
import type { Mutant, TestedMutant } from './mutant.ts'

const permission = 'src/replica/discovery/permission.ts'
const entry = 'src/replica/discovery/entry.ts'
const restorer = 'src/replica/discovery/restorer.ts'
const tests = (only: string) => ({ file: 'test/node/replicas/found-until.test.ts', only })

export const foundingPermission: readonly Mutant[] = [
  {
    name: 'permission-never-lapses',
    why: 'new replicas from which DNS hides the cluster found a second one',
    climate: 'replicas: hidden cluster',
    patches: [{ file: permission, find: 'wallMs < untilMs', replace: 'untilMs > 0' }],
    breaks: ['no empty cluster is founded late'],
  },
  {
    name: 'vanished-archive-is-a-first-start',
    why: 'a service whose archive has expired starts empty',
    climate: 'replicas: restored archive',
    patches: [{ file: permission, find: 'mustExist !== false', replace: 'false' }],
    breaks: ['no empty cluster is founded late'],
  },
  {
    name: 'every-founder-needs-the-new-time',
    why: 'a rolling deploy that adds foundUntil stops at its first replica, which never becomes ready',
    climate: 'replicas: total loss',
    patches: [{ file: permission, find: 'foundUntilOf(replicas)\n', replace: 'options.foundUntilMs\n' }],
    breaks: ['members converge'],
  },
  {
    name: 'reset-needs-a-permission',
    why: 'a disposable environment does not start over by itself',
    climate: 'replicas: lost quorum',
    patches: [{ file: permission, find: "onQuorumLoss === 'reset' || ", replace: '' }],
    breaks: ['members converge'],
  },
]

export const testedFoundingPermission: readonly TestedMutant[] = [
  {
    name: 'stored-list-is-a-permission',
    why: 'a founding that was interrupted long ago goes on, whatever has happened to the archive since',
    patches: [{ file: entry, find: 'isEmpty && this.refusal !== undefined', replace: 'false' }],
    tests: tests('is interrupted'),
  },
  {
    name: 'founders-do-not-follow-late',
    why: 'a founder that comes back after the time leaves the cluster without its vote',
    patches: [{ file: entry, find: 'isEmpty && this.refusal !== undefined', replace: 'this.refusal !== undefined' }],
    tests: tests('follows the others'),
  },
  {
    name: 'refused-founding-is-recorded',
    why: 'each look at an empty archive ships a file, and raises the revisions',
    patches: [{ file: restorer, find: "if (this.isRefused) return 'working'", replace: '' }],
    tests: tests('until its files are back'),
  },
  {
    name: 'far-time-is-accepted',
    why: 'a time in the year 2099 never lapses',
    patches: [{ file: 'src/replica/ports/found-until.ts', find: 'timeMs - wallMs > aheadMsMax', replace: 'false' }],
    tests: tests('is refused'),
  },
]
