/**
 * Defines the events that a virtual cluster reports, and dispatches them to the checkers.
 *
 * A checker verifies one property, such as election safety. It is a class that listens to some events and reports each
 * violation. It keeps its own model of the run, never changes the run, and neither waits nor throws.
 */
import type { Entry, Message, Ready } from '../../../consensus/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { ObservedMember, ReplicaObserver } from '../../replica/index.ts'
import type { LogBatch } from '../../disk/index.ts'
import type { History, Operation } from '../history/history.ts'
import type { Violations } from './violations.ts'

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
  /** A node's process has ended: it was stopped, killed, or lost power. */
  down(node: string): void
  /** A node could not be opened, or ended by itself, because its log or identity is damaged or lost. `code` is the error's code. */
  failed(node: string, code: string): void
  /** A fault changed the content of a node's disk: wrong bits, misdirected writes, or lost records. */
  damaged(node: string): void
  /** A client begins an operation. `ended` follows when the client knows the outcome. */
  began(operation: Operation): void
  ended(operation: Operation): void
  /** The run has finished. */
  finished(run: FinishedRun): void
}

/** Listens to some events of a run and verifies one property. */
export interface Checker extends Partial<Observations> {
  readonly property: string
}

/** Listens to some events and maintains a model of the run that several checkers share. It reports no violations itself. */
export type Picture = Partial<Observations>

/** Records a violation of a property. */
export type Report = (what: string) => void

/** The handlers of each event. */
export type Listeners<Events> = { readonly [Name in keyof Events]-?: NonNullable<Events[Name]>[] }

/** Adds the methods of a checker to the handlers of the events with their names. */
export function listen<Events>(listeners: Listeners<Events>, one: Partial<Events>): void {
  for (const name of Object.keys(listeners) as (keyof Events)[]) {
    const handler = one[name]
    if (typeof handler === 'function') listeners[name].push(handler.bind(one) as NonNullable<Events[keyof Events]>)
  }
}

/**
 * Dispatches every event to all listeners in the order in which they were added. Add a shared model before the checkers
 * that read it.
 */
export class Checkers {
  private readonly listeners: Listeners<Observations> = {
    opened: [],
    received: [],
    handsOut: [],
    written: [],
    sent: [],
    leads: [],
    loaded: [],
    discards: [],
    applied: [],
    down: [],
    failed: [],
    damaged: [],
    began: [],
    ended: [],
    finished: [],
  }
  private readonly violations: Violations

  constructor(violations: Violations) {
    this.violations = violations
  }

  /** Adds a checker or a shared model, which receives all later events. Returns it. */
  add<T extends Picture>(one: T): T {
    listen<Observations>(this.listeners, one)
    return one
  }

  /** The function with which a checker of this property reports violations. */
  reportOf(property: string): Report {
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

  /** Reports the end of the run. Checkers then check everything that can be checked only at the end. */
  finished(run: FinishedRun): void {
    for (const each of this.listeners.finished) each(run)
  }
}
