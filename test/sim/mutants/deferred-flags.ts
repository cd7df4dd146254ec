/** Mutants (deliberate bugs) of how the flags of a new release stay off after an update, and come on later. */
import type { TestedMutant } from './mutant.ts'

const part = 'src/replica/upgrade/deferred-flags.ts'
const requests = 'src/replica/commands/deferred-requests.ts'
const tests = (only: string) => ({ file: 'test/node/upgrade/cluster.test.ts', only })
const singleNodeTests = (only: string) => ({ file: 'test/node/upgrade/single-node.test.ts', only })

export const deferredFlags: readonly TestedMutant[] = [
  {
    name: 'update-switches-flags-on',
    why: 'the leader ends the way back as soon as the last member is updated',
    patches: [{ file: 'src/replica/raft/proposer.ts', find: 'memberStatus.deferredFlags.due(', replace: '(' }],
    tests: tests('an update can be rolled back'),
  },
  {
    name: 'update-switches-flags-on-bft',
    why: 'a BFT member ends the way back as soon as the last member is updated',
    patches: [{ file: 'src/replica/simplex/activations.ts', find: 'deferredFlags.due(', replace: '(' }],
    tests: tests('an update can be rolled back'),
  },
  {
    name: 'replaying-member-looks-new',
    why: 'a member that has not applied its log yet switches all flags on',
    patches: [{ file: part, find: 'catchUp.isDone ? changes : undefined', replace: 'changes' }],
    tests: singleNodeTests('only when it has caught up'),
  },
  {
    name: 'upgrade-time-not-shared',
    why: 'a cluster whose replicas are replaced in every deploy never gets its new flags',
    patches: [{ file: part, find: 'else this.adopt(progress)', replace: '' }],
    tests: tests('the flags come on after three days'),
  },
  {
    name: 'upgrade-time-not-saved',
    why: 'a node that restarts every day never gets its new flags',
    patches: [{ file: part, find: 'this.adopt(found)', replace: 'void found' }],
    tests: singleNodeTests('counts its time across restarts'),
  },
  {
    name: 'upgrade-time-survives-rollback',
    why: 'the second attempt at an update can be rolled back only for the rest of the three days',
    patches: [{ file: part, find: ' && lastEntryMs <= found.savedAtMs + 2 * saveEveryMs', replace: '' }],
    tests: singleNodeTests('counts anew'),
  },
  {
    name: 'follower-keeps-need-to-itself',
    why: 'a request that needs a new flag succeeds only at the leader',
    patches: [
      { file: part, find: 'if (isNeeded) this.endDeferralFor(progress.flag)', replace: 'if (isNeeded) return' },
    ],
    tests: tests('a command that needs a flag'),
  },
  {
    name: 'anybody-switches-flags-on',
    why: 'a user without any permission ends the way back',
    patches: [{ file: requests, find: 'authorize(machine) !== false', replace: 'true' }],
    tests: tests('without the permission'),
  },
]
