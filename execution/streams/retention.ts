/** Decides which events a stream's retention drops, and when. Age is measured in log time. */
import type { Stream } from './stream.ts'

/** A tail becomes a block at this fraction of the retention time, so that the events of a slow stream expire too. */
const tailAgeFraction = 1 / 4

export function isTailOld({ end, settings }: Stream, logTime: number): boolean {
  return end.length > 0 && logTime - end.sinceMs > settings.retainMs * tailAgeFraction
}

/** The log time after which the oldest events of an idle stream are dropped. */
export function expiryOf(stream: Stream): number {
  if (stream.bytes === 0 || !stream.expiresWhileIdle) return Infinity
  return (stream.blocks[0] ?? stream).lastLogMs + stream.settings.retainMs
}

/** Counts the oldest blocks whose events are all older than `retainMs`, or without which at least `retainBytes` remain. */
export function expiredBlocks(stream: Stream, logTime: number): number {
  const { blocks, end, settings } = stream
  let { bytes } = stream
  let count = 0
  for (const block of blocks) {
    bytes -= block.length
    if (logTime - block.lastLogMs <= settings.retainMs) {
      if (bytes < settings.retainBytes || holdsJobs(stream, block.first, (blocks[count + 1] ?? end).first)) break
    }
    count++
  }
  return count
}

/**
 * Whether the size limit spares the events in [first, next) for a group: one that retains its backlog, has a retry
 * there, or has yet to reach an event that was delayed. No consumer could keep up with many that are due at once.
 */
function holdsJobs({ groups, lastReleased }: Stream, first: number, next: number): boolean {
  for (const group of groups.values()) {
    if ((group.retainsBacklog || first <= lastReleased) && group.places.some((place) => place.next < next)) return true
    for (const partition of group.waiting.keys()) if (group.lowest(partition).next < next) return true
  }
  return false
}
