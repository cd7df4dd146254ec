/** Mutants (deliberate bugs) of noticing and ending differences between members. */
import type { Mutant } from './mutant.ts'

const alarm = 'src/replica/divergence/divergence.ts'
const exchange = 'src/replica/divergence/hash-exchange.ts'
const programs = 'execution/user-programs/user-programs.ts'
const raft = 'differing programs'
const bft = 'differing programs on BFT'

export const divergence: readonly Mutant[] = [
  {
    name: 'idle-log-not-compared',
    why: 'a difference in the last entries stays unnoticed until more are written',
    climate: raft,
    patches: [{ file: alarm, find: 'exchange.paused(machine, nowMs)', replace: 'void 0' }],
    breaks: ['differences are noticed'],
  },
  {
    name: 'busy-log-not-compared',
    why: 'members compare only when the log pauses, which it never does under load',
    climate: raft,
    patches: [{ file: exchange, find: 'period !== this.period', replace: 'false' }],
    breaks: ['differences are noticed'],
  },
  {
    name: 'result-not-hashed',
    why: 'a differing result is forgotten with the answers of its session',
    climate: raft,
    patches: [{ file: programs, find: 'mixChain(ofResult, ', replace: 'mixChain(0, ' }],
    breaks: ['differences are noticed'],
  },
  {
    name: 'leases-not-hashed',
    why: 'a differing lease is forgotten when it ends',
    climate: bft,
    patches: [{ file: programs, find: 'ofLeases, leases.counter', replace: '0, 0' }],
    breaks: ['differences are noticed'],
  },
  {
    name: 'alarm-needs-a-majority',
    why: 'states of which none has a majority are all served',
    climate: raft,
    patches: [{ file: alarm, find: 'if (dispute !== undefined) return', replace: 'if (dispute?.isOutvoted) return' }],
    breaks: ['differences are noticed'],
  },
  {
    name: 'alarm-forgotten',
    why: 'a restarted member serves its doubtful state, and stops again',
    climate: raft,
    patches: [{ file: 'src/replica/replica.ts', find: 'await this.alarmFile.load()', replace: '' }],
    breaks: ['differences are noticed', 'a member stops once'],
  },
  {
    name: 'doubtful-state-read',
    why: 'a member with an alarm answers reads',
    climate: raft,
    patches: [{ file: 'src/replica/commands/intake.ts', find: '!isPartOfLogin(program, method)', replace: 'false' }],
    breaks: ['doubtful members refuse'],
  },
  {
    name: 'doubtful-state-sent',
    why: 'a snapshot makes a majority for the state of whoever leads',
    climate: raft,
    patches: [{ file: alarm, find: "return stage === 'followed' ||", replace: 'return true ||' }],
    breaks: ['differences are noticed'],
  },
  {
    name: 'last-call-blamed',
    why: 'a call that only follows the differing one is named',
    climate: raft,
    patches: [
      {
        file: 'src/replica/divergence/origin-search.ts',
        find: 'this.found.push(own)',
        replace: 'this.found.push(this.calls.at(probe.places.at(-1)))',
      },
    ],
    breaks: ['the first call is named'],
  },
  {
    name: 'chosen-state-dropped',
    why: 'the chosen state is taken for outdated, because it is no newer than the wrong one',
    climate: raft,
    patches: [
      { file: 'src/replica/snapshots/state-exchange.ts', find: ' && received.chosenFrom === undefined', replace: '' },
    ],
    breaks: ['the chosen state wins'],
  },
  {
    name: 'one-liar-raises-the-alarm',
    why: 'false hashes of one member stop the others while an honest one is down',
    climate: bft,
    patches: [{ file: 'src/replica/divergence/comparison.ts', find: 'open[faulty]', replace: 'open[0]' }],
    breaks: ['no false alarm'],
  },
  {
    name: 'liar-chooses-a-state',
    why: 'members follow a choice that no operator has signed',
    climate: bft,
    patches: [{ file: 'src/replica/divergence/choices.ts', find: ' && this.isAuthorized(choice)', replace: '' }],
    breaks: ['differences are noticed', 'doubtful members refuse'],
  },
]
