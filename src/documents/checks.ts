/**
 * Validates the arguments of the documents API: keys, options and change functions. Messages are short because browsers
 * download this code.
 */
import { NitroError, isBytes, keyUtf8, latin1, text, utf8 } from '../../base/index.ts'
import type { Doc } from '../../crdt/index.ts'
import { defaultLimits } from '../../execution/codec.ts'
import { largeDocumentLimits } from '../../execution/format/document-sizes-codec.ts'
import { requestRules } from '../api/codec.ts'
import type { BytesLike, DocumentOptions } from '../api/index.ts'

function check(isSound: boolean, message: string): void {
  if (!isSound) throw new NitroError('InvalidArgument', message)
}

/** Throws `InvalidArgument` unless these are options of `doc`. */
export function checkDocumentOptions(options: DocumentOptions): void {
  const { initial, lease = 0, history, ...request } = options
  if (initial !== undefined) checkFunction(initial, 'initial')
  checkCount(lease, 'lease')
  requestRules.check(request, 'doc')
  check(['all', 'recent'].includes(history ?? 'all'), "history must be 'all' or 'recent'")
}

/** Throws `InvalidArgument` unless these are options of `docs`. */
export function checkListOptions(options: unknown): void {
  const isSound = typeof options === 'object' && options !== null && !ArrayBuffer.isView(options)
  check(isSound, "docs takes options, as in { prefix: 'notes/' }")
}

/** Throws `InvalidArgument` unless `value` is a non-negative integer. */
export function checkCount(value: number, what: string): void {
  check(Number.isSafeInteger(value) && value >= 0, `${what} must be a whole number from 0 on, not ${value}`)
}

/** Throws `InvalidArgument` unless `value` is a function. */
export function checkFunction(value: unknown, what: string): void {
  check(typeof value === 'function', `${what} must be a function`)
}

/** The room that an update needs beside a value, in bytes. */
export const updateOverheadBytes = 8192

/** The size limit for a single value, in bytes. A cluster without large documents refuses shorter ones, too. */
export const valueBytesMax: number = largeDocumentLimits.updateBytes - updateOverheadBytes

/** Throws `LimitExceeded` if data that cannot be split is too large for one update. */
export function checkLength(bytes: number): void {
  const most = largeDocumentLimits.updateBytes
  if (bytes > most) throw new NitroError('LimitExceeded', `${bytes} bytes in one piece; the limit is ${most}`)
}

/** Runs a change function and passes its errors on. Throws `InvalidArgument` if it returns a promise. */
export function runChange(run: (doc: Doc) => unknown, doc: Doc): void {
  checkFunction(run, 'a change')
  const given = doc.core.copies.during(() => run(doc)) as PromiseLike<unknown> | undefined
  if (typeof given?.then !== 'function') return
  // Avoid an unhandled rejection: the caller gets the error below.
  given.then(undefined, () => undefined)
  check(false, 'the function of a change must not be async: read first, then change at once')
}

export function toBytes(given: BytesLike): Uint8Array {
  if (typeof given === 'string') return keyUtf8(given, 'the key of a document')
  if (isBytes(given)) return given
  throw new NitroError('InvalidArgument', 'the key of a document is text, or bytes of text')
}

/** The key as text. Throws `KeyTooLarge`, `InvalidArgument`. */
export function keyOf(given: BytesLike): string {
  const bytes = toBytes(given)
  const most = defaultLimits.keyBytes
  if (bytes.length === 0 || bytes.length > most) {
    throw new NitroError('KeyTooLarge', `the key of a document has ${bytes.length} bytes, not 1 to ${most}`)
  }
  if (bytes[0] === 0) throw new NitroError('InvalidArgument', 'keys that begin with a zero byte are reserved')
  const key = text(bytes)
  if (typeof given === 'string' ? key === given : latin1(utf8(key)) === latin1(bytes)) return key
  throw new NitroError('InvalidArgument', 'the key of a document is text; this is no valid Unicode')
}
