/** Reads the events of a stream in pages, newest first. A page keeps only the beginning of each value. */
import { isNitroError, latin1, text } from '../../../../base/index.ts'
import type { EventStreams, StreamEvent, StreamStatus } from '../../../api/index.ts'
import { decodeMsgpack } from '../../service/codec.ts'
import { bytesText } from '../components/format.ts'
import { keyText } from '../data/keys.ts'
import { literalOf } from '../data/literals.ts'
import { formOf } from '../data/values.ts'
import { committed } from '../session/current-user.ts'

/** Apps append MessagePack. Returns undefined for the other bytes that a client may append. */
export function decoded(bytes: Uint8Array): { readonly value: unknown } | undefined {
  try {
    return { value: decodeMsgpack(bytes) }
  } catch (error) {
    if (!isNitroError(error)) throw error
    return undefined
  }
}

export interface EventRow extends Pick<StreamEvent, 'sequence' | 'atMs' | 'burial'> {
  readonly key: string | undefined
  readonly preview: string
}

const previewLength = 160

function previewOf(bytes: Uint8Array): string {
  const found = decoded(bytes)
  if (found !== undefined) return literalOf(found.value, previewLength)
  return formOf(bytes) === 'text' ? text(bytes.subarray(0, previewLength)) : `${bytesText(bytes.length)}, no text`
}

/** The events of a stream from `first` to before `next`. */
export type EventRange = Pick<StreamStatus, 'name' | 'number' | 'first' | 'next'>

export interface EventPage extends EventRange {
  readonly rows: readonly EventRow[]
  /** The `to` of the page with older events, if there are any. */
  readonly older: number | undefined
}

const readBytes = 64 * 1024

/** Returns the newest events up to the sequence `to`. Events never change, so those of `last` are not read again. */
export async function readEventPage(
  streams: Pick<EventStreams, 'read'>,
  { name, number, first, next }: EventRange,
  { to, rowsMax, signal }: { readonly to: number; readonly rowsMax: number; readonly signal?: AbortSignal },
  last?: EventPage,
): Promise<EventPage> {
  const end = Math.min(next, to + 1)
  const start = Math.max(first, end - rowsMax)
  const known = last?.number === number ? last.rows.filter(({ sequence }) => sequence >= start && sequence < end) : []
  const rows = known.at(-1)?.sequence === start ? known : []
  for (let from = start + rows.length; from < end;) {
    const page = await streams.read(name, { ...committed, from, number, maxBytes: readBytes, signal })
    for (const { sequence, atMs, burial, key, value } of page.events.filter((one) => one.sequence < end))
      rows.unshift({ sequence, atMs, burial, key: key && keyText(latin1(key)), preview: previewOf(value) })
    // After a reconnect, the member that answers may not have these events yet.
    from = page.upTo < page.next ? page.upTo : end
  }
  return { name, number, first, next, rows, older: start > first ? start - 1 : undefined }
}
