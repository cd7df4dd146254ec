/**
 * Delivers events to a cohort, which is a set of watchers at the same position in the event log.
 *
 * A pass reads the log from the cohort's position, encodes each event once per form that is wanted, and gives each
 * group's events to its watchers. A pass is bounded in events and bytes. It ends between two revisions, or inside a
 * large revision, which is then marked as incomplete for the watchers that got a part of it. A watcher that can't
 * accept more is left behind.
 */
import { ByteWriter, emptyBytes } from '../../../base/index.ts'
import type { NitroError } from '../../../base/index.ts'
import { writeEvent } from '../../../execution/index.ts'
import type { Caller, EventView } from '../../../execution/index.ts'
import type { WatchGroup, Matcher } from './matcher.ts'
import type { EventBuffer, EventSource, WatchOutlet } from './types.ts'

export interface PassSizes {
  /** Number of events after which the pass ends with the current revision. */
  readonly events: number
  /** Encoded bytes after which the pass ends with the current revision. */
  readonly bytes: number
  /** Encoded bytes after which the pass ends at once, even inside a revision. */
  readonly bytesMax: number
}

const defaultPassSizes: PassSizes = { events: 1024, bytes: 256 << 10, bytesMax: 1 << 20 }

/** One open watch. */
export class Watcher {
  readonly id: number
  readonly outlet: WatchOutlet
  readonly group: WatchGroup
  readonly caller: Caller
  /** Bytes that may still be sent to the watcher; the last buffer may take this below 0. */
  creditBytes: number
  /** The cohort that the watcher belongs to; undefined while the watcher is not open yet or has been left behind. */
  cohort: Cohort | undefined = undefined
  /** While left behind: `revision` and `position` of the first event that the watcher has not got. */
  revision = 0
  position = 0
  /** While left behind: whether the watcher has got a part of that revision. */
  midway = false
  isClosed = false

  constructor(id: number, outlet: WatchOutlet, group: WatchGroup, caller: Caller, creditBytes: number) {
    this.id = id
    this.outlet = outlet
    this.group = group
    this.caller = caller
    this.creditBytes = creditBytes
  }

  /** Whether more events may be sent to the watcher. */
  get canTake(): boolean {
    return this.creditBytes > 0 && this.outlet.hasRoom
  }
}

export interface PassEvents {
  given(watcher: Watcher, buffer: EventBuffer): void
  /** A watcher could not accept its events. It leaves the cohort and keeps its old position. */
  leftBehind(watcher: Watcher): void
  /** A watcher must end, because it would miss or misread an event. */
  refused(watcher: Watcher, error: NitroError): void
}

/** Events of one group during a pass. */
class Draft {
  readonly writer = new ByteWriter(512)
  readonly firstRevision: number
  readonly firstPosition: number
  lastRevision = 0
  count = 0

  constructor(event: EventView) {
    this.firstRevision = event.revision
    this.firstPosition = event.position
  }
}

/** An event encoded in the forms that groups ask for, each at most once. */
class EncodedEvent {
  private readonly forms = [0, 1, 2, 3].map(() => new ByteWriter(512))

  clear(): void {
    for (const form of this.forms) form.clear()
  }

  /** The event's bytes; valid until the next event. */
  bytes(event: EventView, first: boolean, previous: boolean): Uint8Array {
    const form = this.forms[(first ? 1 : 0) + (previous ? 2 : 0)] as ByteWriter
    if (form.length === 0) writeEvent(form, event, first, previous)
    return form.view()
  }
}

/** Shared by all passes to reuse its memory, since only one pass runs at a time. */
const encoded = new EncodedEvent()

export class Cohort {
  /** `revision` and `position` of the first event that was not handed out. */
  revision: number
  position: number
  size = 0
  private members = new Map<WatchGroup, Set<Watcher>>()
  /** Groups that got a part of `revision`. */
  private midway = new Set<WatchGroup>()
  private readonly sizes: PassSizes

  constructor(revision: number, position: number, sizes: PassSizes = defaultPassSizes) {
    this.sizes = sizes
    this.revision = revision
    this.position = position
  }

  /** Adds a watcher that is at the cohort's position. */
  add(watcher: Watcher): void {
    const { group } = watcher
    let same = this.members.get(group)
    if (same === undefined) {
      same = new Set()
      this.members.set(group, same)
    }
    same.add(watcher)
    if (watcher.midway) this.midway.add(group)
    watcher.midway = false
    watcher.cohort = this
    this.size++
  }

  remove(watcher: Watcher): void {
    const same = this.members.get(watcher.group)
    if (same?.delete(watcher) !== true) return
    if (same.size === 0) this.members.delete(watcher.group)
    watcher.cohort = undefined
    this.size--
  }

  /** Takes over the watchers of another cohort at the same position, between two revisions. */
  absorb(other: Cohort): void {
    for (const watcher of other.watchers()) this.add(watcher)
    other.members = new Map()
    other.size = 0
  }

  /** A copy of the list of members, so that the cohort may change meanwhile. */
  watchers(): Watcher[] {
    return [...this.members.values()].flatMap((same) => [...same])
  }

  /** Makes one pass. Throws `Compacted` or `StateDamaged`; then no watcher got anything. */
  pass(source: EventSource, matcher: Matcher, events: PassEvents): void {
    if (this.revision < (source.shortCompactRevision ?? 0)) this.endCompacted(source, events)
    if (this.size === 0) return
    const drafts = new Map<WatchGroup, Draft>()
    const from = { revision: this.revision, position: this.position }
    const refusals = new Map<WatchGroup, NitroError>()
    const to = this.collect(source, matcher, drafts, refusals)
    for (const [group, error] of refusals)
      for (const watcher of this.members.get(group) ?? []) events.refused(watcher, error)
    const wasMidway = this.midway
    this.revision = to.revision
    this.position = to.position
    this.midway = new Set()
    for (const [group, draft] of drafts) {
      const more = to.position > 0 && draft.lastRevision === to.revision
      if (more) this.midway.add(group)
      const buffer = { bytes: draft.writer.view(), count: draft.count, more, through: to.revision - 1 }
      const goesOn = wasMidway.has(group)
      // Watchers may hold part of a revision that ended before this draft begins. The draft then also marks that
      // revision's end.
      this.give(
        group,
        buffer,
        draft.firstRevision,
        draft.firstPosition,
        events,
        goesOn && draft.firstRevision === from.revision,
      )
    }
    for (const group of wasMidway) {
      if (drafts.has(group)) continue
      if (to.revision === from.revision) this.midway.add(group)
      else
        this.give(
          group,
          { bytes: emptyBytes, count: 0, more: false, through: to.revision - 1 },
          from.revision,
          from.position,
          events,
          true,
        )
    }
  }

  /** Ends the watchers that would miss an event which the short history has dropped. */
  private endCompacted(source: EventSource, events: PassEvents): void {
    for (const [{ spec }, watchers] of this.members) {
      const error = source.compactionOf?.(this.revision, spec)
      if (error !== undefined) for (const watcher of watchers) events.refused(watcher, error)
    }
  }

  private collect(
    source: EventSource,
    matcher: Matcher,
    drafts: Map<WatchGroup, Draft>,
    refusals: Map<WatchGroup, NitroError>,
  ): { revision: number; position: number } {
    const { revision: fromRevision, position: fromPosition, members, sizes } = this
    let to = { revision: source.revision + 1, position: 0 }
    let visited = 0
    let sizeBytes = 0
    let event: EventView
    const take = (group: WatchGroup): void => {
      const refusal = source.refusalOf?.(event, group.spec)
      if (refusal !== undefined) return void refusals.set(group, refusal)
      let draft = drafts.get(group)
      if (draft === undefined) {
        draft = new Draft(event)
        drafts.set(group, draft)
      }
      const bytes = encoded.bytes(event, draft.lastRevision !== event.revision, group.spec.previous)
      draft.writer.raw(bytes)
      draft.lastRevision = event.revision
      draft.count++
      sizeBytes += bytes.length
    }
    const match = matcher.among(members, take)
    source.visitEvents(
      fromRevision,
      (view) => {
        const { revision, position, lastOfRevision } = view
        if (revision === fromRevision && position < fromPosition) return true
        event = view
        encoded.clear()
        match(view)
        visited++
        const enough = lastOfRevision
          ? visited >= sizes.events || sizeBytes >= sizes.bytes
          : sizeBytes >= sizes.bytesMax
        if (!enough) return true
        to = lastOfRevision ? { revision: revision + 1, position: 0 } : { revision, position: position + 1 }
        return false
      },
      'retained',
    )
    return to
  }

  private give(
    group: WatchGroup,
    buffer: EventBuffer,
    revision: number,
    position: number,
    events: PassEvents,
    midway: boolean,
  ): void {
    const members = this.members.get(group)
    if (members === undefined) {
      this.midway.delete(group)
      return
    }
    for (const watcher of members) {
      if (watcher.canTake) {
        watcher.creditBytes -= buffer.bytes.length
        events.given(watcher, buffer)
        continue
      }
      this.remove(watcher)
      watcher.revision = revision
      watcher.position = position
      watcher.midway = midway
      events.leftBehind(watcher)
    }
  }
}
