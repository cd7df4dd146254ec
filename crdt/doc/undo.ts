/**
 * The undo stack of a document: undoes and redoes this replica's changes, one bundle at a time. An undo consists of new
 * operations, so it merges like any other change. Changes that other replicas have made to the same key, element or
 * text are kept.
 *
 *   registers, maps, sets, flags, counters   get the value they would have without the bundle (cell-undo.ts); a multi-value
 *                                            register gets the last of these values
 *   texts and lists of any kind              the bundle's events are cancelled, so deleted units return with their ids and marks
 *   trees                                    the same (tree-undo.ts)
 *   bounded counters, epochs                 are not undone: the rights may have been transferred
 */
import type { Value } from '../../base/index.ts'
import { KeyedCell } from '../kernel/keyed-cell.ts'
import type { Op } from '../kernel/op.ts'
import { BoundedCounter } from '../types/bounded-counter.ts'
import { Tree } from '../types/tree.ts'
import { CellChange } from './cell-undo.ts'
import type { DocCore, LocalEdit, Recorder } from './core.ts'
import type { SequenceContent } from './sequence.ts'
import { isSequence, undoEdit } from './sequence.ts'
import type { DocState, Place } from './state.ts'
import { TreeChange } from './tree-undo.ts'

/** An undoable edit of a sequence, with the content to restore if compaction has dropped it. */
interface RecordedEdit {
  readonly edit: LocalEdit
  saved: string | readonly Value[] | undefined
}

/** The changes of one bundle, the last change first. */
type Step = (RecordedEdit | CellChange | TreeChange)[]

/** Undoes and redoes this replica's changes, one bundle at a time. It records changes from its creation on. */
export class UndoStack implements Recorder {
  private readonly core: DocCore
  private readonly stepsMax: number
  private undos: Step[] = []
  private redos: Step[] = []
  private open: Step = []
  /** The cells, and keys of cells, that the open step has changed. */
  private readonly cells = new Map<string, CellChange | TreeChange>()
  private kept = false
  /** Where the present step goes: it is a new change, an undo or a redo. */
  private target: 'new' | 'undone' | 'redone' = 'new'

  /** Internal: `Doc.undoStack` creates the stack. */
  constructor(core: DocCore, stepsMax: number) {
    this.core = core
    this.stepsMax = stepsMax
    core.recorders.add(this)
  }

  /** Whether there is something to undo. */
  get canUndo(): boolean {
    return this.open.length > 0 || this.undos.length > 0
  }

  /** Whether there is something to redo: nothing new has been done since the last undo. */
  get canRedo(): boolean {
    return this.redos.length > 0 && this.open.length === 0
  }

  /**
   * Undoes the last bundle with a new one, which `commit` returns like any other. Returns false if there is nothing to
   * undo.
   */
  undo(): boolean {
    return this.run(() => this.undos.pop(), 'undone')
  }

  /** Redoes the bundle that was undone last; false when there is none. */
  redo(): boolean {
    return this.run(() => this.redos.pop(), 'redone')
  }

  /** Stops recording changes, and forgets all recorded ones. */
  close(): void {
    this.core.recorders.delete(this)
    this.undos = []
    this.redos = []
    this.open = []
  }

  operation(place: Place, op: Op): void {
    const { core, cells } = this
    const { content } = place
    // Changes that are undone or redone are recorded already.
    if (this.target !== 'new' || isSequence(content) || content instanceof BoundedCounter) return
    const about = `${place.index} ${content instanceof KeyedCell ? content.keyOf(op) : ''}`
    let change = cells.get(about)
    if (change === undefined) {
      const lv = core.state.graph.length - 1
      change =
        content instanceof Tree
          ? new TreeChange(core, place, content, lv)
          : new CellChange(core, place, content, op, lv)
      cells.set(about, change)
      this.open.push(change)
    }
    if (change instanceof TreeChange) change.note(op)
  }

  edit(edit: LocalEdit): void {
    this.open.push({ edit, saved: undefined })
  }

  forgetting(): void {
    for (const noted of [...this.undos, ...this.redos].flat()) {
      if (noted instanceof CellChange) noted.settle()
      else if (!(noted instanceof TreeChange)) {
        const { sequence, lv, length } = noted.edit
        noted.saved ??= sequence.save?.(lv, lv + length)
      }
    }
  }

  settled(old: DocState): void {
    this.undos = this.moved(this.undos, old)
    this.redos = this.moved(this.redos, old)
  }

  /**
   * Translates steps to the compacted state. The last step with discarded edits is dropped, along with all before it.
   */
  private moved(steps: readonly Step[], old: DocState): Step[] {
    const { graph, forest } = this.core.state
    const left: Step[] = []
    for (const step of [...steps].reverse()) {
      const moved: Step = []
      for (const one of step) {
        if (!('edit' in one)) {
          one.moveTo(forest)
          moved.push(one)
          continue
        }
        const { edit, saved } = one
        const { rid, seq } = old.graph.dotOf(edit.lv)
        // The root has been fenced since.
        if (edit.place.content !== edit.sequence) continue
        if (graph.isForgotten(rid, seq)) return left.reverse()
        const place = forest.at(edit.place.path())
        const sequence = place.content as SequenceContent
        moved.push({ edit: { ...edit, place, sequence, lv: graph.lvOf(rid, seq) }, saved })
      }
      left.push(moved)
    }
    return left.reverse()
  }

  sealed(): void {
    if (this.open.length > 0) this.keep()
  }

  /** Ends a step. */
  private keep(): void {
    this.kept = true
    const step = this.open.reverse()
    this.open = []
    this.cells.clear()
    for (const one of step) if (!('edit' in one)) one.close()
    if (this.target === 'undone') this.redos.push(step)
    else this.undos.push(step)
    if (this.target === 'new') this.redos = []
    if (this.undos.length > this.stepsMax) this.undos.shift()
  }

  private run(next: () => Step | undefined, target: 'undone' | 'redone'): boolean {
    const { core } = this
    core.seal()
    const step = next()
    if (step === undefined) return false
    this.target = target
    core.origin = 'undo'
    try {
      for (const one of step) {
        if ('edit' in one) undoEdit(core, one.edit, one.saved)
        else {
          one.toggle()
          this.open.push(one)
        }
      }
    } finally {
      this.kept = false
      core.seal()
      // Remote changes may have made the step a no-op. Record it anyway, so that undo and redo stay paired.
      if (!this.kept) this.keep()
      core.origin = 'local'
      this.target = 'new'
    }
    return true
  }
}
