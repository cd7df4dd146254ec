/** Validates stream names, consumer group names and event sizes before a command changes a stream. */
import { ByteReader, NitroError, latin1 } from '../../base/index.ts'
import { streamLimits } from '../format/stream-event-codec.ts'
import { EventOffsets } from '../format/stream-record-codec.ts'
import type { NewEvents } from './streams.ts'

const event = new EventOffsets()

/** The name of a stream as latin1. Throws `KeyTooLarge` or `InvalidArgument`. */
export function checkStreamName(bytes: Uint8Array): string {
  checkLength('KeyTooLarge', 'stream', bytes.length, streamLimits.nameBytes)
  const name = latin1(bytes)
  const slash = name.indexOf('/')
  if (slash > 0 && slash < name.length - 1 && !name.includes('\0')) return name
  throw new NitroError('InvalidArgument', '', { details: { stream: bytes.slice() } })
}

/**
 * The name of a new group as latin1. The name of its dead-letter stream must also be valid. Throws `KeyTooLarge` or
 * `InvalidArgument`.
 */
export function checkGroupName(stream: string, bytes: Uint8Array): string {
  checkLength('KeyTooLarge', 'group', bytes.length, streamLimits.groupBytes)
  const group = latin1(bytes)
  checkLength('KeyTooLarge', 'stream of dead letters', deadLettersOf(stream, group).length, streamLimits.nameBytes)
  if (group !== '' && !group.includes('\0')) return group
  throw new NitroError('InvalidArgument', '', { details: { group: bytes.slice() } })
}

/** The name of a group's dead-letter stream. */
export function deadLettersOf(stream: string, group: string): string {
  return `${stream}.dead.${group}`
}

/**
 * Throws `MalformedFrame`, `KeyTooLarge` or `ValueTooLarge`. Events must carry dead-letter details if and only if
 * `buried` is set. Returns how many are delayed.
 */
export function checkEvents(
  { bytes, count }: NewEvents,
  buried: boolean,
  allowsTrace = false,
  allowsDue = false,
): number {
  let delayed = 0
  const reader = new ByteReader(bytes)
  for (let left = count; left > 0; left--) {
    event.read(reader, allowsTrace, allowsDue)
    if (event.dueMs >= 0) delayed++
    if (event.isBuried !== buried) throw new NitroError('MalformedFrame', 'stream: only a burial has a reason')
    checkLength('ValueTooLarge', 'event', event.valueBytes, streamLimits.eventBytes)
    checkLength('ValueTooLarge', 'reason', event.reasonBytes, streamLimits.reasonBytes)
    checkLength('ValueTooLarge', 'trace', event.traceBytes, streamLimits.traceBytes)
    checkLength('KeyTooLarge', 'key', event.keyEnd - event.keyAt, streamLimits.keyBytes)
    checkLength('KeyTooLarge', 'id', event.idEnd - event.idAt, streamLimits.keyBytes)
  }
  reader.finish()
  return delayed
}

export function tooMany(name: string, limit: number): NitroError {
  return new NitroError('LimitExceeded', '', { details: { name, limit } })
}

function checkLength(code: 'KeyTooLarge' | 'ValueTooLarge', name: string, bytes: number, limit: number): void {
  if (bytes > limit) throw new NitroError(code, '', { details: { name, bytes, limit } })
}
