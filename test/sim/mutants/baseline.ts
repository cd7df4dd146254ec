/** Mutants (deliberate bugs) of the gate that holds applications' requests until the baseline is on, and of absent members. */
import type { TestedMutant } from './mutant.ts'

const part = 'src/replica/upgrade/baseline.ts'
const replica = 'src/replica/replica.ts'
const tests = (only: string) => ({ file: 'test/node/upgrade/baseline.test.ts', only })

export const baseline: readonly TestedMutant[] = [
  {
    name: 'commands-pass-the-gate',
    why: 'an application writes while the flags that its commands assume are off',
    patches: [{ file: replica, find: '!commandPasses(command)', replace: 'false' }],
    tests: tests('is named by the log'),
  },
  {
    name: 'queries-pass-the-gate',
    why: 'an application reads from a state without the baseline',
    patches: [{ file: replica, find: '!queryPasses(program, method, args)', replace: 'false' }],
    tests: tests('is named by the log'),
  },
  {
    name: 'watches-pass-the-gate',
    why: 'an application watches a state without the baseline',
    patches: [{ file: 'src/replica/group/group.ts', find: ' ?? this.baseline.refusal', replace: '' }],
    tests: tests('is named by the log'),
  },
  {
    name: 'gate-holds-logins',
    why: 'an operator cannot log in to remove the member that keeps the gate closed',
    patches: [{ file: replica, find: '!queryPasses(program, method, args)', replace: 'true' }],
    tests: tests('pass the gate'),
  },
  {
    name: 'held-commands-are-overtaken',
    why: 'a write that was held replaces a later write of the same client',
    patches: [{ file: 'src/node/client-port.ts', find: 'this.hasHeldCommands && ', replace: 'false && ' }],
    tests: tests('overtakes one that was held'),
  },
  {
    name: 'flag-on-before-all-offer-it',
    why: 'a leader switches on what it can do itself, and members of the older release cannot read the log any more',
    patches: [
      {
        file: 'src/replica/raft/proposer.ts',
        find: '    const known = offers()\n',
        replace: '    const known = offers() === undefined ? undefined : [machine.activation.offer]\n',
      },
    ],
    tests: tests('is named by the log'),
  },
  {
    name: 'baseline-waits-for-absent-member',
    why: 'a quorum serves nobody until the last member has come',
    patches: [{ file: part, find: 'isAbsent ? this.baseline : undefined', replace: 'undefined' }],
    tests: tests('without an absent member'),
  },
  {
    name: 'absent-member-offers-everything',
    why: 'a member without WebAssembly is locked out, because it was away',
    patches: [{ file: part, find: 'isAbsent ? this.baseline :', replace: 'isAbsent ? machine?.activation.offer :' }],
    tests: tests('without an absent member'),
  },
  {
    name: 'absent-before-the-first-dial',
    why: 'a running member is locked out, because its link was not up yet',
    patches: [{ file: part, find: 'const absenceMs = 4_000', replace: 'const absenceMs = 0' }],
    tests: tests('whose link comes up late'),
  },
  {
    name: 'refused-member-counts-as-absent',
    why: 'flags come on that a running member of an old release cannot read',
    patches: [{ file: part, find: ' || peers.isTooOld(id)', replace: '' }],
    tests: tests('is not absent'),
  },
  {
    name: 'old-leader-keeps-the-gate-closed',
    why: 'upgraded members serve nobody while a leader of 0.5.0 waits for an absent member',
    patches: [{ file: part, find: 'this.moveLeadership(selfId)', replace: 'return' }],
    tests: tests('takes over from a leader'),
  },
]
