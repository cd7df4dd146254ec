/**
 * Defines the events that a virtual cluster reports, and dispatches them to the checkers.
 *
 * A checker verifies one property, such as election safety. It is a class that listens to some events and reports each
 * violation. It keeps its own model of the run, never changes the run, and neither waits nor throws. A new checker
 * needs a file under this folder, its name in {@link Property}, one line in `standard.ts`, and a test with events that
 * satisfy the property and events that violate it.
 */
import type { Entry, Message, Ready } from '../../../consensus/index.ts'
import type { Vote } from '../../../consensus/simplex/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { ObservedMember, ReplicaObserver } from '../../replica/index.ts'
import type { LogBatch } from '../../storage/index.ts'
import type { BftAction } from './bft/action.ts'
import type { Fact } from './facts.ts'
import type { History, Operation } from '../history/history.ts'
import type { InterceptedFrame, SentFrame } from './trust/frames.ts'
import type { Violations } from './violations.ts'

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

/** The content of a key at the end. */
export interface Final {
  readonly value: string
  readonly revision: number
}

/** A finished run. */
export interface FinishedRun {
  readonly history: History
  /** The content of every key at the end, by linearizable reads; undefined if the reads were not answered. */
  readonly finals: ReadonlyMap<string, Final | undefined> | undefined
}

/**
 * The events that checkers can listen to. `node` is the name of a node. The events of one node arrive in the order in
 * which they happened.
 */
export interface Observations {
  /** As in {@link ReplicaObserver}, with the node's name. `loaded` may come before `opened`. */
  opened(node: string, member: ObservedMember): void
  received(node: string, message: Message): void
  handsOut(node: string, ready: Ready): void
  written(node: string, batch: LogBatch): void
  sent(node: string, message: Message): void
  leads(node: string, term: number): void
  loaded(node: string, machine: Machine): void
  discards?(node: string): void
  applied(node: string, entry: Entry, machine: Machine): void
  /** A node of a BFT cluster sends a vote of its own. */
  voted(node: string, vote: Vote): void
  /** An honest member of a BFT cluster has taken an action other than voting. */
  acted(node: string, action: BftAction): void
  /** A node's process has ended: it was stopped, killed, or lost power. */
  down(node: string): void
  /** A node could not be opened, or ended by itself, because its log or identity is damaged or lost. `code` is the error's code. */
  failed(node: string, code: string): void
  /** A fault changed the content of a node's disk: wrong bits, misdirected writes, or lost records. */
  damaged(node: string): void
  /** A client begins an operation. `ended` follows when the client knows the outcome. */
  began(operation: Operation): void
  ended(operation: Operation): void
  /** A client reports a fact, such as the response to a read or the grant of a lock. */
  told(fact: Fact): void
  /** A node has sent a frame on a link that it has accepted. Only encrypted clusters report this. */
  said(node: string, said: SentFrame): void
  /** A man in the middle has relayed a frame. */
  passed(what: InterceptedFrame): void
  /** The run has finished. */
  finished(run: FinishedRun): void
}

/** Listens to some events of a run and verifies one property. */
export interface Checker extends Partial<Observations> {
  readonly property: Property
}

/**
 * Listens to some events and maintains a model of the run that several checkers share. It reports no violations itself.
 */
export type Picture = Partial<Observations>

/** Records a violation of a property. */
export type Report = (what: string) => void

type Handlers = Required<Observations>

type Listeners = { readonly [Name in keyof Handlers]: Handlers[Name][] }

/**
 * Dispatches every event to all listeners in the order in which they were added. Add a shared model before the checkers
 * that read it.
 */
export class Checkers {
  private readonly listeners: Listeners = {
    opened: [],
    received: [],
    handsOut: [],
    written: [],
    sent: [],
    leads: [],
    loaded: [],
    discards: [],
    applied: [],
    voted: [],
    acted: [],
    down: [],
    failed: [],
    damaged: [],
    began: [],
    ended: [],
    told: [],
    said: [],
    passed: [],
    finished: [],
  }
  private readonly violations: Violations

  constructor(violations: Violations) {
    this.violations = violations
  }

  /** Adds a checker or a shared model, which receives all later events. Returns it. */
  add<T extends Picture>(one: T): T {
    for (const name of Object.keys(this.listeners) as (keyof Observations)[]) this.listen(name, one)
    return one
  }

  private listen<Name extends keyof Observations>(name: Name, one: Picture): void {
    const handler = one[name]
    if (handler !== undefined) this.listeners[name].push(handler.bind(one) as Handlers[Name])
  }

  /** The function with which a checker of this property reports violations. */
  reportOf(property: Property): Report {
    return (what) => this.violations.add(property, what)
  }

  /** Makes the observer of one node. */
  observer(node: string): ReplicaObserver {
    const { opened, received, handsOut, written, sent, leads, loaded, discards, applied } = this.listeners
    return {
      opened: (member) => {
        for (const each of opened) each(node, member)
      },
      received: (message) => {
        for (const each of received) each(node, message)
      },
      handsOut: (ready) => {
        for (const each of handsOut) each(node, ready)
      },
      written: (batch) => {
        for (const each of written) each(node, batch)
      },
      sent: (message) => {
        for (const each of sent) each(node, message)
      },
      leads: (term) => {
        for (const each of leads) each(node, term)
      },
      noted: (notes) => this.acted(node, { kind: 'noted', notes }),
      loaded: (machine) => {
        for (const each of loaded) each(node, machine)
      },
      missedWakeUp: (part) => this.violations.add('progress', `${part} of ${node} has work, but nothing has woken it`),
      discards: () => {
        for (const each of discards) each(node)
      },
      applied: (entry, machine) => {
        for (const each of applied) each(node, entry, machine)
      },
    }
  }

  /** Reports a vote that a node of a BFT cluster sends. */
  voted(node: string, vote: Vote): void {
    for (const each of this.listeners.voted) each(node, vote)
  }

  /** Reports an action of an honest member of a BFT cluster. */
  acted(node: string, action: BftAction): void {
    for (const each of this.listeners.acted) each(node, action)
  }

  /** Reports that a node's process has ended. */
  down(node: string): void {
    for (const each of this.listeners.down) each(node)
  }

  /** Reports that a node has found its log or identity damaged or lost. */
  failed(node: string, code: string): void {
    for (const each of this.listeners.failed) each(node, code)
  }

  /** Reports that a fault changed the content of a node's disk. */
  damaged(node: string): void {
    for (const each of this.listeners.damaged) each(node)
  }

  /** Reports that a client began an operation. */
  began(operation: Operation): void {
    for (const each of this.listeners.began) each(operation)
  }

  /** Reports that a client knows the outcome of an operation. */
  ended(operation: Operation): void {
    for (const each of this.listeners.ended) each(operation)
  }

  /** Reports a fact that a client of the state engine has received. */
  told(fact: Fact): void {
    for (const each of this.listeners.told) each(fact)
  }

  /** Reports a frame that a node has sent on a link that it has accepted. */
  said(node: string, said: SentFrame): void {
    for (const each of this.listeners.said) each(node, said)
  }

  /** Reports a frame that a man in the middle has relayed. */
  passed(what: InterceptedFrame): void {
    for (const each of this.listeners.passed) each(what)
  }

  /** Reports the end of the run. Checkers then check everything that can be checked only at the end. */
  finished(run: FinishedRun): void {
    for (const each of this.listeners.finished) each(run)
  }
}
