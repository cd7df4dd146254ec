/**
 * Adds the events that only the simulator reports to those of every virtual cluster, and lists the checked properties.
 *
 * A new checker needs a file under this folder, its name in {@link Property}, one line in `standard.ts`, and a test with
 * events that satisfy the property and events that violate it.
 */
import type { Vote } from '../../../consensus/simplex/index.ts'
import type { CallOutcome, MethodCall } from '../../../execution/index.ts'
import type { ReplicaObserver } from '../../../src/replica/index.ts'
import { Checkers as BasicCheckers, listen } from '../../../src/testing/checkers/checkers.ts'
import type { Observations as BasicObservations, Listeners, Report } from '../../../src/testing/checkers/checkers.ts'
import type { BftAction } from './bft/action.ts'
import type { Fact } from './facts.ts'
import type { InterceptedFrame, SentFrame } from './trust/frames.ts'

export type { Final, FinishedRun, Report } from '../../../src/testing/checkers/checkers.ts'

/** The names of the checked properties. Violations and the table of mutants use them. */
export const properties = [
  'election safety',
  'leader append-only',
  'log matching',
  'leader completeness',
  'state machine safety',
  'committed is durable',
  'counted copies exist',
  'what is written stays',
  'promises before answers',
  'stable leader',
  'leases cover commits',
  'batches come once',
  'members sign once',
  'final blocks are durable',
  'members lead in turn',
  'members count once',
  'blocks are shared',
  'entries keep their limits',
  'makers are true',
  'members keep to their fuel',
  'answers keep their quota',
  'honest links stay',
  'flags wait for all',
  'first keys count',
  'receipts are true',
  'honest members prove their answers',
  'signed commands run once',
  'not executed is true',
  'only users write as users',
  'keys stay with their users',
  'operators decide',
  'permissions hold',
  'ended credentials open nothing',
  'replays keep answers',
  'members prove themselves',
  'no plain text once encryption is required',
  'void certificates open nothing',
  'equal state',
  'state survives crashes',
  'damage is repaired',
  'replies after durability',
  'linearizable',
  'revisions rise',
  'acknowledged is kept',
  'exactly once',
  'one history',
  'reads agree',
  'transactions are atomic',
  'lease bound',
  'ended leases stay ended',
  'watch guarantees',
  'grants exclude each other',
  'tokens rise',
  'first come, first served',
  'no lost waiter',
  'every acquire ends',
  'nothing left behind',
  'guarded writes',
  'held is true',
  'signal in time',
  'due times run once',
  'jobs are handed over',
  'wall clock ends no grant',
  'items have one owner',
  'one leader',
  'elections in order',
  'not executed is never seen',
  'calls run at most once',
  'keyed effects are there once',
  'instances are those of the registry',
  'restarts fail no call',
  'keys keep their order',
  'no event is lost',
  'events are appended once',
  'effects of events are there once',
  'dead letters are retried once, for their group',
  'places never go back',
  'delayed events come when due',
  'notices come at most once',
  'settings end equal',
  'documents converge',
  'changes count once',
  'anchored changes stay',
  'refused changes are told',
  'deleted documents stay deleted',
  'folds are right',
  'folds keep values',
  'parts have owners',
  'folds are justified',
  'states keep updates',
  'queues keep their jobs',
  'no job is stranded',
  'jobs take effect once',
  'jobs of a key run in order',
  'jobs of a key run alone',
  'urgent jobs run first',
  'jobs get their attempts',
  'paused queues start no job',
  'counts equal jobs',
  'backlogs are worked off',
  'quotas hold',
  'reserves hold',
  'ranges see pending changes',
  'single services run once',
  'strangers are left alone',
  'only the leader plans',
  'replacements are ready first',
  'crashing releases are rolled back',
  'what is wanted runs',
  'one value for a name',
  'draws are true',
  'the key stays',
  'no part before the commit',
  'too few know nothing',
  'old secrets are erased',
  'honest dealers stay',
  'enough members hold the key',
  'no member steers the rounds',
  'draws come',
  'the version in force answers',
  'modules count each call once',
  'modules begin afresh',
  'modules compute alike',
  'modules keep to their folder',
  'queries of modules change nothing',
  'modules answer',
  'requests end in time',
  'refusals match shortages',
  'progress',
  'convergence',
  'nodes stay up',
] as const

/** One of {@link properties}, or `run` if the run itself failed. */
export type Property = (typeof properties)[number] | 'run'

interface SimulatorObservations {
  /** A node of a BFT cluster sends a vote of its own. */
  voted(node: string, vote: Vote): void
  /** An honest member of a BFT cluster has taken an action other than voting. */
  acted(node: string, action: BftAction): void
  /** A client reports a fact, such as the response to a read or the grant of a lock. */
  told(fact: Fact): void
  /** A node has sent a frame on a link that it has accepted. Only encrypted clusters report this. */
  said(node: string, said: SentFrame): void
  /** A man in the middle has relayed a frame. */
  passed(what: InterceptedFrame): void
  /** A node of this release runs a method of a program in code. `callEnded` follows once the changes are in the state. */
  callBegan(node: string): void
  callEnded(node: string, call: MethodCall, outcome: CallOutcome): void
}

/** The events that checkers can listen to. */
export type Observations = BasicObservations & SimulatorObservations

/** Listens to some events of a run and verifies one property. */
export interface Checker extends Partial<Observations> {
  readonly property: Property
}

/**
 * Listens to some events and maintains a model of the run that several checkers share. It reports no violations itself.
 */
export type Picture = Partial<Observations>

/** Also dispatches the events of BFT members, of workloads and of encrypted links. */
export class Checkers extends BasicCheckers {
  private readonly further: Listeners<SimulatorObservations> = {
    voted: [],
    acted: [],
    told: [],
    said: [],
    passed: [],
    callBegan: [],
    callEnded: [],
  }

  override add<T extends Picture>(one: T): T {
    listen<SimulatorObservations>(this.further, one)
    return super.add(one)
  }

  /** Takes only the names of {@link properties}. */
  override reportOf(property: Property): Report {
    return super.reportOf(property)
  }

  override observer(node: string): ReplicaObserver {
    const { callBegan, callEnded } = this.further
    return {
      ...super.observer(node),
      noted: (notes) => this.acted(node, { kind: 'noted', notes }),
      calls: {
        began: () => callBegan.forEach((each) => each(node)),
        ended: (call, outcome) => callEnded.forEach((each) => each(node, call, outcome)),
      },
    }
  }

  /** Reports a vote that a node of a BFT cluster sends. */
  voted(node: string, vote: Vote): void {
    for (const each of this.further.voted) each(node, vote)
  }

  /** Reports an action of an honest member of a BFT cluster. */
  acted(node: string, action: BftAction): void {
    for (const each of this.further.acted) each(node, action)
  }

  /** Reports a fact that a client of the state engine has received. */
  told(fact: Fact): void {
    for (const each of this.further.told) each(fact)
  }

  /** Reports a frame that a node has sent on a link that it has accepted. */
  said(node: string, said: SentFrame): void {
    for (const each of this.further.said) each(node, said)
  }

  /** Reports a frame that a man in the middle has relayed. */
  passed(what: InterceptedFrame): void {
    for (const each of this.further.passed) each(what)
  }
}
