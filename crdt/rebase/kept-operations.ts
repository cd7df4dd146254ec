/**
 * Remembers the operations that decide a conflict with a late change, but leave no trace in a snapshot: removals that win,
 * resets of counters, and moves. It keeps no content, and knows places and elements only by hashes.
 *
 * They come from the snapshot, from the history, and from the records of rebases, whose new events cannot show what they first were.
 */
import { ByteWriter, checksum32, utf8 } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { fenceKind } from '../codec/rows.ts'
import type { Row } from '../codec/rows.ts'
import { elementKey } from '../codec/values.ts'
import { dotsOf } from '../doc/collect-spans.ts'
import type { DocCore } from '../doc/core.ts'
import type { TextContent } from '../doc/sequence-types.ts'
import type { DocState, Place } from '../doc/state.ts'
import { hasSeen } from '../graph/ancestry.ts'
import type { Dot } from '../kernel/dot.ts'
import { timeLow } from '../kernel/hlc.ts'
import { Counter, counterOps } from '../types/counter.ts'
import { DisableWinsFlag } from '../types/flags.ts'
import { RemoveWinsSet, setOps } from '../types/sets.ts'
import { dotOf, nodeId } from '../types/tree-move.ts'
import { Tree, treeOps } from '../types/tree.ts'
import { keptKinds, operationBytesMax, readOperations, writeOperations } from './operation-codec.ts'
import type { KeptOperation } from './operation-codec.ts'
import {
  daysKept,
  hashOf,
  keepInSnapshot,
  readFromSnapshot,
  readRecord,
  readSmall,
  recordsIn,
  writeRecord,
} from './reserved.ts'
import { isSame } from './run-list.ts'
import { Substitutes } from './substitutes.ts'

const keys = { snapshot: 'operations', rebase: 'repeats' }

/** An element of a set by its key, a node or an element of a movable list by its id, or '' for a whole cell. */
export type Subject = string | Dot

export class KeptOperations {
  /** An author who has seen these events has seen the resets that are forgotten. */
  readonly forgottenUpTo: readonly Dot[]
  private readonly state: DocState
  private readonly substitutes: Substitutes
  /** The earliest comes first. A substitute's record also has operations that have not arrived yet. */
  private readonly byId = new Map<string, KeptOperation>()
  /** The ids of those that have arrived, by place and key. */
  private readonly arrived = new Map<number, Map<number, Set<string>>>()
  private readonly hashes = new WeakMap<object, number>()

  constructor(state: DocState) {
    const { graph, journal } = state
    this.state = state
    this.substitutes = Substitutes.of({ core: { state } })
    const heads = graph.ground?.heads ?? []
    const kept = readFromSnapshot(state, keys.snapshot, (reader) => decode(reader, heads))
    this.forgottenUpTo = kept?.forgottenUpTo ?? heads
    for (const one of kept?.operations ?? []) this.add(one)
    for (const { key, value } of (recordsIn(state).content as TextContent).marks.items)
      if (key === keys.rebase) for (const one of readRecord(value, readOperations) ?? []) this.add(one)
    for (const row of journal.read(0, graph.length)) if (row.kind !== fenceKind) this.follow(row)
  }

  get(event: Dot): KeptOperation | undefined {
    return this.byId.get(idOf(this.substitutes.originOf(event)))
  }

  on(place: Place, subject: Subject): KeptOperation[] {
    const ids = this.arrived.get(this.hashOf(place))?.get(this.keyOf(subject)) ?? []
    return [...ids].flatMap((id) => this.byId.get(id) ?? [])
  }

  entryFor(kind: number, event: Dot, place: Place, subject: Subject): KeptOperation {
    const { rid, seq } = this.substitutes.originOf(event)
    return { kind, rid, seq, place: this.hashOf(place), key: this.keyOf(subject), high: 0, low: timeLow(0, 0), day: 0 }
  }

  /** The local version of an operation that has arrived. It is below the graph's base if the operation is compacted. */
  lvOf(operation: Dot): number {
    const { rid, seq } = this.substitutes.find(operation, this.substitutes) ?? operation
    return this.state.graph.lvOf(rid, seq)
  }

  add(one: KeptOperation): void {
    const id = idOf(one)
    if (this.byId.has(id) && one.kind !== keptKinds.deletedMove) return
    this.byId.set(id, one)
    if (this.substitutes.find(one, this.substitutes) === undefined) return
    const there = this.arrived.get(one.place) ?? new Map<number, Set<string>>()
    this.arrived.set(one.place, there.set(one.key, (there.get(one.key) ?? new Set<string>()).add(id)))
  }

  private follow({ place: address, position: lv, kind, key, value, high, low }: Row): void {
    const { place, epoch } = this.state.address(address)
    if (epoch !== place.epoch) return
    const { content } = place
    const event = this.state.graph.dotOf(lv)
    if (content instanceof Counter && kind === counterOps.reset)
      this.add(this.entryFor(keptKinds.reset, event, place, ''))
    else if (content instanceof Tree && (kind === treeOps.move || kind === treeOps.delete)) {
      if (!content.log.isSkipped({ ...event, high, low }))
        this.add({ ...this.entryFor(keptKinds.nodeMove, event, place, dotOf(key)), high, low })
    } else if (content instanceof DisableWinsFlag || content instanceof RemoveWinsSet) {
      // Flags number their operations as sets do.
      if (kind === setOps.reset) return this.dropSeen(lv, place)
      const subject = content instanceof RemoveWinsSet ? elementKey(value) : ''
      this.dropSeen(lv, place, subject)
      if (kind === setOps.remove) this.add(this.entryFor(keptKinds.removal, event, place, subject))
    }
  }

  /** Drops the removals that the operation at `lv` replaces. */
  private dropSeen(lv: number, place: Place, subject?: Subject): void {
    const { graph } = this.state
    const there = this.arrived.get(this.hashOf(place)) ?? new Map<number, Set<string>>()
    for (const key of subject === undefined ? there.keys() : [this.keyOf(subject)]) {
      const ids = there.get(key) ?? new Set()
      for (const id of ids) {
        const other = this.lvOf(dotOf(id))
        if (other >= graph.base && !hasSeen(graph, lv, other)) continue
        ids.delete(id)
        this.byId.delete(id)
      }
      if (ids.size === 0) there.delete(key)
    }
  }

  private hashOf(place: Place): number {
    const hash = this.hashes.get(place.content) ?? hashOf(place)
    this.hashes.set(place.content, hash)
    return hash
  }

  private keyOf(subject: Subject): number {
    return checksum32(utf8(typeof subject === 'string' ? subject : idOf(this.substitutes.originOf(subject))))
  }

  /** Puts the recent operations into the state, from which a snapshot is written. Returns their size in bytes. */
  keep(today: number, bytesMax: number): number {
    const { state } = this
    const all = this.withoutRepeats().map((one) => ({ ...one, day: Math.min(one.day || today, today + 1) }))
    const first = all.length - Math.floor(bytesMax / operationBytesMax)
    const stays = ({ day }: KeptOperation, at: number): boolean => at >= first && today - day <= daysKept
    const forgotten = all.findLast((one, at) => one.kind === keptKinds.reset && !stays(one, at))
    const operations = all.filter(stays)
    // For a counter it also matters that there was no reset.
    const isNeeded =
      operations.length > 0 || state.forest.all.some(({ content }) => content instanceof Counter && !content.isEmpty())
    const [head] = dotsOf(state.graph, state.graph.frontier)
    const bytes =
      isNeeded && bytesMax > 0 && head
        ? encode([head, ...(forgotten ? [forgotten] : this.forgottenUpTo)], operations)
        : undefined
    keepInSnapshot(state, keys.snapshot, bytes)
    return bytes?.length ?? 0
  }

  /** Of one writer's operations on one subject, only the last decides. */
  private withoutRepeats(): KeptOperation[] {
    const last = new Map<string, KeptOperation>()
    for (const [id, one] of this.byId) {
      const { kind, place, key, rid } = one
      const group = this.arrived.get(place)?.get(key)?.has(id) === true ? `${kind} ${place} ${key} ${rid}` : id
      if (one.seq > (last.get(group)?.seq ?? -1)) last.set(group, one)
    }
    const wanted = new Set(last.values())
    return [...this.byId.values()].filter((one) => wanted.has(one))
  }
}

/** Makes a record, by one event of the current writer. */
export function recordOperations(core: DocCore, operations: readonly KeptOperation[]): void {
  const writer = new ByteWriter()
  writeOperations(writer, operations)
  writeRecord(core, keys.rebase, writer.take())
}

function idOf({ rid, seq }: Dot): string {
  return nodeId(rid, seq)
}

/** `events` are one head of the snapshot, and then those of `forgottenUpTo`. */
function encode(events: readonly Dot[], operations: readonly KeptOperation[]): Uint8Array {
  const writer = new ByteWriter()
  for (const value of [events.length, ...events.flatMap(({ rid, seq }) => [rid, seq])]) writer.uint(value)
  writeOperations(writer, operations)
  return writer.take()
}

/** Returns undefined if a later compaction has not continued the list. */
function decode(
  reader: ByteReader,
  heads: readonly Dot[],
): { forgottenUpTo: Dot[]; operations: KeptOperation[] } | undefined {
  const events: Dot[] = []
  for (let count = reader.uint(); count > 0; count--) events.push({ rid: reader.uint(), seq: readSmall(reader) })
  if (!heads.some((head) => isSame(head, events[0]))) return undefined
  return { forgottenUpTo: events.slice(1), operations: readOperations(reader) }
}
