/**
 * Keeps a copy from showing a change twice. Watches do not tell when the log forgets history, so a copy would take both a shared change
 * that is void since then, and what its device has made of it. The second comes from a new writer. So before shared changes and a new
 * writer meet in a copy, the log's floor is read.
 */
import type { Doc } from '../../../crdt/index.ts'
import type { FloorCheck } from '../../../crdt/internal.ts'
import { floorOf, wireSpansOf } from '../../../crdt/internal.ts'
import type { Anchoring } from '../anchoring.ts'
import { openState } from '../log.ts'
import { isShared } from '../shared.ts'

interface Read {
  readonly created: number
  readonly revision: number
  readonly doc: Doc
}

export class LogFloor {
  /** Whatever was made again in the copy was so because of a floor of this revision, or an earlier one. */
  dueAt: number
  private readAt = -1
  /** Whether events were made without the floor that was read last. */
  voids: FloorCheck = () => false
  /** The copy in which that floor has voided an open change. */
  private spoiled: Doc | undefined
  private reading: Promise<Read> | undefined
  private readonly anchoring: Anchoring

  constructor(anchoring: Anchoring) {
    this.anchoring = anchoring
    this.dueAt = anchoring.parts.owner.revision()
  }

  /** A writer has come that began at this revision, or before. */
  newWriter(revision: number): void {
    this.dueAt = Math.max(this.dueAt, revision)
  }

  /** Whether the copy may take what others had at a revision. */
  isClear(revision: number): boolean {
    const { copy, changes } = this.anchoring
    return this.readAt >= revision && !(this.spoiled === copy.doc && changes.isShared)
  }

  /** What the nearest member has, which needs no majority. Void changes are sent, for their refusal renews the copy. */
  read(): Promise<Read> {
    this.reading ??= this.readNow().finally(() => (this.reading = undefined))
    return this.reading
  }

  private async readNow(): Promise<Read> {
    const { parts, copy, changes, sender } = this.anchoring
    const state = await parts.log.read(parts.name, 0, { consistency: 'committed' })
    const doc = openState(state, { replica: 0 })
    if (state.revision >= this.readAt) {
      this.readAt = state.revision
      this.voids = floorOf(doc)
      const spans = changes.all
        .filter(isShared)
        .flatMap(({ writer, from, upTo }) => wireSpansOf(copy.doc, writer.replica, from, upTo))
      this.spoiled = this.voids(spans) ? copy.doc : undefined
      if (this.spoiled !== undefined) sender.hasten()
    }
    return { created: state.created, revision: state.revision, doc }
  }
}
