/**
 * Encodes and decodes an app's stream events. The original value is stored as MessagePack, and the schema's
 * transformations apply when it is read. Every per-event limit of the cluster is checked here, so that one bad event
 * can't fail a whole batch.
 */
import { NitroError, messageOf, text, utf8 } from '../../../../base/index.ts'
import { decodeAppended, maxCommandBytes, streamLimits } from '../../../../execution/codec.ts'
import { retriedFor } from '../../../../execution/format/stream-query-codec.ts'
import type { Op, StreamEvent, StreamSettings, NewStreamEvent } from '../../../api/index.ts'
import { appended } from '../../../store/index.ts'
import { check, invalidInput, isPromise } from '../../../api/codec.ts'
import { newDate } from '../codecs/dates.ts'
import { decodeMsgpack } from '../codecs/msgpack-decoder.ts'
import { encodeMsgpack } from '../codecs/msgpack-encoder.ts'
import type { Schema, SchemaIssue } from '../definition/contract.ts'
import { wrongOption } from '../wrong-option.ts'
import type { AppendedOptions, Event } from './api.ts'
import { readDue } from './input.ts'

/** The maximum overhead of an event in a command, besides its value, key and id. */
const framingBytes = 8
const dueBytes = 8
/** The space for events in one command. The rest is reserved for the header and the stream name. */
const commandBytesMax = maxCommandBytes - 2048

/** The events of one append. */
export interface EncodedEvents {
  readonly events: readonly NewStreamEvent[]
  /** An upper bound on their size in a command. */
  readonly bytes: number
  readonly isDelayed?: boolean | undefined
}

/** Throws `ValueTooLarge`, `KeyTooLarge`, `RequestTooLarge`, `LimitExceeded`, `NotCanonical`, `InvalidArgument`. */
export function encodeEvents(
  values: readonly unknown[],
  options: AppendedOptions,
  traceContext: string | undefined,
): EncodedEvents {
  const key = nameBytes(options.key, 'key')
  const first = nameBytes(options.id, 'id')
  const due = readDue(options)
  if (due !== undefined && values.length > streamLimits.delayedAtOnce) {
    const details = { name: 'delayedAtOnce', limit: streamLimits.delayedAtOnce }
    throw new NitroError('LimitExceeded', `one append can delay at most ${details.limit} events`, { details })
  }
  const events: NewStreamEvent[] = []
  let bytes = 0
  for (const [at, one] of values.entries()) {
    const value = encodeMsgpack(one)
    if (value.length > streamLimits.eventBytes)
      throw tooLarge('ValueTooLarge', 'the value', value.length, streamLimits.eventBytes)
    // Each event of a list needs an id of its own, which no other append has.
    const id = first === undefined || at === 0 ? first : nameBytes(`${options.id}\0${at}`, 'id')
    bytes += value.length + (key?.length ?? 0) + (id?.length ?? 0) + framingBytes + (due === undefined ? 0 : dueBytes)
    if (bytes <= commandBytesMax) events.push({ value, key, id, traceContext, ...due })
  }
  if (bytes > commandBytesMax) {
    const message =
      `the list of ${values.length} events has ${bytes} bytes; at most ${commandBytesMax} are allowed, because it is ` +
      `appended atomically. Nothing was appended. Split the list: its first ${events.length} events fit`
    throw new NitroError('RequestTooLarge', message, { details: { bytes, limit: commandBytesMax } })
  }
  // Trace contexts count towards a batch, but not towards the limit: they are dropped if they do not fit.
  if (traceContext !== undefined) bytes = Math.min(commandBytesMax, bytes + events.length * (traceContext.length + 2))
  return { events, bytes, isDelayed: due !== undefined }
}

/** Builds an append operation for a transaction. It does not use the client, which may not be connected yet. */
export function appendOp(
  stream: string,
  { events }: EncodedEvents,
  settings: Partial<StreamSettings> | undefined,
): Op<{ readonly sequence: number }> {
  const { operation } = appended(stream, events)
  return {
    operation: { ...operation, ...(settings && { settings }) },
    result(answer) {
      const sequence = answer.kind === 'stream' ? decodeAppended(answer.payload).at(-1) : undefined
      if (sequence === undefined) throw new NitroError('MalformedFrame', 'an append was answered without a sequence')
      return { sequence }
    },
  }
}

/** Validates values. Returns a promise only if the schema is asynchronous. */
export function checkValues(schema: Schema, values: readonly unknown[]): Promise<unknown> | undefined {
  const late: Promise<unknown>[] = []
  for (const value of values) {
    const checked = check(schema, value, invalidInput)
    if (!isPromise(checked)) continue
    const promise = Promise.resolve(checked)
    // Avoid an unhandled rejection if a later value throws synchronously.
    promise.catch(() => undefined)
    late.push(promise)
  }
  return late.length === 0 ? undefined : Promise.all(late)
}

/** False for a dead letter that was retried for another group. */
export function isFor(group: string, event: StreamEvent): boolean {
  return (retriedFor(event) ?? group) === group
}

/** The error for an event that can't be decoded or validated. Retrying does not help. */
export class UnreadableEvent extends NitroError {
  constructor(sequence: number, why: string) {
    super('InvalidArgument', `event ${sequence} can't be read: ${why}`, { details: { sequence } })
  }
}

/**
 * Decodes an event for the user. Returns a promise only if the schema is asynchronous. Throws {@link UnreadableEvent}
 * and any error thrown by the schema.
 */
export function decodeEvent(event: StreamEvent, schema: Schema | undefined): Event<unknown> | Promise<Event<unknown>> {
  let stored: unknown
  try {
    stored = decodeMsgpack(event.value)
  } catch (error) {
    throw new UnreadableEvent(event.sequence, messageOf(error))
  }
  if (schema === undefined) return eventOf(event, stored)
  const refuse = (issues: readonly SchemaIssue[]): UnreadableEvent =>
    new UnreadableEvent(event.sequence, invalidInput(issues).message)
  const value = check(schema, stored, refuse)
  return isPromise(value) ? Promise.resolve(value).then((late) => eventOf(event, late)) : eventOf(event, value)
}

function eventOf({ sequence, key, atMs, burial }: StreamEvent, value: unknown): Event<unknown> {
  return { value, sequence, key: key && text(key), at: newDate(atMs), burial: burial && { ...burial } }
}

function nameBytes(given: unknown, what: string): Uint8Array | undefined {
  if (given === undefined) return undefined
  if (typeof given !== 'string' || given === '') throw wrongOption(what, given, 'a text that is not empty')
  // Half of a surrogate pair would be replaced, so that two keys became one.
  if (/\p{Surrogate}/u.test(given)) throw wrongOption(what, given, 'a text without half of a surrogate pair')
  const bytes = utf8(given)
  if (bytes.length <= streamLimits.keyBytes) return bytes
  throw tooLarge('KeyTooLarge', `the ${what}`, bytes.length, streamLimits.keyBytes)
}

function tooLarge(code: 'ValueTooLarge' | 'KeyTooLarge', what: string, bytes: number, limit: number): NitroError {
  return new NitroError(code, `${what} has ${bytes} bytes; at most ${limit} are allowed`, { details: { bytes, limit } })
}
