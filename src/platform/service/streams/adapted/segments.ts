/**
 * Finds where the newest `retainBytes` of a stream begin, without reading its events. An adapter reports only the total
 * size, so the growth between two descriptions is counted for the events between them. Events that are dropped meanwhile
 * make that count too low, and the stream then keeps more than it must, never less.
 */
import type { StoredStream } from '../adapter.ts'

/** A segment is complete at this share of `retainBytes`. */
export const segmentShare: number = 1 / 8

/** The events from `start` up to the next segment have at least `bytes`. */
type Segment = readonly [start: number, bytes: number]

/** The last description that was counted, and the fewest of the newest segments that make up `retainBytes`. */
export interface Sizes extends Pick<StoredStream, 'first' | 'next' | 'bytes'> {
  readonly segments: readonly Segment[]
}

const unmeasured: Sizes = { first: 1, next: 1, bytes: 0, segments: [] }

/** `stream` must have been described after `known` was. */
export function measured(known: Sizes | undefined, { first, next, bytes, retainBytes }: StoredStream): Sizes {
  // A stream goes back when it is restored.
  const before = known === undefined || first < known.first || next < known.next ? unmeasured : known
  const segments = [...before.segments]
  const growth = bytes - before.bytes
  const last = segments.at(-1)
  if (growth > 0) {
    if (last === undefined || last[1] >= segmentShare * retainBytes) segments.push([before.next, growth])
    else segments[segments.length - 1] = [last[0], last[1] + growth]
  }
  while (bytesOf(segments.slice(1)) >= retainBytes) segments.shift()
  return { first, next, bytes, segments }
}

/** The sequence before which events can be dropped, so that at least `retainBytes` remain. */
export function retainedFrom({ segments, first, bytes }: Sizes, retainBytes: number): number {
  const [start = first] = segments[0] ?? []
  return Math.min(bytes, bytesOf(segments)) >= retainBytes ? start : first
}

function bytesOf(segments: readonly Segment[]): number {
  return segments.reduce((sum, [, bytes]) => sum + bytes, 0)
}
