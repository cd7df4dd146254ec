/**
 * The format of counters, and of the command that adds to one.
 *
 *   arguments  u8 16, blob key, integer addend, uint ttlMs (0 for none)
 *   result     uint revision, integer sum, uint remaining ms + 1 (0 without a lease)
 *   integer    u8 whether it is negative, uint magnitude
 *
 * The command is a form of kv.write and has no number of its own. So a cluster without flag 19 answers it with an ordinary
 * `MalformedFrame`, which affects no other command of a signed frame, and the client can fall back at once.
 */
import { ByteReader, ByteWriter, NitroError, latin1 } from '../../base/index.ts'
import { defaultMessage } from './error-messages.ts'

const addBits = 16
const counterBytesMax = 32

/** An addition to a counter. The time to live is that of a new key. */
export interface AddRequest {
  readonly key: Uint8Array
  readonly by: number
  readonly ttlMs: number | undefined
}

/** The sum, and the time that its key has left. */
export interface AddAnswer {
  readonly revision: number
  readonly value: number
  readonly remainingMs: number | undefined
}

/** Whether the arguments of a kv.write add to a counter. */
export function isAdd({ bytes, at, end }: ByteReader): boolean {
  return at < end && bytes[at] === addBits
}

/** Arguments of a kv.write that adds to a counter. They need flag 19. */
export function encodeAddArgs({ key, by, ttlMs = 0 }: AddRequest): Uint8Array {
  const writer = new ByteWriter(key.length + 24)
  writer.u8(addBits)
  writer.blob(key)
  writeInteger(writer, by)
  writer.uint(ttlMs)
  return writer.take()
}

/** The key is a view. Throws `MalformedFrame`. */
export function decodeAddArgs(reader: ByteReader): AddRequest {
  reader.u8()
  const request = { key: reader.blob(), by: readInteger(reader), ttlMs: reader.uint() || undefined }
  reader.finish()
  return request
}

export function writeAddResult(writer: ByteWriter, { revision, value, remainingMs = -1 }: AddAnswer): void {
  writer.uint(revision)
  writeInteger(writer, value)
  writer.uint(remainingMs + 1)
}

/** The payload of an addition's result. */
export function decodeAddResult(payload: Uint8Array): AddAnswer {
  const reader = new ByteReader(payload)
  const revision = reader.uint()
  const value = readInteger(reader)
  const remainingMs = reader.uint() - 1
  reader.finish()
  return { revision, value, remainingMs: remainingMs < 0 ? undefined : remainingMs }
}

/** Adds to a stored counter, which is 0 if it is missing. Throws `InvalidArgument`. */
export function counterSum(stored: Uint8Array | undefined, by: number): number {
  if (stored === undefined) return by
  // A value that came from a file or a pipe may end in a line break.
  const text = stored.length > counterBytesMax ? '' : latin1(stored)
  if (!/^[ \t]*[+-]?\d+[ \t\r\n]*$/.test(text)) throw refusal('notAnInteger')
  const before = Number(text)
  if (Number.isSafeInteger(before) && Number.isSafeInteger(before + by)) return before + by
  throw refusal('overflow')
}

function refusal(reason: string): NitroError {
  return new NitroError('InvalidArgument', defaultMessage('InvalidArgument', { reason }), { details: { reason } })
}

function writeInteger(writer: ByteWriter, value: number): void {
  writer.u8(value < 0 ? 1 : 0)
  writer.uint(Math.abs(value))
}

function readInteger(reader: ByteReader): number {
  return reader.u8() === 0 ? reader.uint() : 0 - reader.uint()
}
