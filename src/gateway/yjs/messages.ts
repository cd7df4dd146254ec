/**
 * The messages of y-websocket. Integers and lengths are written as ours are.
 *
 *   0 0 blob   ask: a state vector            1 blob     cursors: a count, and for each a client, a clock and JSON
 *   0 1 blob   answer: what the asker lacks   2 0 blob   denial, with a reason
 *   0 2 blob   update                         3          question for cursors
 */
import { ByteReader, ByteWriter, NitroError, text, utf8 } from '../../../base/index.ts'

const heads = { ask: [0, 0], answer: [0, 1], update: [0, 2], cursors: [1], denial: [2, 0] } as const
const steps = ['ask', 'answer', 'update'] as const

/** The awareness state of one client of Yjs; `null` says that it has left. */
export interface Cursor {
  readonly client: number
  readonly clock: number
  readonly json: string
}

export type Message =
  | { readonly type: (typeof steps)[number]; readonly bytes: Uint8Array }
  | { readonly type: 'cursors'; readonly cursors: readonly Cursor[] }
  | { readonly type: 'question' }

/** Throws for whatever an editor does not send. */
export function decodeMessage(bytes: Uint8Array): Message {
  const reader = new ByteReader(bytes)
  const kind = reader.uint()
  const type = kind === 0 ? steps[reader.uint()] : undefined
  let message: Message = { type: 'question' }
  if (type !== undefined) message = { type, bytes: reader.blob() }
  else if (kind === 1) message = { type: 'cursors', cursors: readCursors(new ByteReader(reader.blob())) }
  else if (kind !== 3) throw new NitroError('MalformedFrame', 'a message of an unknown type')
  reader.finish()
  return message
}

function readCursors(reader: ByteReader): Cursor[] {
  const cursors: Cursor[] = []
  for (let left = reader.uint(); left > 0; left--) {
    const cursor = { client: reader.uint(), clock: reader.uint(), json: text(reader.blob()) }
    JSON.parse(cursor.json)
    cursors.push(cursor)
  }
  reader.finish()
  return cursors
}

export function encodeMessage(type: keyof typeof heads, bytes: Uint8Array): Uint8Array {
  const writer = new ByteWriter(bytes.length + 10)
  for (const byte of heads[type]) writer.u8(byte)
  writer.blob(bytes)
  return writer.view()
}

export function encodeCursors(cursors: readonly Cursor[]): Uint8Array {
  const writer = new ByteWriter(64)
  writer.uint(cursors.length)
  for (const { client, clock, json } of cursors) {
    writer.uint(client)
    writer.uint(clock)
    writer.blob(utf8(json))
  }
  return encodeMessage('cursors', writer.view())
}
