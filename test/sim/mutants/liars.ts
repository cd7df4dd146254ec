/** Mutants of BFT, where some members lie. */
import type { Mutant } from './mutant.ts'

/** What members that lie must not be able to use. */
export const liars: readonly Mutant[] = [
  {
    name: 'quorum-one-too-small',
    why: 'two of four are a quorum, so a liar and one other make a block final while the rest makes another one',
    climate: 'twins',
    patches: [
      {
        file: 'consensus/simplex/types.ts',
        find: '  return members - faultyOf(members)\n',
        replace: '  return members - faultyOf(members) - 1\n',
      },
    ],
    breaks: ['state machine safety', 'equal state', 'batches come once'],
  },
  {
    name: 'own-votes-forgotten',
    why: 'a member that starts again votes where it may have voted before, and then otherwise',
    climate: 'blackouts',
    patches: [
      {
        file: 'consensus/simplex/voter.ts',
        find: '    return view <= this.forgottenUntil\n',
        replace: '    return view < 0\n',
      },
    ],
    breaks: ['members sign once'],
  },
  {
    name: 'vote-before-sync',
    why: 'a vote leaves before it is durable, and after a crash its member votes otherwise',
    climate: 'blackouts',
    patches: [
      {
        file: 'consensus/simplex/voter.ts',
        find: '    effects.held.push({ to: 0, message })\n',
        replace: '    effects.messages.push({ to: 0, message })\n    effects.held.push({ to: 0, message })\n',
      },
    ],
    breaks: ['members sign once'],
  },
  {
    name: 'finalize-after-nullify',
    why: 'a member makes a block final after it has voted against the view, and others go on without the block',
    climate: 'twins',
    patches: [
      {
        file: 'consensus/simplex/voter.ts',
        find: 'isSplit || own.finalize !== undefined || own.nullify !== undefined) return\n',
        replace: 'isSplit || own.finalize !== undefined) return\n',
      },
    ],
    breaks: ['members sign once'],
  },
  {
    name: 'leaders-own-time',
    why: 'a leader gives its block any time, and a liar ends leases early',
    climate: 'untimely',
    patches: [
      {
        file: 'consensus/simplex/succession.ts',
        find: ' && block.logTime === logTime && block.wallTime === wallTime\n',
        replace: ' && block.logTime + block.wallTime >= Math.min(logTime, wallTime)\n',
      },
    ],
    breaks: ['lease bound'],
  },
  {
    name: 'epochs-mixed',
    why: 'votes of an epoch that is over count in the next one, whose first views have the same numbers',
    climate: 'epochs',
    patches: [
      {
        file: 'consensus/simplex/ballots.ts',
        find: '    if (vote.epoch !== this.epoch || !this.members',
        replace: '    if (!this.members',
      },
      {
        file: 'consensus/simplex/simplex.ts',
        find: '    if (epoch !== this.epoch) return this.meet',
        replace: '    if (epoch > this.epoch) return this.meet',
      },
    ],
    breaks: ['progress', 'convergence', 'state machine safety', 'equal state'],
  },
  {
    name: 'batch-ordered-twice',
    why: 'members take a batch again that was ordered, and only sessions keep its commands from being executed twice',
    climate: 'replays',
    patches: [
      {
        file: 'src/replica/simplex/batches.ts',
        find: 'if (this.done.has(id) || this.open.has(id)) return false\n',
        replace: 'if (this.open.has(id)) return false\n',
      },
      {
        file: 'src/replica/simplex/batches.ts',
        find: 'batches.some((id) => taken.has(id) || this.done.has(id)))\n',
        replace: 'batches.some((id) => taken.has(id)))\n',
      },
    ],
    breaks: ['batches come once'],
  },
  {
    name: 'heir-for-ever',
    why: 'an heir may lead every view, so a liar that has the lead keeps it, and orders nothing',
    climate: 'usurped',
    patches: [{ file: 'consensus/simplex/turns.ts', find: ' && view % this.period !== 0 ?', replace: ' ?' }],
    breaks: ['progress'],
  },
  {
    name: 'read-of-one-member',
    why: 'a member answers linearizable reads without asking what others have made final',
    climate: 'aside',
    patches: [
      {
        file: 'src/replica/simplex/reads.ts',
        find: 'answers.length < quorumOf(voters.length)',
        replace: 'answers.length < Math.sign(quorumOf(voters.length))',
      },
    ],
    breaks: ['linearizable'],
  },
]
