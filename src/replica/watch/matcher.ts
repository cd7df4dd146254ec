/**
 * Finds the watchers that match an event. Watchers with the same keys and options form a group. Each event is looked up
 * once: its key in a map of single keys, its key's prefixes in one map per prefix length in use, and then in a list of
 * the remaining ranges.
 *
 * A range whose bounds share a prefix is indexed by that prefix, which all its keys have. This matters for document
 * watches: each covers the few records of one document, and there may be thousands.
 */
import { compareBytes, fromLatin1, prefixEnd } from '../../../base/index.ts'
import type { EventKind, EventView } from '../../../execution/index.ts'
import type { WatchSpec } from './types.ts'

/** Up to this many groups, comparing a key's bytes with their bounds costs less than making a string to look up. */
const comparedGroupsMax = 4

/** All watchers of one {@link WatchSpec}. */
export class WatchGroup {
  readonly spec: WatchSpec
  /** Open watches. */
  size = 0
  /** Made on first use, since most of many groups never need them. */
  private bounds: { readonly start: Uint8Array; readonly end: Uint8Array | undefined } | undefined = undefined

  constructor(spec: WatchSpec) {
    this.spec = spec
  }

  wants(kind: EventKind): boolean {
    const { puts, deletes, emits } = this.spec
    return kind === 'put' ? puts : kind === 'delete' ? deletes : emits
  }

  covers(key: string): boolean {
    const { start, end } = this.spec
    return key >= start && (end === undefined || key < end)
  }

  coversBytes(key: Uint8Array): boolean {
    const { spec } = this
    const { start, end } = (this.bounds ??= {
      start: fromLatin1(prefixLength(spec) === 0 ? '' : spec.start),
      end: spec.end === undefined ? undefined : fromLatin1(spec.end),
    })
    return compareBytes(key, start) >= 0 && (end === undefined || compareBytes(key, end) < 0)
  }
}

/** Groups by the length of a prefix, then by the prefix. */
type PrefixIndex = Map<number, Map<string, WatchGroup[]>>

/** All groups, arranged by the keys that they match. */
export class Matcher {
  private readonly groups = new Map<string, WatchGroup>()
  private readonly keys = new Map<string, WatchGroup[]>()
  private readonly prefixes: PrefixIndex = new Map()
  /** Groups by the common prefix of their range. Not every key with that prefix is in the range. */
  private readonly stems: PrefixIndex = new Map()
  private readonly ranges: WatchGroup[] = []

  /** Adds a watch to the group of a spec, and returns the group. */
  enter(spec: WatchSpec): WatchGroup {
    const name = nameOf(spec)
    let group = this.groups.get(name)
    if (group === undefined) {
      group = new WatchGroup(spec)
      this.groups.set(name, group)
      this.place(group)
    }
    group.size++
    return group
  }

  leave(group: WatchGroup): void {
    group.size--
    if (group.size > 0) return
    const { spec } = group
    this.groups.delete(nameOf(spec))
    const place = this.placeOf(spec)
    if (place === 'keys') drop(this.keys, spec.start, group)
    else if (place === 'ranges') this.ranges.splice(this.ranges.indexOf(group), 1)
    else {
      const sameLength = place.beginnings.get(place.length) as Map<string, WatchGroup[]>
      drop(sameLength, spec.start.slice(0, place.length), group)
      if (sameLength.size === 0) place.beginnings.delete(place.length)
    }
  }

  private place(group: WatchGroup): void {
    const { spec } = group
    const place = this.placeOf(spec)
    if (place === 'keys') add(this.keys, spec.start, group)
    else if (place === 'ranges') this.ranges.push(group)
    else {
      const sameLength = place.beginnings.get(place.length) ?? new Map<string, WatchGroup[]>()
      place.beginnings.set(place.length, sameLength)
      add(sameLength, spec.start.slice(0, place.length), group)
    }
  }

  private placeOf(spec: WatchSpec): 'keys' | 'ranges' | { readonly beginnings: PrefixIndex; readonly length: number } {
    if (spec.end === `${spec.start}\0`) return 'keys'
    const prefix = prefixLength(spec)
    if (prefix !== undefined) return { beginnings: this.prefixes, length: prefix }
    const stem = stemLength(spec)
    return stem === 0 ? 'ranges' : { beginnings: this.stems, length: stem }
  }

  /** Returns a function that visits those of the given groups that an event concerns. They must not change meanwhile. */
  among(groups: ReadonlyMap<WatchGroup, unknown>, visit: (group: WatchGroup) => void): (event: EventView) => void {
    const visitGiven = (group: WatchGroup): void => {
      if (groups.has(group)) visit(group)
    }
    if (groups.size > comparedGroupsMax) return (event) => this.match(event, visitGiven)
    const few = [...groups.keys()]
    return (event) => {
      const { keyBytes } = event
      if (keyBytes === undefined) this.match(event, visitGiven)
      else for (const group of few) if (group.coversBytes(keyBytes) && group.wants(event.kind)) visit(group)
    }
  }

  /** Visits every group that an event concerns. */
  match(event: EventView, visit: (group: WatchGroup) => void): void {
    const { key, kind } = event
    const exact = this.keys.get(key)
    if (exact !== undefined) for (const group of exact) if (group.wants(kind)) visit(group)
    for (const [length, sameLength] of this.prefixes) {
      if (length > key.length) continue
      const found = sameLength.get(key.slice(0, length))
      if (found !== undefined) for (const group of found) if (group.wants(kind)) visit(group)
    }
    for (const [length, sameLength] of this.stems) {
      const found = sameLength.get(key.slice(0, length))
      if (found !== undefined) for (const group of found) if (group.covers(key) && group.wants(kind)) visit(group)
    }
    for (const group of this.ranges) if (group.covers(key) && group.wants(kind)) visit(group)
  }
}

/** The length of the prefix that a range stands for, 0 for all keys; undefined for a range that is not a prefix. */
function prefixLength({ start, end }: WatchSpec): number | undefined {
  if (end === undefined) return start === '' || start === '\0' ? 0 : undefined
  return prefixEnd(start) === end ? start.length : undefined
}

/** How many characters all keys of a range have in common at their beginning. */
function stemLength({ start, end = '' }: WatchSpec): number {
  let length = 0
  while (length < start.length && start.charCodeAt(length) === end.charCodeAt(length)) length++
  return start < end ? length : 0
}

function nameOf({ start, end, puts, deletes, emits, previous }: WatchSpec): string {
  const bits = (puts ? 1 : 0) | (deletes ? 2 : 0) | (emits ? 4 : 0) | (previous ? 8 : 0)
  return `${start.length}:${start}${end === undefined ? '' : `:${end}`}/${bits}`
}

function add(map: Map<string, WatchGroup[]>, key: string, group: WatchGroup): void {
  const list = map.get(key)
  if (list === undefined) map.set(key, [group])
  else list.push(group)
}

function drop(map: Map<string, WatchGroup[]>, key: string, group: WatchGroup): void {
  const list = map.get(key) as WatchGroup[]
  if (list.length === 1) map.delete(key)
  else list.splice(list.indexOf(group), 1)
}
