/** The `text` and `bytes` codecs, for service messages that are a single string or raw bytes. */
import { emptyBytes, isArrayBuffer, isBytes, plainBytes, strictText } from '../../../../base/index.ts'
import { checkWellFormed, malformed, unsendable } from '../../../messages/codec.ts'
import type { Codec } from './codec.ts'

/** UTF-8 text. Numbers, bigints and booleans are converted to strings. Null and undefined become the empty string. */
export const text: Codec = {
  name: 'text',
  types: ['text/plain'],
  encode(value) {
    if (typeof value === 'string') return utf8Of(value, 'text')
    if (value === undefined || value === null) return emptyBytes
    if (typeof value === 'object' || typeof value === 'function' || typeof value === 'symbol') {
      throw unsendable('a value that is no text', 'text')
    }
    return Buffer.from(String(value))
  },
  decode(bytes) {
    try {
      return strictText(plainBytes(bytes))
    } catch {
      throw malformed('the text is no UTF-8')
    }
  },
}

/**
 * Raw bytes. Strings are encoded as UTF-8, null and undefined as no bytes. Encoding does not copy, so the bytes must
 * not be modified afterwards.
 */
export const bytes: Codec = {
  name: 'bytes',
  types: ['application/octet-stream'],
  encode(value) {
    if (isBytes(value)) return value
    if (typeof value === 'string') return utf8Of(value, 'bytes')
    if (isArrayBuffer(value)) return new Uint8Array(value)
    if (value === undefined || value === null) return emptyBytes
    throw unsendable('a value that is no Uint8Array', 'bytes')
  },
  decode: (bytes) => plainBytes(bytes).slice(),
}

function utf8Of(value: string, format: string): Uint8Array {
  checkWellFormed(value, format)
  return Buffer.from(value)
}
