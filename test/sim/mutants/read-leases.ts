/** Mutants (deliberate bugs) of read leases. */
import type { Mutant, TestedMutant } from './mutant.ts'

const grantor = 'src/replica/read-leases/grantor.ts'
const holder = 'src/replica/read-leases/holder.ts'
const ordering = 'src/replica/raft/raft-ordering.ts'
const unapplied = 'src/replica/read-leases/unapplied-writes.ts'
const tests = { file: 'test/replica/read-lease-safety.test.ts' }

export const readLeases: readonly Mutant[] = [
  {
    name: 'commit-ignores-holders',
    why: 'a write is acknowledged while a holder still answers with the value before it',
    climate: 'leased',
    patches: [{ file: grantor, find: 'Math.max(floor, core.matchOf(holder))', replace: 'Infinity' }],
    breaks: ['leases cover commits'],
  },
  {
    name: 'leased-read-ignores-the-tail',
    why: 'a follower answers without an entry that it has acknowledged, and that the leader may have committed',
    climate: 'leased',
    patches: [{ file: holder, find: 'core.isLeader ? core.commitIndex : core.lastIndex', replace: 'core.commitIndex' }],
    breaks: ['leases cover commits'],
  },
  {
    name: 'leased-read-does-not-wait',
    why: 'a holder answers before it has applied the index that the read needs',
    climate: 'leased',
    patches: [{ file: 'src/replica/commands/leased-reads.ts', find: 'index <= appliedIndex()', replace: 'true' }],
    breaks: ['linearizable'],
  },
  {
    name: 'lease-ignores-the-wall-clock',
    why: 'a lease outlasts a sleep of the machine, in which the monotonic clock stands still',
    climate: 'leased',
    patches: [{ file: holder, find: 'Math.abs(clock.wallMs() - lease.sentWallMs) >= leaseMs', replace: 'false' }],
    breaks: ['leases cover commits'],
  },
]

export const testedReadLeases: readonly TestedMutant[] = [
  {
    name: 'leased-read-ignores-the-floor',
    why: 'a holder misses the entries that were committed between its request and the grant',
    patches: [{ file: holder, find: 'Math.max(lease.floor, ', replace: 'Math.max(0, ' }],
    tests,
  },
  {
    name: 'leased-read-skips-its-own-key',
    why: 'a read does not wait for an entry that writes its key',
    patches: [{ file: unapplied, find: ' || writes.keys.has(name)', replace: '' }],
    tests,
  },
  {
    name: 'leased-read-skips-an-expiry',
    why: 'a read does not wait for an entry at whose time its key expires',
    patches: [{ file: unapplied, find: 'machine.outlasts(key, logTime)', replace: 'true' }],
    tests,
  },
  {
    name: 'leased-read-trusts-replaced-entries',
    why: 'a holder judges by entries of an earlier term, in whose place the leader has committed a write of the key',
    patches: [{ file: unapplied, find: 'core.lastTerm !== core.term || ', replace: '' }],
    tests,
  },
  {
    name: 'range-of-a-delete-counts-as-one-key',
    why: 'a read does not wait for an entry that deletes a range with its key',
    patches: [{ file: 'execution/machine/entry-writes.ts', find: 'end === undefined && !fromKey', replace: 'true' }],
    tests: { file: 'test/execution/entry-writes.test.ts' },
  },
  {
    name: 'lease-outlives-its-term',
    why: 'a new leader does not wait for a member that it has heard, although that member still uses its lease',
    patches: [{ file: holder, find: ' || lease.term !== core.term', replace: '' }],
    tests,
  },
  {
    name: 'new-leader-ignores-leases',
    why: 'a new leader commits while a member that it has not heard has a lease of the leader before',
    patches: [{ file: grantor, find: 'if (core.matchOf(id) === 0) return 0', replace: '' }],
    tests,
  },
  {
    name: 'new-leader-overlooks-a-new-member',
    why: 'a new leader does not wait for a holder whose admission it has not applied',
    patches: [{ file: grantor, find: 'core.hasChangesInLog()', replace: 'false' }],
    tests,
  },
  {
    name: 'new-leader-overlooks-the-activation',
    why: 'a new leader that has not applied the flag does not wait for the leases of the leader before',
    patches: [
      {
        file: 'src/replica/read-leases/read-leases.ts',
        find: 'core.termAt(machine.appliedIndex + 1) !== core.term',
        replace: 'false',
      },
    ],
    tests,
  },
  {
    name: 'grant-without-barrier',
    why: 'a leader that is cut off goes on granting leases, which its successor does not wait for',
    patches: [
      {
        file: grantor,
        find: '    barrier({\n',
        replace: '    return this.grant(from, request, arrivedMs)\n    barrier({\n',
      },
    ],
    tests,
  },
  {
    name: 'lease-starts-with-its-grant',
    why: 'a grant that was long on its way lasts longer than the leader honours it',
    patches: [
      {
        file: holder,
        find: 'as SentRequest), floor }',
        replace:
          'as SentRequest), floor, sentMs: this.ports.clock.monotonicMs(), sentWallMs: this.ports.clock.wallMs() }',
      },
    ],
    tests,
  },
  {
    name: 'broken-link-ends-a-grant',
    why: 'a holder whose link has broken still answers, and the leader commits without it',
    patches: [
      {
        file: ordering,
        find: 'this.proposer.linkLost(id)',
        replace: 'this.proposer.linkLost(id)\n    this.readLeases.grantor?.grants.splice(0)',
      },
    ],
    tests,
  },
  {
    name: 'member-that-is-behind-is-renewed',
    why: 'a holder whose disk hangs delays more than one write',
    patches: [
      {
        file: 'src/replica/read-leases/slow-members.ts',
        find: ' && core.matchOf(id) >= (this.timer === undefined ? core.commitIndex : this.lookedBefore)',
        replace: '',
      },
    ],
    tests,
  },
  {
    name: 'removed-holder-answers',
    why: 'a read that has waited for the removal of its member misses the writes after that removal',
    patches: [
      {
        file: 'src/replica/group/group.ts',
        find: "    this.fail(new NitroError('Removed'",
        replace: "    this.leasedReads.applied()\n    this.fail(new NitroError('Removed'",
      },
    ],
    tests,
  },
  {
    name: 'vote-for-an-older-member-at-once',
    why: 'a member that was rolled back during the activation commits while a lease of the leader before lasts',
    patches: [{ file: ordering, find: ' && !this.delays(message)', replace: '' }],
    tests,
  },
  {
    name: 'lost-control-link-drops-results',
    why: 'writes that a follower has forwarded after it replaced its control link are never answered',
    patches: [
      {
        file: 'src/replica/raft/proposer.ts',
        find: "if (this.options.peers.hasSession(id, 'bulk')) return",
        replace: '',
      },
    ],
    tests: { file: 'test/sim/regressions/forwarding.test.ts', only: 'notices later' },
  },
]
