/**
 * Encodes stream events and jobs. The original value is stored as MessagePack, and the schema's transformations apply
 * when it is read. Every per-event limit of the cluster is checked here, so that one bad event can't fail a whole batch.
 */
import { NitroError, utf8 } from '../../base/index.ts'
import { maxCommandBytes, streamLimits } from '../../execution/codec.ts'
import { check, invalidInput, isPromise } from '../api/codec.ts'
import type { NewStreamEvent, Schema } from '../api/index.ts'
import { encodeMsgpack } from './codecs/msgpack-encoder.ts'
import { readDue } from './input.ts'
import type { DueOptions } from './input.ts'
import { wrongOption } from './wrong-option.ts'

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
  options: DueOptions & { readonly key?: string | undefined; readonly id?: string | undefined },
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
