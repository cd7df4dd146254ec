/**
 * Counts how often each item of a text or list is deleted, so that undo merges with concurrent edits (`walker.ts`).
 * Undoing an insertion (hide) adds one and undoing a deletion (restore) subtracts one, so versions can be visited in
 * any order. An item is visible at zero. Only sequences that contain an undo keep these counts.
 */
import { IntColumn } from '../graph/columns.ts'
import { opKind } from './op-log.ts'
import type { OpLog } from './op-log.ts'
import type { SpanTree } from './span-tree.ts'
import type { UndoIndex } from './undo-index.ts'
import type { EditSink } from './walker.ts'

/** The tree must cover the whole history. */
export class DeletionCounts {
  private readonly tree: SpanTree
  private readonly log: OpLog
  private readonly undoIndex: UndoIndex
  /** By ordinal: -1 for an operation that is not in the tree yet, otherwise how many deletions of an insert are left in the end. */
  private readonly deletions = new IntColumn()

  constructor(tree: SpanTree, log: OpLog, undoIndex: UndoIndex) {
    this.tree = tree
    this.log = log
    this.undoIndex = undoIndex
  }

  /** Makes room for operations up to an ordinal. */
  reserve(ordinals: number): void {
    const { deletions } = this
    if (ordinals <= deletions.length) return
    deletions.reserve(ordinals)
    deletions.data.fill(-1, deletions.length, ordinals)
    deletions.length = ordinals
  }

  /** Must be called when operations are brought into the tree. */
  added(ordinal: number, count: number): void {
    this.deletions.data.fill(0, ordinal, ordinal + count)
  }

  /** Must be called when items have been deleted. */
  deleted(id: number, count: number): void {
    const { data } = this.deletions
    for (let i = id; i < id + count; i++) data[i] = (data[i] as number) + 1
  }

  /** Carries out hides or restores. `lv` and `ordinal` are those of the first one, and `content` is where its content is, if any. */
  applyUndo(lv: number, count: number, ordinal: number, content: number, sink: EditSink): void {
    const { tree, log } = this
    const hides = log.kindOf(lv) === opKind.hide
    tree.recordNothing(ordinal, count)
    this.undoIndex.visit(lv, lv + count, (undo, named, length) => {
      const kind = log.kindOf(named)
      if (kind < 0) return
      const first = log.ordinalOf(named)
      for (let i = 0; i < length;) {
        const offset = undo - lv + i
        const known = (this.deletions.data[first + i] as number) >= 0
        const target = !known ? -1 : kind === opKind.insert ? first + i : tree.targetOf(first + i)
        const left = length - i
        const stretch = target < 0 ? 1 : kind === opKind.insert ? left : tree.stretchOf(first + i, left)
        const size = Math.abs(stretch)
        const back = stretch < 0
        const id = back ? target - size + 1 : target
        if (target >= 0) {
          tree.recordTargets(ordinal + offset + (back ? size - 1 : 0), id, size, back)
          if (hides) this.hide(id, size, sink)
          else this.restore(id, size, content + offset, back, sink)
        }
        i += size
      }
    })
  }

  private hide(id: number, count: number, sink: EditSink): void {
    const { tree } = this
    for (let done = 0; done < count;) {
      tree.seekId(id + done)
      tree.locateEnd()
      const { endPosition } = tree
      const wasThere = !tree.deleted
      const size = tree.change(count - done, 1, 1)
      this.deleted(id + done, size)
      if (wasThere) sink.deleted(endPosition, size)
      done += size
    }
  }

  private restore(id: number, count: number, content: number, back: boolean, sink: EditSink): void {
    const { tree, log } = this
    const { data } = this.deletions
    for (let done = 0; done < count;) {
      const first = id + done
      const last = data[first] === 1
      let same = 1
      while (done + same < count && (data[first + same] === 1) === last) same++
      tree.seekId(first)
      tree.locateEnd()
      const { endPosition } = tree
      const size = tree.change(same, -1, last ? 0 : 2)
      for (let i = first; i < first + size; i++) data[i] = (data[i] as number) - 1
      const from = back ? content + count - done - size : content + done
      if (last) sink.restored(endPosition, log.contentOf(first), size, from, back)
      done += size
    }
  }
}
