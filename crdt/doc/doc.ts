/** A document that can forget its history. */
import { NitroError } from '../../base/index.ts'
import { completed } from '../graph/versions.ts'
import type { ReplicaId } from '../kernel/dot.ts'
import { baseAt, compactState } from './base.ts'
import type { DocCore } from './core.ts'
import { stableWithin } from './floor.ts'
import type { Patch } from './patches.ts'
import { PlainDoc, openAllKinds } from './plain-doc.ts'
import type { Version } from './plain-doc.ts'
import { prepare } from './receive.ts'
import { floorWithin, settledUpdate } from './settle.ts'
import type { DocState } from './state.ts'
import { TypingReader } from './typing.ts'
import { checkIsVersion, compacted, knownVersion, stableFloor } from './versions.ts'

/** A document: named values that any number of replicas change without asking each other, see `plain-doc.ts`. */
export class Doc extends PlainDoc {
  /** Takes in all events of another document. Throws `HistoryCompacted` when the other has forgotten events that are missing here. */
  override merge(other: Doc): Patch[] {
    return super.merge(other)
  }

  /** See {@link PlainDoc.kept}. */
  static override readonly kept: readonly unknown[] = openAllKinds(new Doc({ replica: 0 }))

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
