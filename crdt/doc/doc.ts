/**
 * The public CRDT document: named values that any number of replicas edit without coordination.
 *
 *   const doc = new Doc({ replica: 1 })
 *   doc.map('config').set('mode', 'blue')
 *   const bundle = doc.commit()            // bytes for the others: other.apply(bundle)
 *
 * Mutators change the document at once and add to the open bundle; `commit` ends the bundle. Updates may be applied in
 * any order and any number of times; one whose dependencies are missing is buffered. Replicas with the same events have
 * the same values, and encode the same events to the same bytes. Two processes must never use the same replica id in
 * one document.
 */
import type { Value } from '../../base/index.ts'
import { NitroError, OptionRules, checkObject } from '../../base/index.ts'
import { notCanonical } from '../codec/errors.ts'
import type { Update } from '../codec/update.ts'
import type { VersionVector } from '../graph/graph.ts'
import { completed } from '../graph/versions.ts'
import type { ReplicaId } from '../kernel/dot.ts'
import { checkReplicaId } from '../kernel/dot.ts'
import type { Base } from './base.ts'
import { baseAt, compactState, writeBase } from './base.ts'
import type { Change } from './core.ts'
import { DocCore } from './core.ts'
import type { DocumentStart } from './encode.ts'
import { updateSince, updateUntil } from './encode.ts'
import type { Compress, Decompress } from './envelope.ts'
import { openEnvelope, sealEnvelope } from './envelope.ts'
import { CompactionFrontier, stableWithin } from './compaction-frontier.ts'
import { currentSnapshot, snapshotHasFractions } from './snapshot.ts'
import type { DocBoundedCounter, DocCounter, DocFlag, DocMultiValue, DocRegister, DocSet, Handle } from './handle.ts'
import type { Patch } from './patches.ts'
import { Patcher } from './patches.ts'
import type { DocMovableList } from './movable-handle.ts'
import type { DocMap, Kind, Places } from './places.ts'
import { handleAt, kinds, valuesOf } from './places.ts'
import { prepare } from './receive.ts'
import type { DocList, DocText } from './sequence-handles.ts'
import type { DocState } from './state.ts'
import type { DocTree } from './tree-handle.ts'
import { baseVersion, beginWith, frontierWithin, settledUpdate } from './settle.ts'
import { TypingReader } from './typing.ts'
import { UndoStack } from './undo.ts'
import { checkIsVersion, compacted, includes, knownVersion, stableFrontier } from './versions.ts'

const docOptionRules = new OptionRules<DocOptions>({
  replica: 'any',
  wallMs: 'any',
  pendingBytesMax: 'numeric',
  pendingUpdatesMax: 'numeric',
  capacity: 'any',
})

/** How a document is opened. */
export interface DocOptions {
  /** The id of this writer, an integer of 32 bits that no other process uses in this document. */
  readonly replica: ReplicaId
  /** Returns wall milliseconds, to order concurrent writes as people would; without it only their causal order counts. */
  readonly wallMs?: () => number
  /** The size limit for updates that are buffered until their dependencies arrive, in bytes. Default 16 MiB. */
  readonly pendingBytesMax?: number
  /** The most updates that are buffered. Default 10,000. */
  readonly pendingUpdatesMax?: number
  /**
   * How much each internal chunk and node holds, 2 to 1024, for tests: with 2 to 5, a short document reaches borders that otherwise only
   * long documents have. By default each chunk and node has the size that is fastest. The capacity changes no value and no bytes.
   */
  readonly capacity?: number
}

/** A version vector: the number of events of each replica that a document has. */
export type Version = VersionVector

/** A document: named values that any number of replicas edit without coordination. */
export class Doc implements Places {
  /**
   * Keeps the shapes of all objects in a document alive, see {@link ByteReader.kept}. Otherwise a program that opens one document after the
   * other, and keeps none in between, runs uncompiled code again and again: merging text then takes five times as long.
   */
  static readonly kept: readonly unknown[] = openAllKinds(new Doc({ replica: 0 }))
  /** Internal. */
  readonly core: DocCore
  protected readonly options: DocOptions
  /** The state that replaces the history before the version at which the document was compacted. */
  protected base: Base | undefined

  /** Opens an empty document. Throws `InvalidArgument`. */
  constructor(options: DocOptions) {
    docOptionRules.check(options, 'Doc')
    checkObject(options, 'what a Doc is given', '{ replica: 1 }')
    checkReplicaId(options.replica)
    const bytes = options.pendingBytesMax ?? 16 * 1024 * 1024
    const updates = options.pendingUpdatesMax ?? 10_000
    const { capacity } = options
    if (capacity !== undefined && !(Number.isInteger(capacity) && capacity >= 2 && capacity <= 1024))
      throw new NitroError('InvalidArgument', `a capacity of ${capacity} is not between 2 and 1024`)
    this.options = options
    this.core = new DocCore(options.replica, options.wallMs ?? (() => 0), { bytes, updates }, capacity)
  }

  /** The id of this writer. */
  get replica(): ReplicaId {
    return this.options.replica
  }

  // --- values ---

  map(name: string): DocMap {
    return this.handle('map', name) as DocMap
  }

  register(name: string): DocRegister {
    return this.handle('register', name) as DocRegister
  }

  multiValue(name: string): DocMultiValue {
    return this.handle('multiValue', name) as DocMultiValue
  }

  counter(name: string): DocCounter {
    return this.handle('counter', name) as DocCounter
  }

  /** A counter that never goes below zero. It cannot be emptied, so it exists only at the root and not inside maps. */
  boundedCounter(name: string): DocBoundedCounter {
    return this.handle('boundedCounter', name) as DocBoundedCounter
  }

  enableWinsFlag(name: string): DocFlag {
    return this.handle('enableWinsFlag', name) as DocFlag
  }

  disableWinsFlag(name: string): DocFlag {
    return this.handle('disableWinsFlag', name) as DocFlag
  }

  addWinsSet(name: string): DocSet {
    return this.handle('addWinsSet', name) as DocSet
  }

  removeWinsSet(name: string): DocSet {
    return this.handle('removeWinsSet', name) as DocSet
  }

  tree(name: string): DocTree {
    return this.handle('tree', name) as DocTree
  }

  text(name: string): DocText {
    return this.handle('text', name) as DocText
  }

  list(name: string): DocList {
    return this.handle('list', name) as DocList
  }

  movableList(name: string): DocMovableList {
    return this.handle('movableList', name) as DocMovableList
  }

  /** All values that are not empty, as one plain value by name. */
  value(): Value {
    return valuesOf(this.core.state.forest.roots.values(), {}, this.core.copies)
  }

  /**
   * Empties a root and raises its epoch, by default by one: concurrent operations of others on the root then have no effect, wherever they
   * arrive. Throws `InvalidArgument` when the epoch is not above the present one.
   */
  fence(kind: Kind, name: string, epoch?: number): void {
    const { place } = this.handle(kind, name)
    this.core.beforeFence?.()
    this.core.fence(place, epoch ?? place.epoch + 1)
  }

  /** The epoch of a root; 0 at first. */
  epoch(kind: Kind, name: string): number {
    return this.handle(kind, name).place.epoch
  }

  // --- exchange ---

  /**
   * Ends the open bundle and returns the local events not returned before, for other replicas to apply; undefined if
   * there are none.
   */
  commit(): Uint8Array | undefined {
    return this.core.commit()
  }

  /** Runs mutators and commits. If `run` throws, the changes that it made before stay, and the next commit includes them. */
  transact(run: (doc: this) => void): Uint8Array | undefined {
    this.core.copies.during(() => run(this))
    return this.commit()
  }

  /** Returns the current version. */
  version(): Version {
    return this.core.state.graph.versionVector()
  }

  /** The number of events, not counting those that {@link settle} has discarded. */
  get events(): number {
    const { graph } = this.core.state
    return graph.length - graph.base
  }

  /** How many updates wait for events that they build on. */
  get pending(): number {
    return this.core.pending.size
  }

  /**
   * The events that a version lacks, as an update. Throws `HistoryCompacted` when some of these events are forgotten, `InvalidArgument` for
   * anything that is not a version.
   */
  since(version: Version): Uint8Array {
    checkIsVersion(version)
    this.core.seal()
    const known = completed(this.core.state.graph, version)
    if (!this.reachesBack(known)) throw compacted()
    return updateSince(this.core.state, known)
  }

  /**
   * Applies an update and returns the patches. An update with missing dependencies is buffered, see {@link pending}.
   * Throws:
   *
   * - `NotCanonical` or `UnsupportedFormat` for invalid bytes;
   * - `Overloaded` if the buffer is full;
   * - `LimitExceeded` for an event that reaches far beyond the existing content;
   * - `HistoryCompacted` for a compacted document whose base version is missing here, and for an event whose author had
   *   not seen all of the version at which this document was compacted.
   */
  apply(update: Uint8Array): Patch[] {
    if (!ArrayBuffer.isView(update)) throw new NitroError('InvalidArgument', 'an update is a Uint8Array')
    return this.applyAll([update])
  }

  /**
   * Applies several updates as one change, which is faster than one by one. Throws as {@link apply}; earlier updates
   * stay applied.
   */
  applyAll(updates: readonly Uint8Array[]): Patch[] {
    return this.take(updates, new Patcher())
  }

  /**
   * Internal: {@link applyAll} without computing patches or notifying listeners, for a document that is still being
   * loaded.
   */
  load(updates: readonly Uint8Array[]): void {
    this.take(updates, undefined)
  }

  private take(updates: readonly Uint8Array[], patcher: Patcher | undefined): Patch[] {
    const onBase = (update: Update): boolean => {
      if (!includes(this.version(), baseVersion(update))) throw compacted()
      return false
    }
    return this.core.apply(updates, onBase, patcher)
  }

  /**
   * Calls a listener for every change; for local ones, when their bundle ends. Returns a function that removes it. If a
   * listener throws, so does the call that made the change. The change still takes effect, and the next {@link commit}
   * returns it.
   */
  on(listener: (change: Change) => void): () => void {
    this.core.listeners.add(listener)
    return () => {
      this.core.listeners.delete(listener)
    }
  }

  /**
   * Applies all events of another document. Throws `HistoryCompacted` if it has discarded events that are missing here.
   */
  merge(other: Doc): Patch[] {
    return this.apply(other.since(this.version()))
  }

  /** A copy for another writer, with the whole history. */
  fork(replica: ReplicaId): this {
    return this.opened(this.update(), { ...this.options, replica })
  }

  // --- history ---

  /**
   * The document as it was at a version, to be read or forked. Throws `InvalidArgument` for a version that has an event but lacks events
   * that this event builds on, `HistoryCompacted` for a version before the compaction.
   */
  at(version: Version): this {
    const doc = this.opened(this.updateAt(version), { ...this.options })
    doc.core.frozen = true
    return doc
  }

  /**
   * Discards the history before a version, and all data that only events concurrent with it could need.
   *
   * The version must be stable: the author of every event outside it, including events in flight, had seen all of it
   * ({@link stableVersion}). It is not enough that all replicas have the version now. {@link apply} refuses later
   * events that break this rule. At most 2^24 deleted units of texts and lists lose their content.
   *
   * Throws as {@link at}, and `InvalidArgument` if an applied or buffered event proves that the version is not stable.
   */
  compact(stable: Version): void {
    const { state, pending } = this.core
    const then = this.at(stable)
    const version = knownVersion(state.graph, stable)
    state.floor = stableFrontier(state.graph, pending, version)
    this.base = { ...this.base, ...baseAt(then.core.state, version) }
    for (const recorder of this.core.recorders) recorder.forgetting()
    compactState(state, version)
  }

  /**
   * Discards everything before a version: events, operations and deleted text. The values remain, as do the ids of
   * visible content (so anchors, marks and elements stay valid) and the event counts of the most recent 1,000 writers.
   *
   * The version must be stable, as for {@link compact}. An event is kept if a retained event undoes it, so the
   * compaction frontier may end up before the version, see {@link settledAt}. Afterwards {@link apply} throws
   * `HistoryCompacted` as after {@link compact}, and also for an undo of a discarded event and for events of a writer
   * whose count was dropped. Undo stacks lose the steps with discarded edits of texts and lists.
   *
   * Throws as {@link compact}, and `InvalidArgument` while there are changes that {@link commit} has not returned.
   */
  settle(stable: Version): void {
    this.settleWith(stable)
  }

  /** `amend` may change the state at the frontier, from which the snapshot is written. */
  private settleWith(stable: Version, amend?: (then: DocCore['state']) => void): void {
    const { core } = this
    core.seal()
    const { state, pending } = core
    const version = knownVersion(state.graph, stable)
    if (!this.reachesBack(version)) throw compacted()
    stableFrontier(state.graph, pending, version)
    if (core.keepsEvents) throw new NitroError('InvalidArgument', 'nobody else has the last changes: commit them first')
    const frontier = frontierWithin(state, pending, version)
    if (frontier.size === 0 || !this.reachesBack(frontier)) return
    for (const recorder of core.recorders) recorder.forgetting()
    const then = this.at(frontier).core.state
    amend?.(then)
    const next = this.opened(settledUpdate(state, then, frontier), this.options)
    replaceState(core, next.core.state)
    this.base = next.base
  }

  /**
   * Returns the greatest version that {@link compact} can safely be given. `seen` has one version for each replica that
   * may still write: its version when it made the last of its events that was applied here, or an empty one if there is
   * none. Every future event, and every existing event outside the result, has seen the result. It is never less than
   * {@link compactedAt}. Throws `InvalidArgument` for an invalid version.
   */
  stableVersion(seen: Iterable<Version>): Version {
    const versions = [...seen]
    for (const version of versions) checkIsVersion(version)
    this.core.seal()
    const { state, pending } = this.core
    const known = versions.map((version) => completed(state.graph, version))
    const stable = stableWithin(state.graph, pending, known)
    return this.reachesBack(stable) ? stable : this.compactedAt
  }

  /** The version at which the history begins; empty when the whole history is here. */
  get compactedAt(): Version {
    return new Map(this.base?.version)
  }

  /**
   * The compaction frontier of {@link settle}, as the event counts of the most recent writers. Empty if no events were
   * discarded.
   */
  get settledAt(): Version {
    return new Map(this.core.state.graph.ground?.counts)
  }

  /** Records the changes from now on, so that they can be undone: the last `stepsMax` bundles at most. */
  undoStack(stepsMax: number = 100): UndoStack {
    return new UndoStack(this.core, stepsMax)
  }

  // --- storage ---

  /** The whole document as bytes, compressed if a function for that is given. */
  encode(compress?: Compress): Uint8Array {
    return sealEnvelope(this.update(), compress)
  }

  /**
   * Opens encoded bytes. Throws `NotCanonical` or `UnsupportedFormat` for bytes that are no document, `LimitExceeded` when more content is
   * forgotten in them than is allowed, `InvalidArgument` when they are compressed by another method than the given one.
   */
  static decode<D extends Doc>(
    this: new (options: DocOptions) => D,
    bytes: Uint8Array,
    options: DocOptions,
    decompress?: Decompress,
  ): D {
    const doc = new this(options)
    doc.begin(openEnvelope(bytes, decompress))
    return doc
  }

  /** Creates another document of this class from the result of {@link update}. */
  protected opened(update: Uint8Array, options: DocOptions): this {
    const doc = new (this.constructor as new (options: DocOptions) => this)(options)
    doc.begin(update)
    return doc
  }

  /** Loads an encoded document into this empty one. */
  private begin(update: Uint8Array): void {
    const { core } = this
    core.apply([update], (start) => {
      this.base = beginWith(start, core.state)
      return true
    })
    if (core.state.amended) throw notCanonical('an event with more or fewer parents than it has')
    core.allGiven()
    if (this.pending > 0) throw new NitroError('NotCanonical', 'an encoded document lacks what it builds on')
    if (this.base === undefined) return
    const frontier = new CompactionFrontier(core.state.graph, this.base.version)
    if (frontier.breach() !== undefined) throw notCanonical('an event above the base was made without all of it')
    core.state.floor = frontier
    if (this.snapshotBytes() !== this.base.ground) throw notCanonical('a ground of an earlier epoch')
  }

  private update(): Uint8Array {
    this.core.seal()
    return updateSince(this.core.state, new Map(), this.start())
  }

  private updateAt(version: Version): Uint8Array {
    this.core.seal()
    const { state } = this.core
    const known = knownVersion(state.graph, version)
    if (!this.reachesBack(known)) throw compacted()
    return updateUntil(state, known, this.start())
  }

  private start(): DocumentStart | undefined {
    const { base } = this
    if (base === undefined) return undefined
    const snapshot = this.snapshotBytes()
    // A fence may have removed the sequences that had them.
    const inSnapshot =
      base.groundHasFractions === true && (snapshot === base.ground || snapshotHasFractions(snapshot as Uint8Array))
    const bytes = writeBase(base, this.core.state.graph.ground?.counts)
    return { base: bytes, snapshot, hasFractions: base.hasFractions || inSnapshot }
  }

  private snapshotBytes(): Uint8Array | undefined {
    const { base } = this
    return base?.ground && currentSnapshot(base.ground, this.core.state)
  }

  private handle(kind: Kind, name: string): Handle {
    return handleAt(this.core, undefined, kind, name)
  }

  /** Whether the history since a version is still here. */
  protected reachesBack(version: Version): boolean {
    return this.base === undefined || includes(version, this.base.version)
  }
}

function openAllKinds(doc: Doc): unknown[] {
  // The objects of an open bundle have shapes, too.
  doc.counter('').add(1)
  doc.text('').insert(0, ' ')
  return (Object.keys(kinds) as Kind[]).map((kind) => doc[kind](''))
}

/** Switches to the compacted state of the same document. Throws if a buffered update is invalid for it. */
function replaceState(core: DocCore, state: DocState): void {
  const old = core.state
  core.pending.renew((update) => prepare(state, update))
  state.clock.observe(old.clock.high, old.clock.low)
  core.state = state
  core.typing = new TypingReader()
  const handles = [...core.handles.values()]
  core.handles.clear()
  for (const handle of handles) {
    handle.moveTo(state.forest.at(handle.place.path()))
    core.handles.set(handle.place, handle)
  }
  for (const recorder of core.recorders) recorder.settled(old)
}
