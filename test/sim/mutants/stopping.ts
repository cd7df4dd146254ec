/** Mutants of replicas that stop in order. Their harm needs a precise order of events, so tests judge them. */
import type { TestedMutant } from './mutant.ts'

const lastWrites = 'src/node/backups/last-writes-step.ts'
const autopilot = 'src/replica/voters/autopilot.ts'
const file = 'test/node/replicas/stopping.test.ts'

export const stopping: readonly TestedMutant[] = [
  {
    name: 'last-member-keeps-answering',
    why: 'writes that are acknowledged during the last upload are not in it',
    patches: [{ file: lastWrites, find: ", { type: 'stopAnswering' }", replace: '' }],
    tests: { file, only: 'when all stop at once under load' },
  },
  {
    name: 'every-last-member-makes-a-backup',
    why: 'a stop of all replicas would take as long as several full backups',
    patches: [{ file: lastWrites, find: ' && !view.peers.some(goesFirst)', replace: '' }],
    tests: { file, only: 'only one of the others' },
  },
  {
    name: 'survivor-ships-nothing',
    why: 'a replica that is left without a majority may be the only one that has applied a write',
    patches: [{ file: lastWrites, find: 'majority.hasLeft || ', replace: '' }],
    tests: { file, only: 'that is left behind' },
  },
  {
    name: 'waiting-voter-ships-nothing',
    why: 'the platform may kill it before a successor is ready',
    patches: [{ file: lastWrites, find: ' && majority.dependsOnSelf', replace: ' && false' }],
    tests: { file, only: 'in case of a kill' },
  },
  {
    name: 'last-chain-has-no-origin',
    why: 'a restored cluster that has not recorded its origin yet would look like a second history',
    patches: [
      {
        file: 'src/node/backups/continuous.ts',
        find: 'await this.learnOrigin()\n      await this.makeInTime(',
        replace: 'await this.makeInTime(',
      },
    ],
    tests: { file, only: 'a restored cluster stops' },
  },
  {
    name: 'closing-leader-admits',
    why: 'a learner that outlives all voters prevents the restore',
    patches: [
      { file: 'src/replica/discovery/admission.ts', find: 'group.closingRefusal !== undefined', replace: 'false' },
    ],
    tests: { file, only: 'while the last ones still ship' },
  },
  {
    name: 'voters-leave-a-loading-successor',
    why: 'the old voters have the only copy of the data',
    patches: [{ file: autopilot, find: '(dependsOnSelf && hasSuccessor)', replace: 'false' }],
    tests: { file, only: 'that load for a minute' },
  },
  {
    name: 'voters-overlook-an-admitted-replica',
    why: 'it is a member before it has a link, and cannot leave the cluster by itself',
    patches: [
      { file: 'src/replica/voters/status-exchange.ts', find: 'arrivalMsMax = 5_000', replace: 'arrivalMsMax = 0' },
    ],
    tests: { file, only: 'admitted just before' },
  },
  {
    name: 'leader-overlooks-an-admitted-replica',
    why: 'it would tell all voters that they may stop',
    patches: [{ file: 'src/replica/voters/planner.ts', find: '(hasArrival || ', replace: '(' }],
    tests: { file, only: 'admitted just before' },
  },
  {
    name: 'listed-voter-awaits-a-successor',
    why: 'with a list, the successor may need the address of the voter that waits for it',
    patches: [{ file: autopilot, find: 'dns !== undefined && archive', replace: 'archive' }],
    tests: { file, only: 'waits for none to appear' },
  },
  {
    name: 'unfinished-first-backup-blocks',
    why: 'the replicas would wait for ever for a backup that was never shipped',
    patches: [{ file: 'src/node/backups/archive/first-backup.ts', find: 'records.size === 0', replace: 'true' }],
    tests: { file, only: 'it starts empty' },
  },
]
