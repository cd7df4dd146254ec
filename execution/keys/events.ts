/**
 * Iterates over the history of a key space for watches: every change of a key and every event emitted by a program, in
 * log order.
 *
 * A view is one object that is reused for each event of a visit, so callers must not keep it; the bytes that it gives
 * are views too.
 */

import { NitroError } from '../../base/index.ts'
import type { Bounds } from '../format/bounds.ts'
import type { EventKind, EventView, PreviousRecord } from '../format/event.ts'
import type { History } from './history.ts'
import { recordKinds } from './records.ts'
import type { RecordId, Records } from './records.ts'
import type { State } from './state.ts'

/** Called for each event; false ends the visit. */
export type EventVisitor = (event: EventView) => boolean

/**
 * Visits the events of a state from a revision on, without those that the short history has dropped. Throws `Compacted` and
 * `StateDamaged`.
 */
export function visitEvents(state: State, fromRevision: number, visit: EventVisitor): void {
  const { history } = state
  if (fromRevision < history.compactRevision) throw compacted(history.compactRevision)
  const view = new HistoryView(state, fromRevision)
  while (view.advance()) if (!visit(view)) return
}

/** A position in the events of one history. */
class Cursor {
  readonly history: History
  /** 0 at the end. */
  record: RecordId = 0
  private index: number

  constructor(history: History, fromRevision: number) {
    this.history = history
    this.index = history.events.placeOf(Math.max(fromRevision, history.compactRevision))
    this.advance()
  }

  advance(): void {
    const { events } = this.history
    this.record = this.index < events.length ? events.at(this.index++) : 0
  }
}

const kindNames: readonly EventKind[] = ['put', 'delete', 'emit']

/** Merges the main history and the short one. */
class HistoryView implements EventView {
  private record: RecordId = 0
  /** That of the record's history. */
  private compactRevision = 0
  private keyText: string | undefined
  private readonly main: Cursor
  private readonly short: Cursor
  private readonly state: State
  private readonly records: Records

  constructor(state: State, fromRevision: number) {
    this.state = state
    this.records = state.records
    this.main = new Cursor(state.history, fromRevision)
    this.short = new Cursor(state.short.history, fromRevision)
  }

  /** Moves to the next event. False if there is none. */
  advance(): boolean {
    const { next } = this
    this.record = next.record
    this.compactRevision = next.history.compactRevision
    this.keyText = undefined
    next.advance()
    return this.record !== 0
  }

  private get next(): Cursor {
    const { main, short } = this
    if (short.record === 0) return main
    return main.record !== 0 && this.records.compare(main.record, short.record) < 0 ? main : short
  }

  get revision(): number {
    return this.records.mod(this.record)
  }

  get position(): number {
    return this.records.position(this.record)
  }

  get kind(): EventKind {
    return kindNames[this.records.kind(this.record)] as EventKind
  }

  get key(): string {
    return (this.keyText ??= this.state.keys.text(this.records.key(this.record)))
  }

  get keyBytes(): Uint8Array {
    return this.state.keys.view(this.records.key(this.record))
  }

  get createRevision(): number {
    return this.records.create(this.record)
  }

  get version(): number {
    return this.records.version(this.record)
  }

  get lease(): number {
    return this.records.lease(this.record)
  }

  get lastOfRevision(): boolean {
    const { record } = this.next
    return record === 0 || this.records.mod(record) !== this.revision
  }

  value(): Uint8Array {
    return this.state.valueOf(this.record)
  }

  previous(): PreviousRecord | undefined {
    const { records, state } = this
    const older = records.older(this.record)
    if (older === 0 || records.kind(older) !== recordKinds.put || this.revision === this.compactRevision) {
      return undefined
    }
    return {
      createRevision: records.create(older),
      modRevision: records.mod(older),
      version: records.version(older),
      lease: records.lease(older),
      value: state.valueOf(older),
    }
  }
}

/** The error for a revision below the compact revision. `isShort` says that the main history reaches further back. */
export function compacted(compactRevision: number, isShort = false): NitroError {
  const details = isShort ? { compactRevision, shortHistory: true } : { compactRevision }
  const what = isShort ? 'the range has keys with a short history, which' : 'history'
  return new NitroError('Compacted', `${what} begins at revision ${compactRevision}`, { details })
}

/** The error for a read or watch of a range from this revision on, if a change that it needs was dropped. */
export function compactionOf(
  state: State,
  revision: number,
  bounds: Bounds,
  seesEmitted = false,
): NitroError | undefined {
  const first = state.short.compactRevisionOf(bounds, seesEmitted)
  return revision < first ? compacted(first, first > state.history.compactRevision) : undefined
}

/** The error for a revision that has not been reached. */
export function futureRevision(revision: number): NitroError {
  return new NitroError('FutureRevision', `the revision is ${revision}`, { details: { revision } })
}
