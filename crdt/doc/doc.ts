/**
 * A document: named values that any number of replicas change without asking each other.
 *
 *   const doc = new Doc({ replica: 1 })
 *   doc.map('config').set('mode', 'blue')
 *   const bundle = doc.commit()            // bytes for the others: other.apply(bundle)
 *
 * Mutators change the document at once and add to the open bundle; `commit` ends the bundle. Updates are taken in any order and any number
 * of times: an update that comes too early waits. All replicas that have the same events show the same values, and give the same bytes for
 * the same missing events. Two processes must never use the same replica id in one document.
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
import { updateSince, updateUntil } from './encode.ts'
import type { Compress, Decompress } from './envelope.ts'
import { openEnvelope, sealEnvelope } from './envelope.ts'
import { Floor, stableWithin } from './floor.ts'
import { presentGround } from './ground.ts'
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
import { baseVersion, beginWith, floorWithin, settledUpdate } from './settle.ts'
import { TypingReader } from './typing.ts'
import { UndoStack } from './undo.ts'
import { checkIsVersion, compacted, includes, knownVersion, stableFloor } from './versions.ts'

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
  /** The most bytes of updates that wait for events that they build on; 16 MiB unless given. */
  readonly pendingBytesMax?: number
  /** The most updates that wait; 10,000 unless given. */
  readonly pendingUpdatesMax?: number
  /**
   * How much each internal chunk and node holds, 2 to 1024, for tests: with 2 to 5, a short document reaches borders that otherwise only
   * long documents have. By default each chunk and node has the size that is fastest. The capacity changes no value and no bytes.
   */
  readonly capacity?: number
}

/** Which events a replica has: for each replica, how many events of that replica. */
export type Version = VersionVector

/** A document: named values that any number of replicas change without asking each other. */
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

  /** A counter that never goes below zero; only a document has them, because they can't be emptied. */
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
    return valuesOf(this.core.state.forest.roots.values(), {})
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

  /** Ends the open bundle and returns own events not given out before, for others to apply; undefined when there are none. */
  commit(): Uint8Array | undefined {
    return this.core.commit()
  }

  /** Runs mutators and commits. If `run` throws, the changes that it made before stay, and the next commit includes them. */
  transact(run: (doc: this) => void): Uint8Array | undefined {
    run(this)
    return this.commit()
  }

  /** Which events are here. */
  version(): Version {
    return this.core.state.graph.versionVector()
  }

  /** How many events are here, without those that {@link settle} has forgotten. */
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
   * Takes in an update and returns what changed. An update that builds on missing events waits, see {@link pending}. Throws `NotCanonical`
   * or `UnsupportedFormat` for bytes that are no update, `Overloaded` when too much waits, `LimitExceeded` for an event that goes far
   * beyond what there is, `HistoryCompacted` for a compacted document whose beginning is not here, and for an event made without all of the
   * version that this document was compacted at.
   */
  apply(update: Uint8Array): Patch[] {
    if (!ArrayBuffer.isView(update)) throw new NitroError('InvalidArgument', 'an update is a Uint8Array')
    return this.applyAll([update])
  }

  /** Takes in many updates as one change, which is faster than one by one. Throws as {@link apply}; earlier updates stay. */
  applyAll(updates: readonly Uint8Array[]): Patch[] {
    return this.take(updates, new Patcher())
  }

  /** Internal: {@link applyAll} for a document that nobody has seen yet. What has changed is not worked out, and listeners hear nothing. */
  load(updates: readonly Uint8Array[]): void {
    this.take(updates, undefined)
  }

  private take(updates: readonly Uint8Array[], patcher: Patcher | undefined): Patch[] {
    const onBase = (update: Update): void => {
      if (!includes(this.version(), baseVersion(update))) throw compacted()
    }
    return this.core.apply(updates, onBase, patcher)
  }

  /**
   * Tells a listener of every change, of local ones when their bundle ends. Returns a function that removes the listener. An error of a
   * listener is thrown by the call that made the change. The change is made all the same, and the next {@link commit} gives it out.
   */
  on(listener: (change: Change) => void): () => void {
    this.core.listeners.add(listener)
    return () => {
      this.core.listeners.delete(listener)
    }
  }

  /** Takes in all events of another document. Throws `HistoryCompacted` when the other has forgotten events that are missing here. */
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
    this.core.seal()
    const { state } = this.core
    const known = knownVersion(state.graph, version)
    if (!this.reachesBack(known)) throw compacted()
    const doc = this.opened(updateUntil(state, known, this.baseBytes(), this.groundBytes()), { ...this.options })
    doc.core.frozen = true
    return doc
  }

  /**
   * Forgets the history before a version, and all data that only events concurrent with it could need. The version must be stable: every
   * event outside of it, also one still under way, was made by a replica that had all of the version ({@link stableVersion}). It is not
   * enough that all replicas have the version. {@link apply} refuses an event that comes later and was made without all of it. At most 2^24
   * deleted units of texts and lists lose their content. Throws as {@link at}, and `InvalidArgument` when an event that is here, or that
   * waits, shows that the version is not stable.
   */
  compact(stable: Version): void {
    const { state, pending } = this.core
    const then = this.at(stable)
    const version = knownVersion(state.graph, stable)
    state.floor = stableFloor(state.graph, pending, version)
    this.base = { ...this.base, ...baseAt(then.core.state, version) }
    for (const recorder of this.core.recorders) recorder.forgetting()
    compactState(state, version)
  }

  /**
   * Forgets all that lies before a version: events, operations and deleted text. What is left are the values, the names of what can be
   * seen, so that anchors, marks and elements stay where they are, and how many events the newest 1,000 writers had made. The version must
   * be stable as for {@link compact}. An event that takes back another one stays together with it: then the floor lies below the version,
   * see {@link settledAt}. Later {@link apply} refuses with `HistoryCompacted` what it refuses after {@link compact}, an event that takes
   * back a forgotten one, and what a writer makes who is not among the newest. Undo stacks lose the steps with forgotten edits of texts and
   * lists. Throws as {@link compact}, and `InvalidArgument` while there are changes that {@link commit} has not given out.
   */
  settle(stable: Version): void {
    const { core } = this
    core.seal()
    const { state, pending } = core
    const version = knownVersion(state.graph, stable)
    if (!this.reachesBack(version)) throw compacted()
    stableFloor(state.graph, pending, version)
    if (core.keepsEvents) throw new NitroError('InvalidArgument', 'nobody else has the last changes: commit them first')
    const floor = floorWithin(state, pending, version)
    if (floor.size === 0 || !this.reachesBack(floor)) return
    for (const recorder of core.recorders) recorder.forgetting()
    const next = this.opened(settledUpdate(state, this.at(floor).core.state, floor), this.options)
    goOnWith(core, next.core.state)
    this.base = next.base
  }

  /**
   * The greatest version that can be given to {@link compact}. `seen` has one version for each replica that may still make events: what the
   * replica had when it made its last event that was taken in here, empty if it has made none. Every future event then has the result, and
   * so has every event here outside of it. The result is never less than {@link compactedAt}. Throws `InvalidArgument` for what is no
   * version.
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
    return this.base?.version ?? new Map<ReplicaId, number>()
  }

  /** What is known of the floor, below which everything is forgotten: the events of the newest writers there. Empty without a floor. */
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

  /** Another document of this class, with what {@link update} gave. */
  protected opened(update: Uint8Array, options: DocOptions): this {
    const doc = new (this.constructor as new (options: DocOptions) => this)(options)
    doc.begin(update)
    return doc
  }

  /** Fills an empty document with a whole one. */
  private begin(update: Uint8Array): void {
    const { core } = this
    core.apply([update], (start) => {
      this.base = beginWith(start, core.state)
    })
    if (core.state.amended) throw notCanonical('an event with more or fewer parents than it has')
    core.allGiven()
    if (this.pending > 0) throw new NitroError('NotCanonical', 'an encoded document lacks what it builds on')
    if (this.base === undefined) return
    const floor = new Floor(core.state.graph, this.base.version)
    if (floor.breach() !== undefined) throw notCanonical('an event above the base was made without all of it')
    core.state.floor = floor
    if (this.groundBytes() !== this.base.ground) throw notCanonical('a ground of an earlier epoch')
  }

  private update(): Uint8Array {
    this.core.seal()
    return updateSince(this.core.state, new Map(), this.baseBytes(), this.groundBytes())
  }

  private baseBytes(): Uint8Array | undefined {
    return this.base === undefined ? undefined : writeBase(this.base, this.core.state.graph.ground?.counts)
  }

  private groundBytes(): Uint8Array | undefined {
    const { base } = this
    return base?.ground && presentGround(base.ground, this.core.state)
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

/** Goes on with another state that has the same events, some of them forgotten. Throws what is wrong with updates that wait. */
function goOnWith(core: DocCore, state: DocState): void {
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
