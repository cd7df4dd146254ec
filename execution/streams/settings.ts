/**
 * Decides the settings of a stream. A limit of retention that somebody has set for it stays. Any other can follow the
 * stream's producer, and the size limit of dead letters follows the stream that they came from.
 */
import { streamDefaults } from '../format/stream-event-codec.ts'
import type { StreamSettings } from '../format/stream-set-codec.ts'
import type { Stream } from './stream.ts'

const limitBits = { retainBytes: 1, retainMs: 2 } as const
export type Limit = keyof typeof limitBits

/** A setting of 0 in `changes` is left as it is. */
export function changedSettings(before: StreamSettings, changes: StreamSettings): StreamSettings {
  return {
    partitions: changes.partitions || before.partitions,
    retainBytes: changes.retainBytes || before.retainBytes,
    retainMs: changes.retainMs || before.retainMs,
  }
}

/** The limits that `changes` sets, as bits. */
export const limitsIn = (changes: StreamSettings): number => bitsOf((limit) => changes[limit] !== 0)

/** The limits that somebody has set, as bits. Until they are recorded, those count that differ from the defaults. */
export function explicitLimits({ explicit, settings }: Stream): number {
  return explicit ?? bitsOf((limit) => settings[limit] !== streamDefaults[limit])
}

export const isExplicit = (stream: Stream, limit: Limit): boolean => (explicitLimits(stream) & limitBits[limit]) !== 0

/** The changes by which a stream takes over the limits that nobody has set for it; undefined if there are none. */
export function adoptedLimits(stream: Stream, offered: StreamSettings, mayLower: boolean): StreamSettings | undefined {
  const adopted = (limit: Limit): number =>
    !isExplicit(stream, limit) && (mayLower || offered[limit] > stream.settings[limit]) ? offered[limit] : 0
  const changes = { partitions: 0, retainBytes: adopted('retainBytes'), retainMs: adopted('retainMs') }
  return limitsIn(changes) === 0 ? undefined : changes
}

function bitsOf(has: (limit: Limit) => boolean): number {
  return (has('retainBytes') ? limitBits.retainBytes : 0) | (has('retainMs') ? limitBits.retainMs : 0)
}
