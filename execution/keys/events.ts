/**
 * Iterates over the history of a key space for watches: every change of a key and every event emitted by a program, in
 * log order.
 *
 * A view is one object that is reused for each event of a visit, so callers must not keep it; the bytes that it gives
 * are views too.
 */

import { NitroError } from '../../base/index.ts'
import type { EventKind, EventView, PreviousRecord } from '../format/event.ts'
import { recordKinds } from './records.ts'
import type { RecordId, Records } from './records.ts'
import type { State } from './state.ts'

/** Called for each event; false ends the visit. */
export type EventVisitor = (event: EventView) => boolean

/** Visits the events of a state from a revision on. Throws `Compacted` and `StateDamaged`. */
export function visitEvents(state: State, fromRevision: number, visit: EventVisitor): void {
  const { history } = state
  if (fromRevision < history.compactRevision) throw compacted(history.compactRevision)
  const view = new HistoryView(state)
  for (let index = history.events.placeOf(fromRevision); index < history.events.length; index++) {
    view.index = index
    view.keyText = undefined
    view.record = history.events.at(index)
    if (!visit(view)) return
  }
}

const kindNames: readonly EventKind[] = ['put', 'delete', 'emit']

class HistoryView implements EventView {
  record: RecordId = 0
  index = 0
  keyText: string | undefined
  private readonly state: State
  private readonly records: Records

  constructor(state: State) {
    this.state = state
    this.records = state.records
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
    const { events } = this.state.history
    return this.index + 1 === events.length || this.records.mod(events.at(this.index + 1)) !== this.revision
  }

  value(): Uint8Array {
    return this.state.valueOf(this.record)
  }

  previous(): PreviousRecord | undefined {
    const { records, state } = this
    const older = records.older(this.record)
    if (older === 0 || records.kind(older) !== recordKinds.put || this.revision === state.history.compactRevision) {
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

/** The error for a revision below the compact revision. */
export function compacted(compactRevision: number): NitroError {
  const details = { compactRevision }
  return new NitroError('Compacted', `history begins at revision ${compactRevision}`, { details })
}

/** The error for a revision that has not been reached. */
export function futureRevision(revision: number): NitroError {
  return new NitroError('FutureRevision', `the revision is ${revision}`, { details: { revision } })
}
