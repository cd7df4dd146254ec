/** Mutants (deliberate bugs) of BFT consensus. */
import type { Mutant } from './mutant.ts'

/** Bugs that Byzantine members or crashes can exploit. */
export const bft: readonly Mutant[] = [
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
        file: 'consensus/simplex/chain-rules.ts',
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
        find: '    if (epoch !== this.epoch) return this.handleOtherEpoch',
        replace: '    if (epoch > this.epoch) return this.handleOtherEpoch',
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
        find: 'if (this.done.has(id) || this.open.has(id)) {\n',
        replace: 'if (this.open.has(id)) {\n',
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
  {
    name: 'unverified-proof-noted',
    why: 'certificates that were never verified are noted, and believed after a restart',
    climate: 'forgery',
    patches: [
      {
        file: 'consensus/simplex/simplex.ts',
        find: '{ block, proof: verified, vote }',
        replace: 'proposal',
      },
      {
        file: 'consensus/simplex/simplex.ts',
        find: 'of proof) this.verifyAndAccept(certificate)',
        replace: 'of proof) this.certified(certificate)',
      },
    ],
    breaks: ['state machine safety'],
  },
  {
    name: 'clocks-of-certificates',
    why: 'clocks are compared within certificates, so late proposals set them back and log time jumps later',
    climate: 'shifted time',
    patches: [
      {
        file: 'consensus/simplex/simplex.ts',
        find: 'this.clocks.compare(vote, nowMs)',
        replace: 'void vote',
      },
      {
        file: 'consensus/simplex/simplex.ts',
        find: '    round.certify(certificate)\n',
        replace:
          "    round.certify(certificate)\n    const own = kind === 'nullify' ? undefined : round.own[kind]\n    if (own) this.options.ports.middle(medianOf(certificate.votes, 'clock'), own.clock)\n",
      },
      {
        file: 'consensus/simplex/simplex.ts',
        find: 'faultyOf, voteIn }',
        replace: 'faultyOf, medianOf, voteIn }',
      },
      {
        file: 'src/replica/simplex/vote-clock.ts',
        find: 'aheadMsMax = 250',
        replace: 'aheadMsMax = 100',
      },
    ],
    breaks: ['lease bound'],
  },
  {
    name: 'batch-without-limits',
    why: 'voters approve a batch with any number of commands, which all members must then execute',
    climate: 'overload',
    patches: [
      {
        file: 'src/replica/simplex/batches.ts',
        find: "    if (!isWithinEntryLimits(commands, entryHeaderBytes + bodyOf(entry).length)) return 'wait'\n",
        replace: '',
      },
    ],
    breaks: ['entries keep their limits'],
  },
  {
    name: 'oldest-batches-first',
    why: 'leaders take batches as they came, so one sender can fill their blocks',
    climate: 'overload',
    patches: [
      {
        file: 'src/replica/simplex/batches.ts',
        find: 'interleaveBySender(this.candidates(view, taken))',
        replace: 'this.candidates(view, taken)',
      },
    ],
    breaks: ['blocks are shared'],
  },
  {
    name: 'answers-without-quota',
    why: 'a short request makes a member send any amount of batches',
    climate: 'overload',
    patches: [
      {
        file: 'src/replica/simplex/block-sync.ts',
        find: '    this.quota.charge(peer, bytes)\n',
        replace: '',
      },
    ],
    breaks: ['answers keep their quota'],
  },
  {
    name: 'activation-by-own-offer',
    why: 'a member votes for any flag that it has itself, which halts a member that is not upgraded',
    climate: 'early flags',
    patches: [
      {
        file: 'src/replica/simplex/activations.ts',
        find: 'offersOf(configuration(), memberStatus, peers)',
        replace: '[memberStatus.machine.activation.offer]',
      },
    ],
    breaks: ['flags wait for all'],
  },
  {
    name: 'lagging-voter-ends-link',
    why: 'a voter blames the sender of a batch that fails only by its own state or hellos',
    climate: 'early flags',
    patches: [
      {
        file: 'src/replica/simplex/batches.ts',
        find: "if (verdict === 'never')",
        replace: "if (verdict === 'never' || verdict === 'wait')",
      },
    ],
    breaks: ['honest links stay'],
  },
  {
    name: 'finalize-without-block',
    why: 'a member votes to finalize a block that it lacks, so a single honest disk may hold a final block',
    climate: 'withheld',
    patches: [
      {
        file: 'consensus/simplex/simplex.ts',
        find: '    if (!this.availability.isComplete(certificate.hash)) return\n',
        replace: '',
      },
      {
        file: 'consensus/simplex/simplex.ts',
        find: '    this.effects.notes.push(...this.availability.notesUpTo(certificate.hash))\n',
        replace: '',
      },
    ],
    breaks: ['final blocks are durable'],
  },
]
