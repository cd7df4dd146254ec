/** Decides which events a stream's retention drops, and when. Age is measured in log time. */
import { auditStream } from '../format/stream-event-codec.ts'
import { failedGroupOf, settledBefore } from './dead-letters.ts'
import { isExplicit } from './settings.ts'
import type { Limit } from './settings.ts'
import type { Stream } from './stream.ts'

/** What keeps a stream from dropping events: a group that has not handled them, or that has not settled its dead letters. */
export interface Holder {
  readonly group: string
  readonly holds: 'backlog' | 'dead letters'
}

/** A tail becomes a block at this fraction of the retention time, so that the events of a slow stream expire too. */
const tailAgeFraction = 1 / 4

export function isTailOld({ end, settings }: Stream, logTime: number): boolean {
  return end.length > 0 && logTime - end.sinceMs > settings.retainMs * tailAgeFraction
}

/** The log time after which the oldest events of an idle stream are dropped. `isProtecting` is `protectedGroupsFlag`. */
export function expiryOf(stream: Stream, logTime: number, isProtecting: boolean): number {
  if (stream.bytes === 0 || !stream.expiresWhileIdle) return Infinity
  const expiry = (stream.blocks[0] ?? stream).lastLogMs + stream.settings.retainMs
  const isHeld = expiry < logTime && holderOf(stream, 0, 'retainMs', isProtecting) !== undefined
  return isHeld ? Infinity : expiry
}

/**
 * Counts the oldest blocks whose events are all older than `retainMs`, or without which at least `retainBytes` remain,
 * as far as that limit does not spare them.
 */
export function expiredBlocks(stream: Stream, logTime: number, isProtecting: boolean): number {
  const { blocks, settings } = stream
  let { bytes } = stream
  let count = 0
  for (const block of blocks) {
    bytes -= block.length
    const isDropped =
      (logTime - block.lastLogMs > settings.retainMs && !holderOf(stream, count, 'retainMs', isProtecting)) ||
      (bytes >= settings.retainBytes && !holderOf(stream, count, 'retainBytes', isProtecting))
    if (!isDropped) break
    count++
  }
  return count
}

/** Why a stream stays beyond `retainBytes`; undefined if it does not. */
export function holderOfExcess(stream: Stream, isProtecting: boolean): Holder | undefined {
  let { bytes } = stream
  for (const [at, block] of stream.blocks.entries()) {
    bytes -= block.length
    if (bytes < stream.settings.retainBytes) break
    const holder = holderOf(stream, at, 'retainBytes', isProtecting)
    if (holder !== undefined) return holder
  }
  return undefined
}

/**
 * Decides which blocks are exempt from a limit. A default limit spares unsettled dead letters, and the backlog of protected
 * groups. The size limit also spares a group that retains its backlog, or has yet to reach an event that was delayed,
 * because no consumer could keep up with many that are due at once. Before the flag, it spares the retries of all groups.
 */
function holderOf(stream: Stream, at: number, limit: Limit, isProtecting: boolean): Holder | undefined {
  const block = stream.blocks[at]
  if (block === undefined) return undefined
  const { first: next } = stream.blocks[at + 1] ?? stream.end
  const isSize = limit === 'retainBytes'
  // Members must always be able to append to the audit stream.
  const isDefault = isProtecting && !isExplicit(stream, limit) && stream.name !== auditStream
  const failed = isDefault ? failedGroupOf(stream) : undefined
  if (failed !== undefined && settledBefore(stream) < next) return { group: failed, holds: 'dead letters' }
  for (const group of stream.groups.values()) {
    const isSpared =
      (isDefault && group.isProtected) || (isSize && (group.retainsBacklog || block.first <= stream.lastReleased))
    const sparesRetries = isSpared || (isSize && !isProtecting)
    if ((isSpared && group.places.some((place) => place.next < next)) || (sparesRetries && group.waitsBefore(next)))
      return { group: group.name, holds: 'backlog' }
  }
  return undefined
}
