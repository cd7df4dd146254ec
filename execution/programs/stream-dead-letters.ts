/** The command handlers that retry or discard a single dead letter. All of a group's are retried by ordinary transactions. */
import { ByteReader, NitroError, fromLatin1, latin1 } from '../../base/index.ts'
import { okResult } from '../format/result.ts'
import { encodeAppendArgs } from '../format/stream-codec.ts'
import { retriedGroup, streamLimits } from '../format/stream-event-codec.ts'
import { partitionOf, retryIdOf } from '../format/stream-record-codec.ts'
import { decodeGroupAt } from '../format/stream-set-codec.ts'
import { prices } from '../fuel/prices.ts'
import { checkStreamName, deadLettersOf, tooMany } from '../streams/checks.ts'
import { settledBefore } from '../streams/dead-letters.ts'
import { readEvents } from '../streams/scan.ts'
import type { Stream } from '../streams/stream.ts'
import { StreamCommands, encodeChanged, existingGroup, existingStream } from './streams.ts'
import type { StreamContext } from './streams.ts'

export const retryLetter = (context: StreamContext, args: ByteReader): Uint8Array =>
  okResult(encodeChanged(settle(context, args, true)))

export const discardLetter = (context: StreamContext, args: ByteReader): Uint8Array =>
  okResult(encodeChanged(settle(context, args, false)))

/** Returns false if there is no such letter, or it is settled already. */
function settle(context: StreamContext, args: ByteReader, isRetried: boolean): boolean {
  const { meter, space, streams } = context
  const { stream, group, at: sequence } = decodeGroupAt(args)
  const dead = existingStream(streams, fromLatin1(deadLettersOf(checkStreamName(stream), latin1(group))))
  // Its consumers would not learn that a letter ahead of them is settled.
  if (dead.groups.has(latin1(group)))
    throw new NitroError('InvalidArgument', '', { details: { consumedBy: group.slice() } })
  meter.reserve(prices.readRecord + streamLimits.eventBytes)
  const [letter] = sequence < settledBefore(dead) ? [] : readEvents(streams.blocks, dead, sequence, 1).events
  if (letter === undefined) return false
  const partition = partitionOf(letter.key, sequence, dead.settings.partitions)
  if (dead.groups.get(retriedGroup)?.isHandledAhead(partition, sequence) === true) return false
  checkRecordRoom(context, dead, partition, sequence)
  if (isRetried) {
    const origin = existingStream(streams, stream)
    existingGroup(origin, group)
    const event = { key: letter.key, value: letter.value, id: retryIdOf(group, origin.next, sequence) }
    const growth = space.growth()
    const append = new StreamCommands(context, growth).append(new ByteReader(encodeAppendArgs(stream, [event])))
    growth?.check()
    append()
  }
  const retried = dead.groups.get(retriedGroup) ?? streams.groups.begin(dead, retriedGroup, dead.first, 0)
  const before = streams.groups.waitingKeys
  streams.groups.handleAhead(dead, retried, partition, sequence)
  streams.groups.closeUp(dead, retried, settledBefore(dead))
  meter.charge(prices.writtenRecord * (2 + before - streams.groups.waitingKeys))
  return true
}

/** The oldest letter can always be settled, since it leaves no record of its own. */
function checkRecordRoom(
  { streams: { sizes } }: StreamContext,
  dead: Stream,
  partition: number,
  sequence: number,
): void {
  const retried = dead.groups.get(retriedGroup)
  if (retried === undefined && dead.groups.size >= sizes.groups) throw tooMany('groups', sizes.groups)
  if (sequence > settledBefore(dead) && (retried?.waiting.get(partition)?.size ?? 0) >= sizes.waitingKeys)
    throw tooMany('settledAhead', sizes.waitingKeys)
}
