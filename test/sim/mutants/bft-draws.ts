/** Mutants (deliberate bugs) of draws on BFT. Each removes one defence against Byzantine members. */
import type { Mutant } from './mutant.ts'

export const bftDraws: readonly Mutant[] = [
  {
    name: 'draws-cosigned-unverified',
    why: 'members sign a settlement without verifying it, so a Byzantine member chooses the value',
    climate: 'forged draws',
    patches: [
      {
        file: 'src/replica/draws/settlement.ts',
        find: 'await context.sharing.verify({ key: keyOf(shared), drawn })',
        replace: 'true',
      },
    ],
    breaks: ['draws are true'],
  },
  {
    name: 'draws-settled-alone',
    why: 'one member settles a draw by itself, as on Raft',
    climate: 'forged draws',
    patches: [
      {
        file: 'execution/dispatch/draws.ts',
        find: 'number: 6, flag: drawsFlag, bft: false',
        replace: 'number: 6, flag: drawsFlag, bft: true',
      },
    ],
    breaks: ['draws are true'],
  },
  {
    name: 'draws-settled-by-two',
    why: 'two signatures settle a draw, although two members may lie together',
    climate: 'forged draws of seven',
    patches: [{ file: 'src/replica/cosigning/signatures.ts', find: 'faultyOf(members.length) + 1', replace: '2' }],
    breaks: ['draws are true'],
  },
  {
    name: 'round-begun-by-member',
    why: 'a member begins a round as a leader would, and deals a new key to itself alone',
    climate: 'forged draws',
    patches: [
      {
        file: 'execution/dispatch/draws.ts',
        find: 'number: 3, flag: drawsFlag, bft: false',
        replace: 'number: 3, flag: drawsFlag, bft: true',
      },
    ],
    breaks: ['no member steers the rounds'],
  },
  {
    name: 'phase-closed-by-member',
    why: 'a member ends a phase before the honest members have spoken',
    climate: 'forged draws',
    patches: [
      {
        file: 'execution/dispatch/draws.ts',
        find: 'number: 5, flag: drawsFlag, bft: false',
        replace: 'number: 5, flag: drawsFlag, bft: true',
      },
    ],
    breaks: ['no member steers the rounds'],
  },
  {
    name: 'rounds-without-pause',
    why: 'a member keeps all others dealing',
    climate: 'forged draws',
    patches: [{ file: 'execution/draws/schedule.ts', find: 'by === member && untilMs > logTime', replace: 'false' }],
    breaks: ['no member steers the rounds'],
  },
  {
    name: 'statement-in-any-name',
    why: 'a member votes and accuses in the names of honest members',
    climate: 'forged draws',
    patches: [{ file: 'execution/programs/draws.ts', find: 'by !== makers.current', replace: 'false' }],
    breaks: ['the key stays', 'honest dealers stay'],
  },
  {
    name: 'cluster-of-statement-believed',
    why: 'a member names another cluster, and the machine forgets the key as after a restore',
    climate: 'forged draws',
    patches: [
      {
        file: 'execution/programs/draws.ts',
        find: 'statements.want(fields), facts)',
        replace: "statements.want(fields), { ...facts, cluster: fields.bytes('cluster') })",
      },
    ],
    breaks: ['the key stays'],
  },
  {
    name: 'new-key-by-f-votes',
    why: 'the Byzantine members alone replace the key',
    climate: 'forged draws of seven',
    patches: [
      {
        file: 'execution/draws/schedule.ts',
        find: 'votes.length <= faultyAmong',
        replace: 'votes.length < faultyAmong',
      },
    ],
    breaks: ['the key stays'],
  },
  {
    name: 'key-order-unverified',
    why: "members vote for a new key on any member's word",
    climate: 'forged draws',
    patches: [
      {
        file: 'src/replica/draws/key-renewal.ts',
        find: " && this.signerOf(order, shared) === 'operator'",
        replace: '',
      },
    ],
    breaks: ['the key stays'],
  },
  {
    name: 'sharing-replaced-at-threshold',
    why: 'old shares are erased while the new ones may be in the hands of Byzantine members',
    climate: 'forged draws',
    patches: [
      {
        file: 'execution/draws/ceremony.ts',
        find: 'members.length - faultyAmong(members)',
        replace: 'thresholdOf(committee)',
      },
    ],
    breaks: ['enough members hold the key'],
  },
  {
    name: 'bft-threshold-of-two',
    why: 'two members that lie together know every value in advance',
    climate: 'forged draws of seven',
    patches: [{ file: 'execution/draws/ceremony.ts', find: 'return faultyAmong(members) + 1', replace: 'return 2' }],
    breaks: ['too few know nothing'],
  },
  {
    name: 'phases-without-deadline',
    why: 'a member that stays silent holds a round up for ever',
    climate: 'forged draws',
    patches: [
      {
        file: 'execution/draws/schedule.ts',
        find: 'round === null ? Infinity : schedule.deadlineMs',
        replace: 'Infinity',
      },
    ],
    breaks: ['draws come'],
  },
]
