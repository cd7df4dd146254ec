/**
 * The local copy of an open document, including uncommitted changes. It can be edited only inside {@link
 * WorkingCopy.change}. The underlying `Doc` can be replaced while the application holds values, undo stacks and
 * listeners.
 */
import { NitroError } from '../../base/index.ts'
import type { Logger, ValueMap } from '../../base/index.ts'
import type { Doc, UndoStack, patchesBetween } from '../../crdt/index.ts'
import { pad } from '../../crdt/internal.ts'
import type { DocumentChange, DocumentUndo } from '../api/index.ts'
import { Subscribers } from '../waiting/index.ts'
import { checkLength, runChange, valueBytesMax } from './checks.ts'
import { snapshotOf } from './snapshot.ts'

/** The events that a local change has produced. */
export interface LocalChange {
  readonly update: Uint8Array
  /** Its first event. */
  readonly from: number
  /** One past its last event. */
  readonly upTo: number
  /** The size of its longest value, in bytes. */
  readonly valueBytes: number
}

export class WorkingCopy {
  /** Unlike the listener, subscribers need no patches. */
  readonly subscribers = new Subscribers()
  private readonly logger: Logger | undefined
  private present: Doc
  /** How many events this writer has made. */
  private made = 0
  private isChanging = false
  /**
   * The state before the current change, saved for rollback if the change fences a root: `Doc.at` cannot restore fenced
   * content.
   */
  private beforeFence: Doc | undefined
  private readonly undos = new Set<ResettingUndoStack>()
  private listener: ((change: DocumentChange) => void) | undefined
  private unlisten: () => void = () => undefined
  /** Notifications that are deferred until the current operation is complete. */
  private notifications: DocumentChange[] = []
  private origin: DocumentChange['origin'] | undefined
  /** Increases whenever the content may have changed. */
  private generation = 0
  private notifiedGeneration = 0
  private lastSnapshot: { readonly generation: number; readonly value: ValueMap } | undefined

  constructor(doc: Doc, logger: Logger | undefined) {
    this.logger = logger
    this.present = doc
    this.guard(doc)
  }

  private guard(doc: Doc): void {
    const { core } = doc
    core.frozen = true
    core.mayBeRebased = true
    core.valueBytesMax = valueBytesMax
    core.beforeFence = () => {
      if (!core.frozen) this.beforeFence ??= this.before(doc)
    }
  }

  /** The document without the change that is being made. */
  private before(doc: Doc): Doc {
    doc.core.seal()
    return doc.at(new Map(doc.version()).set(doc.replica, this.made)).fork(doc.replica)
  }

  get doc(): Doc {
    return this.present
  }

  snapshot(): ValueMap {
    const { generation } = this
    if (this.lastSnapshot?.generation !== generation) {
      this.lastSnapshot = { generation, value: snapshotOf(this.present.value(), this.lastSnapshot?.value) as ValueMap }
    }
    return this.lastSnapshot.value
  }

  /**
   * Runs a change function; returns undefined if it changed nothing. If `run` throws, the change is rolled back. The
   * caller must call {@link notify} afterwards.
   * `isPadded` adds an event without effect to the change.
   */
  change(run: (doc: Doc) => unknown, isPadded = false): LocalChange | undefined {
    const doc = this.present
    if (this.isChanging)
      throw new NitroError('InvalidArgument', 'changes cannot be nested: edit the argument of the outer change')
    const before = doc.events
    this.isChanging = true
    doc.core.frozen = false
    doc.core.longestValueBytes = 0
    let update: Uint8Array | undefined
    try {
      runChange(run, doc)
      const events = doc.events - before
      if (isPadded && events > 0) pad(doc.core, 1)
      update = doc.commit()
      if (update !== undefined && events === 1) checkLength(update.length)
    } catch (error) {
      this.rollBack(doc, before)
      throw error
    } finally {
      doc.core.frozen = true
      this.isChanging = false
      this.beforeFence = undefined
    }
    if (update !== undefined) this.generation++
    const from = this.made
    this.made += doc.events - before
    return update && { update, from, upTo: this.made, valueBytes: doc.core.longestValueBytes }
  }

  private rollBack(doc: Doc, before: number): void {
    doc.core.seal()
    this.notifications = []
    if (doc.events > before) this.put(this.beforeFence ?? this.before(doc))
  }

  /** Applies updates; `taken` runs before the listener is notified. Throws as `Doc.apply`. */
  apply(updates: readonly Uint8Array[], origin: DocumentChange['origin'] = 'remote', taken?: () => void): void {
    const before = this.present.events
    this.origin = origin
    this.present.core.frozen = false
    try {
      this.present.applyAll(updates)
      taken?.()
    } finally {
      this.present.core.frozen = true
      this.origin = undefined
      if (this.present.events !== before) this.generation++
      this.notify()
    }
  }

  /**
   * Replaces the `Doc` with one whose writer has `made` events. `compare` computes the patches between the two. The
   * caller must call {@link notify} afterwards.
   */
  replace(doc: Doc, made: number, compare: typeof patchesBetween): void {
    const before = this.present
    this.made = made
    this.put(doc)
    if (this.listener === undefined) return
    const patches = compare(before, doc)
    if (patches.length > 0) this.notifications.push({ origin: 'remote', patches })
  }

  /** Replaces the `Doc` without computing patches. */
  put(doc: Doc): void {
    this.unlisten()
    this.generation++
    this.present = doc
    this.guard(doc)
    this.listen()
    for (const undo of this.undos) undo.follow(doc)
  }

  /** Sets the listener for completed changes. */
  set onChange(listener: (change: DocumentChange) => void) {
    if (listener === this.listener) return
    this.unlisten()
    this.listener = listener
    this.listen()
  }

  private listen(): void {
    this.unlisten = () => undefined
    if (this.listener === undefined) return
    this.unlisten = this.present.on(({ origin, patches }) => {
      this.notifications.push({ origin: this.origin ?? (origin === 'remote' ? 'remote' : 'local'), patches })
    })
  }

  /** Delivers the deferred notifications. */
  notify(): void {
    const { notifications } = this
    this.notifications = []
    for (const change of notifications) this.listener?.(change)
    if (this.notifiedGeneration === this.generation) return
    this.notifiedGeneration = this.generation
    this.subscribers.notify(this.logger)
  }

  /** Undo and redo edit the document, so they run inside `change`. */
  undoStack(stepsMax: number | undefined, change: (run: () => void) => void): DocumentUndo {
    const undo = new ResettingUndoStack(this.present, stepsMax, change, () => this.undos.delete(undo))
    this.undos.add(undo)
    return undo
  }
}

/** An undo stack that is reset when the `Doc` is replaced, since its steps refer to events of the old one. */
class ResettingUndoStack implements DocumentUndo {
  private stack: UndoStack
  private readonly stepsMax: number | undefined
  private readonly change: (run: () => void) => void
  private readonly gone: () => void

  constructor(doc: Doc, stepsMax: number | undefined, change: (run: () => void) => void, gone: () => void) {
    this.stepsMax = stepsMax
    this.change = change
    this.gone = gone
    this.stack = doc.undoStack(stepsMax)
  }

  follow(doc: Doc): void {
    this.stack.close()
    this.stack = doc.undoStack(this.stepsMax)
  }

  get canUndo(): boolean {
    return this.stack.canUndo
  }

  get canRedo(): boolean {
    return this.stack.canRedo
  }

  undo(): boolean {
    return this.run(() => this.stack.undo())
  }

  redo(): boolean {
    return this.run(() => this.stack.redo())
  }

  private run(step: () => boolean): boolean {
    let isDone = false
    this.change(() => {
      isDone = step()
    })
    return isDone
  }

  close(): void {
    this.stack.close()
    this.gone()
  }
}
