/**
 * The stream operations for transactions (`appended` and `moved`), and the argument encoding that they share with
 * standalone stream requests.
 */
import { NitroError, checkList, checkObject, utf8 } from '../../base/index.ts'
import {
  decodeAppended,
  decodeStreamChanged,
  encodeAppendArgs,
  encodeMoveArgs,
  streamLimits,
} from '../../execution/codec.ts'
import type {
  Grant,
  MoveArgs,
  StreamMove as EncodedMove,
  StreamRecord,
  StreamOperation,
} from '../../execution/codec.ts'
import type {
  BytesLike,
  Condition,
  EventStreams,
  NewStreamEvent,
  StreamGroupOptions,
  StreamMove,
} from '../api/index.ts'
import { checkKeyLength, checkNumber, requireNumber, toBytes } from './input.ts'
import { expected } from './operations.ts'
import { eventRules, streamGroupRules } from './options.ts'

export const appended: EventStreams['appended'] = (stream, events) => ({
  operation: { kind: 'stream', method: 'append', ...appendArgs(stream, events) },
  result: (answer) => decodeAppended(expected(answer, 'stream').payload),
})

export const moved: EventStreams['moved'] = (stream, group, moves, options = {}) => ({
  operation: { kind: 'stream', method: 'move', args: moveArgs(stream, group, moves, options) },
  result: (answer) => decodeStreamChanged(expected(answer, 'stream').payload),
})

export function appendArgs(
  stream: string,
  events: readonly NewStreamEvent[],
): Pick<StreamOperation, 'args' | 'tracedArgs'> {
  if (!Array.isArray(events) || events.length === 0) {
    throw new NitroError('InvalidArgument', 'the events to append must be a list with at least one')
  }
  const name = streamBytes(stream)
  const records = Array.from(events, recordOf)
  const args = encodeAppendArgs(name, records)
  if (events.every(({ traceContext }: NewStreamEvent) => traceContext === undefined)) return { args }
  const traced = records.map(({ value, key, id, due }, at) => ({
    due,
    value,
    key,
    id,
    trace: traceOf(events[at] as NewStreamEvent),
  }))
  return { args, tracedArgs: encodeAppendArgs(name, traced) }
}

function traceOf({ traceContext }: NewStreamEvent): Uint8Array | undefined {
  if (typeof traceContext !== 'string') return undefined
  const bytes = utf8(traceContext)
  return bytes.length > streamLimits.traceBytes ? undefined : bytes
}

function recordOf(event: NewStreamEvent): StreamRecord {
  checkObject(event, 'an event', "{ value: 'placed' }")
  eventRules.check(event, 'an event')
  const { value, key, id } = event
  const bytes = toBytes(value, 'event')
  if (bytes.length > streamLimits.eventBytes) {
    const details = { name: 'event', bytes: bytes.length, limit: streamLimits.eventBytes }
    throw new NitroError('ValueTooLarge', `an event of ${details.bytes} bytes; the limit is ${details.limit}`, {
      details,
    })
  }
  return { value: bytes, key: nameOf(key, 'key'), id: nameOf(id, 'id'), due: dueOf(event) }
}

function dueOf({ delayMs, dueAtMs }: NewStreamEvent): StreamRecord['due'] {
  if (dueAtMs === undefined) {
    const ms = checkNumber(delayMs, 'delayMs')
    return ms === 0 ? undefined : { kind: 'delay', ms }
  }
  if (delayMs === undefined) return { kind: 'time', ms: requireNumber(dueAtMs, 'dueAtMs') }
  throw new NitroError('InvalidArgument', 'an event takes delayMs or dueAtMs, not both')
}

function nameOf(given: BytesLike | undefined, what: string): Uint8Array | undefined {
  return given === undefined ? undefined : nameBytes(given, what, streamLimits.keyBytes)
}

function nameBytes(given: BytesLike, what: string, limit: number): Uint8Array {
  // UTF-8 encodes all lone surrogates as the same bytes, so two ids could collide and an event would be dropped.
  if (typeof given === 'string' && /\p{Surrogate}/u.test(given)) {
    throw new NitroError('InvalidArgument', `the ${what} contains a lone surrogate`)
  }
  return checkKeyLength(toBytes(given, what), what, limit)
}

export function streamBytes(name: string): Uint8Array {
  if (/^[^/\0]+\/[^\0]+$/.test(name)) return nameBytes(name, 'stream', streamLimits.nameBytes)
  throw new NitroError('InvalidArgument', `${name} is no name of a stream: that has a namespace, as in shop/orders`)
}

export function groupBytes(name: string): Uint8Array {
  const bytes = nameBytes(name, 'group', streamLimits.groupBytes)
  if (bytes.length > 0) return bytes
  throw new NitroError('InvalidArgument', 'the name of a group is empty')
}

export function groupOf(
  stream: string,
  group: string,
  options: Pick<StreamGroupOptions, 'guard' | 'number'>,
): Pick<MoveArgs, 'stream' | 'group' | 'held' | 'number'> {
  streamGroupRules.check(options, 'a change of a group')
  const { guard, number } = options
  return {
    stream: streamBytes(stream),
    group: groupBytes(group),
    held: guard && grantOf(guard),
    number: checkNumber(number, 'number'),
  }
}

function grantOf(guard: Condition): Grant {
  if (guard.target === 'held') return guard.grant
  throw new NitroError('InvalidArgument', 'guard must be what guard() of a lock or an assignment gives')
}

export function moveArgs(
  stream: string,
  group: string,
  moves: readonly StreamMove[],
  options: Pick<StreamGroupOptions, 'guard' | 'number'>,
): Uint8Array {
  checkList(moves, 'the moves', '[{ partition: 0, next: 12 }]')
  return encodeMoveArgs({ ...groupOf(stream, group, options), moves: moves.map(checkMove) })
}

export function checkMove({ partition, next, attempts, keepsWaiting, waitingKey: key }: StreamMove): EncodedMove {
  if (key !== undefined) {
    checkObject(key, 'waitingKey', 'one of waitingKeys()')
    for (const field of ['id', 'next', 'version', 'attempts', 'crashes', 'sinceMs', 'dueMs'] as const) {
      requireNumber(key[field], `waitingKey.${field}`)
    }
  }
  return {
    partition: requireNumber(partition, 'partition'),
    next: requireNumber(next, 'next'),
    attempts: checkNumber(attempts, 'attempts'),
    keepsWaiting,
    key,
  }
}
