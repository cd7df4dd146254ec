/** Mutants (deliberate bugs) of what two clusters do when they meet through DNS. */
import type { Mutant, TestedMutant } from './mutant.ts'

const alarm = 'src/replica/divergence/second-cluster.ts'
const pause = 'src/replica/commands/write-pause.ts'
const search = 'src/replica/discovery/peer-search.ts'
const climate = 'replicas: clusters meet'
const breaks = ['clusters that meet take no writes'] as const
const tests = (only: string) => ({ file: 'test/node/replicas/second-cluster.test.ts', only })

export const meeting: readonly Mutant[] = [
  {
    name: 'clusters-that-meet-write-on',
    why: 'both clusters can sell the same seat',
    climate,
    patches: [{ file: search, find: 'if (this.isRival(greeting) &&', replace: 'if (false &&' }],
    breaks,
  },
  {
    name: 'only-the-hearer-pauses',
    why: 'a single follower may be the only member that reaches the other cluster',
    climate,
    patches: [{ file: alarm, find: 'if (this.alarm.version === 0) return', replace: 'if (peer > 0) return' }],
    breaks,
  },
  {
    name: 'pause-ends-with-the-greetings',
    why: 'the network between two clusters may fail again and again',
    climate,
    patches: [{ file: alarm, find: 'pauseMs = 60_000', replace: 'pauseMs = 6_000' }],
    breaks,
  },
  {
    name: 'restart-ends-the-pause',
    why: 'members that have just started have not heard the other cluster yet',
    climate,
    patches: [{ file: alarm, find: 'this.take(saved)', replace: "this.take({ ...saved, stage: 'raised' })" }],
    breaks,
  },
  {
    name: 'alarm-ends-with-the-pause',
    why: 'nobody may have looked while the other cluster was heard',
    climate,
    patches: [
      { file: alarm, find: "this.advance('raised', this.alarm.other)", replace: "this.advance('cleared', '')" },
    ],
    breaks: ['members converge'],
  },
]

export const testedMeeting: readonly TestedMutant[] = [
  {
    name: 'small-cluster-stops-the-large',
    why: 'one old directory would stop a whole service',
    patches: [{ file: search, find: '(this.givesWay || !greeting.givesWay)', replace: 'true' }],
    tests: tests('too few members'),
  },
  {
    name: 'small-cluster-serves-reads',
    why: 'the other cluster goes on writing, so those reads are stale',
    patches: [{ file: search, find: 'this.givesWay ? refusal?.message : undefined', replace: 'undefined' }],
    tests: tests('too few members'),
  },
  {
    name: 'leftovers-stop-a-cluster',
    why: 'the survivors of an old cluster would stop the one that was recovered from it',
    patches: [{ file: search, find: ' && greeting.hasLeader', replace: '' }],
    tests: tests('leftover'),
  },
  {
    name: 'rivals-greet-each-other-back',
    why: 'one outdated record of DNS would stop two services for good',
    patches: [
      { file: 'src/replica/discovery/discovery.ts', find: 'this.search?.isRival(theirs) !== true', replace: 'true' },
    ],
    tests: tests('DNS has stopped leading'),
  },
  {
    name: 'locks-outlast-a-meeting',
    why: 'each cluster may have granted the same lock',
    patches: [{ file: pause, find: 'hasLock(machine, id))', replace: 'false)' }],
    tests: tests('take the locks'),
  },
  {
    name: 'meeting-ends-all-leases',
    why: 'all keys on leases would expire during a pause',
    patches: [{ file: pause, find: 'hasLock(machine, id))', replace: 'true)' }],
    tests: tests('take the locks'),
  },
  {
    name: 'meeting-stops-backups',
    why: 'members claim the next backup with a key',
    patches: [{ file: pause, find: 'latin1(start).startsWith(backupKeyPrefix)', replace: 'false' }],
    tests: tests('scheduled backups'),
  },
  {
    name: 'newcomer-prolongs-the-pause',
    why: 'the replicas of the other cluster join the chosen one during its last minute',
    patches: [{ file: alarm, find: 'this.mayBeOver = isFirst', replace: '' }],
    tests: tests('until it is cleared'),
  },
  {
    name: 'outdated-file-prolongs-the-pause',
    why: 'a member that was stopped during a pause may return long after it',
    patches: [{ file: alarm, find: 'this.mayBeOver = true', replace: '' }],
    tests: tests('until it is cleared'),
  },
]
