/**
 * Checks "one history": every revision of the store is the same on every node, was made by one command, and is never
 * reused. The first node that applies a revision defines its content. Every other node, and every loaded state, is
 * compared with that. Versions and create revisions of records must follow their rules, and all nodes must compact the
 * same history at the same index. A loaded state must have each event of the short history that it does not call compacted.
 *
 * This checker keeps the whole history. Other checkers compare the responses to clients with it.
 */
import { text } from '../../../../base/index.ts'
import type { Entry } from '../../../../consensus/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { KeyedRecord } from '../facts.ts'
import { WatchHistory } from './watch.ts'
import type { Change } from './watch.ts'

/** The keys of the workload that have a short history in some runs. */
export const shortPrefix = 't/'

/** A change as the nodes applied it. */
export interface TrueEvent extends Change {
  readonly value: string
  readonly createRevision: number
  readonly version: number
  readonly lease: number
}

/** All changes of one revision. */
export interface TrueRevision {
  readonly events: readonly TrueEvent[]
  /** When the first node had applied the revision, in true time. */
  readonly atMs: number
  readonly node: string
}

interface State extends KeyedRecord {
  readonly gone: boolean
}

/** Watches the events of all state machines. */
export class OneHistory implements Checker {
  readonly property = 'one history'
  /** The newest revision that any node has applied. */
  revision = 0
  /** The newest compact revision on any node. */
  compactRevision = 0
  /** The same for the short history. */
  shortCompactRevision = 0
  /** Whether the history goes back to the beginning. A restored cluster begins with a state instead. */
  whole = true
  /** The same history, in the form that checks of watches use. */
  readonly forWatches: WatchHistory = new WatchHistory()
  /** All compact revisions so far. */
  readonly compactions: Set<number> = new Set()
  private readonly revisions = new Map<number, TrueRevision>()
  private readonly states = new Map<string, State[]>()
  /** The sorted keys of `states`; undefined after a new key was added. */
  private keys: readonly string[] | undefined
  private readonly seen = new Map<string, number>()
  /** How many revisions have changed documents, which have a history of their own (`documents/log.ts`), by node. */
  private readonly documents = new Map<string, number>()
  private readonly compactedAt = new Map<number, { readonly node: string; readonly revision: string }>()
  private readonly nowMs: () => number
  private readonly report: Report

  constructor(nowMs: () => number, report: Report) {
    this.nowMs = nowMs
    this.report = report
  }

  /** The changes of a revision; undefined if the revision is unknown. */
  at(revision: number): TrueRevision | undefined {
    return this.revisions.get(revision)
  }

  /** All revisions so far, in rising order. */
  all(): IterableIterator<[number, TrueRevision]> {
    return this.revisions.entries()
  }

  get(key: string, revision: number): KeyedRecord | undefined {
    const state = this.states.get(key)?.findLast((one) => one.modRevision <= revision)
    return state?.gone === true ? undefined : state
  }

  /** The records of `[start, end)` at a revision, in key order. */
  range(start: string, end: string, revision: number): KeyedRecord[] {
    this.keys ??= [...this.states.keys()].sort()
    const keys = this.keys
    const found: KeyedRecord[] = []
    for (const key of keys) {
      if (key >= end) break
      const record = key < start ? undefined : this.get(key, revision)
      if (record !== undefined) found.push(record)
    }
    return found
  }

  /** Compares the past of a loaded state with the known history. Values are not read, because a fault may damage the next read value. */
  loaded(node: string, machine: Machine): void {
    this.seen.set(node, machine.revision)
    this.documents.set(node, revisionsOf(machine))
    if (machine.revision > this.revision) {
      this.whole &&= machine.revision === 0
      this.revision = machine.revision
    }
    this.compaction(node, machine)
    if (!this.whole || machine.damage !== undefined) return
    const events = new Map<number, TrueEvent[]>()
    if (machine.revision > 0) this.collect(machine, Math.max(1, machine.compactRevision), events, false)
    for (let revision = Math.max(1, machine.compactRevision); revision <= machine.revision; revision++) {
      const isKept = (event: TrueEvent): boolean => canWatch(machine, revision, event)
      this.compare(node, revision, (events.get(revision) ?? []).filter(isKept), false, isKept)
    }
  }

  applied(node: string, _entry: Entry, machine: Machine): void {
    const from = (this.seen.get(node) ?? 0) + 1
    this.seen.set(node, machine.revision)
    this.compaction(node, machine)
    let ofDocuments = revisionsOf(machine) - (this.documents.get(node) ?? 0)
    this.documents.set(node, revisionsOf(machine))
    if (machine.revision < from || machine.compactRevision > from) return
    const events = new Map<number, TrueEvent[]>()
    this.collect(machine, from, events, true)
    for (let revision = from; revision <= machine.revision; revision++) {
      const found = events.get(revision) ?? []
      if (found.length === 0 && --ofDocuments < 0)
        this.report(`${node} has a revision ${revision} that changes nothing`)
      this.compare(node, revision, found, true)
    }
  }

  /** Takes a revision of a node whose machine cannot be observed, such as a real server. */
  reported(node: string, revision: number, events: readonly TrueEvent[]): void {
    this.compare(node, revision, events, true)
  }

  private collect(machine: Machine, from: number, into: Map<number, TrueEvent[]>, values: boolean): void {
    const what = from < shortCompactRevisionOf(machine) ? 'retained' : 'keys'
    machine.visitEvents(
      from,
      (view) => {
        const { revision, kind: type, key, createRevision, version, lease } = view
        const value = values && type !== 'delete' ? text(view.value()) : ''
        const event = { type, key, value, createRevision, version, lease }
        const known = into.get(revision)
        if (known === undefined) into.set(revision, [event])
        else known.push(event)
        return true
      },
      what,
    )
  }

  private compaction(node: string, machine: Machine): void {
    const { appliedIndex, compactRevision } = machine
    const short = shortCompactRevisionOf(machine)
    this.compactRevision = Math.max(this.compactRevision, compactRevision)
    this.shortCompactRevision = Math.max(this.shortCompactRevision, short)
    this.compactions.add(compactRevision).add(short)
    const revision = short === compactRevision ? `${short}` : `${compactRevision} (the short one at ${short})`
    const other = this.compactedAt.get(appliedIndex)
    if (other === undefined) this.compactedAt.set(appliedIndex, { node, revision })
    else if (other.revision !== revision) {
      const where = `at index ${appliedIndex} the history of ${other.node}`
      this.report(`${where} begins at ${other.revision} and that of ${node} at ${revision}`)
    }
  }

  private compare(
    node: string,
    revision: number,
    events: readonly TrueEvent[],
    values: boolean,
    isKept: (event: TrueEvent) => boolean = () => true,
  ): void {
    const known = this.revisions.get(revision)
    if (known === undefined) {
      if (values) this.add(node, revision, events)
      return
    }
    const kept = known.events.filter(isKept)
    const same = events.length === kept.length && events.every((one, i) => equal(one, kept[i], values))
    if (same) return
    const mine = events.map((one) => describe(one, values)).join(', ')
    const theirs = kept.map((one) => describe(one, values)).join(', ')
    this.report(`revision ${revision} is ${theirs} on ${known.node} and ${mine || 'nothing'} on ${node}`)
  }

  private add(node: string, revision: number, events: readonly TrueEvent[]): void {
    this.revisions.set(revision, { events, atMs: this.nowMs(), node })
    this.revision = Math.max(this.revision, revision)
    this.forWatches.add(revision, events)
    if (!this.whole) return
    const changed = new Set<string>()
    for (const event of events) {
      if (event.type === 'emit') continue
      if (changed.has(event.key))
        this.report(`revision ${revision} changes ${event.key} twice: was it given out twice?`)
      changed.add(event.key)
      this.change(node, revision, event)
    }
  }

  private change(node: string, revision: number, event: TrueEvent): void {
    const { type, key, value, createRevision, version, lease } = event
    const before = this.get(key, revision - 1)
    const gone = type === 'delete'
    if (gone && before === undefined) this.report(`${node} deletes ${key}, which is not there, at ${revision}`)
    const expected = gone
      ? { createRevision: 0, version: 0 }
      : { createRevision: before?.createRevision ?? revision, version: (before?.version ?? 0) + 1 }
    if (createRevision !== expected.createRevision || version !== expected.version) {
      const told = `version ${version}, created at ${createRevision}`
      this.report(`${key} at ${revision} has ${told}, not ${expected.version} and ${expected.createRevision}`)
    }
    let states = this.states.get(key)
    if (states === undefined) {
      states = []
      this.states.set(key, states)
      this.keys = undefined
    }
    states.push({ key, value, createRevision, modRevision: revision, version, lease, gone })
  }
}

function equal(a: TrueEvent, b: TrueEvent | undefined, values: boolean): boolean {
  if (a.type !== b?.type || a.key !== b.key || (values && a.value !== b.value)) return false
  return a.createRevision === b.createRevision && a.version === b.version && a.lease === b.lease
}

function describe({ type, key, value, createRevision, version, lease }: TrueEvent, values: boolean): string {
  return `${type} ${key}${values ? `=${value}` : ''} (${createRevision}, ${version}, lease ${lease})`
}

/** Members of the previous release have no short history. */
function shortCompactRevisionOf(machine: Machine): number {
  return (machine as Partial<Machine>).shortCompactRevision ?? machine.compactRevision
}

function canWatch(machine: Machine, revision: number, { key, type }: TrueEvent): boolean {
  const range = { start: key, end: `${key}\0`, emits: type === 'emit' }
  return revision >= shortCompactRevisionOf(machine) || machine.compactionOf(revision, range) === undefined
}

/** How many revisions have changed documents. Members of older releases have none. */
function revisionsOf(machine: Machine): number {
  return (machine as Partial<Machine>).documents?.revisions ?? 0
}
