/** Appends an app's encoded events in transactions, and decodes stored ones for the user. */
import { NitroError, messageOf, text } from '../../../../base/index.ts'
import { decodeAppended } from '../../../../execution/codec.ts'
import { retriedFor } from '../../../../execution/format/stream-query-codec.ts'
import { check, invalidInput, isPromise } from '../../../api/codec.ts'
import type { Op, StreamEvent, StreamSettings } from '../../../api/index.ts'
import { decodeMsgpack, newDate } from '../../../messages/codec.ts'
import type { EncodedEvents } from '../../../messages/codec.ts'
import { appended } from '../../../store/index.ts'
import type { Schema, SchemaIssue } from '../definition/contract.ts'
import type { Event } from './api.ts'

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
