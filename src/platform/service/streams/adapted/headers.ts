/** Keeps what an event has besides its value in the headers that an adapter stores. */
import { text, utf8 } from '../../../../../base/index.ts'
import { streamLimits } from '../../../../../execution/codec.ts'
import type { StreamBurial, StreamEvent } from '../../../../api/index.ts'
import type { StoredEvent } from '../adapter.ts'

export interface EventFields {
  readonly key?: string | undefined
  readonly traceContext?: string | undefined
  readonly burial?: StreamBurial | undefined
  /** Only while the event is delayed: when it is due, and the id that the user has given it. */
  readonly dueMs?: number | undefined
  readonly id?: string | undefined
}

export function headersOf({ key, traceContext, burial, dueMs, id }: EventFields): Map<string, string> {
  const fields = {
    key,
    trace: traceContext,
    due: dueMs,
    id,
    origin: burial?.sequence,
    attempts: burial?.attempts,
    reason: burial && text(utf8(burial.reason).subarray(0, streamLimits.reasonBytes)),
  }
  return new Map(
    Object.entries(fields).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]])),
  )
}

export function fieldsOf({ headers }: StoredEvent): EventFields {
  const number = (name: string): number => Number(headers.get(name)) || 0
  return {
    key: headers.get('key'),
    traceContext: headers.get('trace'),
    dueMs: number('due'),
    id: headers.get('id'),
    burial: headers.has('origin')
      ? { sequence: number('origin'), attempts: number('attempts'), reason: headers.get('reason') ?? '' }
      : undefined,
  }
}

export function streamEventOf(stored: StoredEvent): StreamEvent {
  const { sequence, atMs, partition, value } = stored
  const { key, burial, traceContext } = fieldsOf(stored)
  const event = { sequence, atMs, partition, value, burial, id: undefined, key: key === undefined ? key : utf8(key) }
  return traceContext === undefined ? event : { ...event, traceContext }
}
