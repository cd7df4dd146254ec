/**
 * An index of which events of a text or list were undone, and by which events. A hide or restore (op-log.ts) targets an
 * earlier event of the same author. An author's events arrive in order, so all replicas agree on whether an undo is
 * valid, and which one came first.
 *
 * An undo is itself an event and can be undone, which is a redo. So each event has a chain of undos, and is in effect
 * if the length of that chain is even.
 *
 *   target             is undone by
 *   insert             hide
 *   delete             restore
 *   hide               restore; or another hide, if it hid neither an insert nor a deletion but, say, a mark
 *   restore            hide
 *   an event of another value, or one that is already undone: nothing happens
 */
import { IntColumn } from '../graph/columns.ts'
import type { CausalGraph } from '../graph/graph.ts'
import { opKind } from './op-log.ts'
import type { OpLog } from './op-log.ts'

/** Called for the events `[undo, undo + length)`, which undo the events from `named` on. */
export type UndoVisit = (undo: number, named: number, length: number) => void

export class UndoIndex {
  private readonly graph: CausalGraph
  private readonly log: OpLog
  /** All operations of the log with smaller LVs have been looked at. */
  private seen = 0
  /** Ranges in order of the undo events: the LV of the first undo, the LV of its target, and the length. */
  private readonly undos = new IntColumn()
  private readonly named = new IntColumn()
  private readonly lengths = new IntColumn()
  /** 1 for ranges that undo neither inserts nor deletions. */
  private readonly aside = new IntColumn()
  /** The same ranges in order of their targets: the LV of the first target, and the index in the columns above. */
  private readonly names = new IntColumn()
  private readonly places = new IntColumn()

  constructor(graph: CausalGraph, log: OpLog) {
    this.graph = graph
    this.log = log
  }

  /** Calls `visit` for the valid hides and restores with LVs in `[start, end)`, in order. */
  visit(start: number, end: number, visit: UndoVisit): void {
    this.catchUp()
    const { undos, named, lengths } = this
    for (let i = Math.max(0, undos.floor(start)); i < undos.length && undos.at(i) < end; i++) {
      const from = Math.max(start, undos.at(i))
      const length = Math.min(end, undos.at(i) + lengths.at(i)) - from
      if (length > 0) visit(from, named.at(i) + from - undos.at(i), length)
    }
  }

  /** The event that undid this one; -1 for none. */
  undoOf(lv: number): number {
    const index = this.names.floor(lv)
    if (index < 0) return -1
    const place = this.places.at(index)
    const offset = lv - this.names.at(index)
    return offset < this.lengths.at(place) ? this.undos.at(place) + offset : -1
  }

  /** Whether an event is undone: now, or at a version that includes it. */
  isUndone(lv: number, version?: readonly number[]): boolean {
    this.catchUp()
    let taken = false
    for (let undo = this.undoOf(lv); undo >= 0; undo = this.undoOf(undo)) {
      if (version !== undefined && !this.graph.includes(version, undo)) break
      taken = !taken
    }
    return taken
  }

  /** The last event in an event's chain, which the next undo or redo must target. */
  latest(lv: number): number {
    this.catchUp()
    let last = lv
    for (let undo = this.undoOf(lv); undo >= 0; undo = this.undoOf(undo)) last = undo
    return last
  }

  /** The kind of operation that can undo an event. */
  kindFor(lv: number): typeof opKind.hide | typeof opKind.restore {
    const kind = this.log.kindOf(lv)
    if (kind === opKind.hide) return this.isAside(lv) ? opKind.hide : opKind.restore
    return kind === opKind.delete || kind === opKind.deleteBack ? opKind.restore : opKind.hide
  }

  /** Whether a hide undoes only marks and the like. */
  private isAside(lv: number): boolean {
    const index = this.undos.floor(lv)
    return index >= 0 && lv < this.undos.at(index) + this.lengths.at(index) && this.aside.at(index) === 1
  }

  private catchUp(): void {
    const { log, graph } = this
    if (this.seen >= log.end) return
    const end = log.end
    for (let lv = log.takeBackFrom(this.seen, end); lv < end; lv = log.takeBackFrom(lv, end)) {
      const run = log.firstRunFrom(lv)
      const stop = log.lvs.at(run) + log.lengthOf(run)
      while (lv < stop) {
        // A range in which both the undo events and their targets have consecutive LVs.
        const { rid, seq } = graph.dotOf(lv)
        const back = log.positions.at(run)
        const named = back > seq ? -1 : graph.lvOf(rid, seq - back)
        let length = Math.min(stop, graph.endOfRun(graph.runAt(lv))) - lv
        if (named >= 0) {
          length = Math.min(length, graph.endOfRun(graph.runAt(named)) - named)
          this.note(lv, named, length, log.kinds.at(run))
        }
        lv += length
      }
    }
    this.seen = end
  }

  private note(lv: number, named: number, count: number, kind: number): void {
    const { names } = this
    for (let done = 0; done < count;) {
      const from = named + done
      // A range of events of one kind, of which either all or none are undone.
      let length = Math.min(count - done, this.endOfKind(from) - from)
      const next = names.floor(from) + 1
      if (next < names.length) length = Math.min(length, names.at(next) - from)
      if (this.undoOf(from) >= 0) {
        const place = this.places.at(next - 1)
        length = Math.min(length, names.at(next - 1) + this.lengths.at(place) - from)
      } else if (this.kindFor(from) === kind) this.add(lv + done, from, length, next)
      done += length
    }
  }

  /** The end of the range of events that are undone in the same way as this one. */
  private endOfKind(lv: number): number {
    const { log, undos } = this
    const run = log.firstRunFrom(lv)
    if (run === log.runs) return this.graph.length
    if (log.lvs.at(run) > lv) return log.lvs.at(run)
    const end = log.lvs.at(run) + log.lengthOf(run)
    if (log.kinds.at(run) !== opKind.hide) return end
    const index = undos.floor(lv)
    const stretchEnd = index < 0 ? 0 : undos.at(index) + this.lengths.at(index)
    if (lv < stretchEnd) return stretchEnd
    return index + 1 < undos.length ? Math.min(end, undos.at(index + 1)) : end
  }

  private add(lv: number, named: number, length: number, index: number): void {
    const kind = this.log.kindOf(named)
    const aside = kind === -1 || (kind === opKind.hide && this.isAside(named))
    this.names.insert(index, named)
    this.places.insert(index, this.undos.length)
    this.undos.push(lv)
    this.named.push(named)
    this.lengths.push(length)
    this.aside.push(aside ? 1 : 0)
  }
}
