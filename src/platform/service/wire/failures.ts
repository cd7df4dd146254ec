/**
 * The wire format of errors in calls between apps. It includes everything that a caller can act on, but no causes or
 * stacks.
 */
import {
  NitroError,
  decodeValueFrom,
  encodeValue,
  isBytes,
  isErrorCode,
  isNitroError,
  type ByteReader,
  type ByteWriter,
  type ErrorDetails,
  type Executed,
  type Value,
} from '../../../../base/index.ts'
import type { Headers } from '../../../messages/index.ts'
import { notSent, sendableDetails } from '../codecs/error-details.ts'
import { ServiceError } from '../definition/service-error.ts'
import { checkHeaders, noHeaders, readHeaders, writeHeaders } from './heads.ts'

const outcomes: readonly Executed[] = ['no', 'maybe', 'yes']
const messageCharsMax = 16 * 1024
/** Longer details are replaced by a note: an error must always come through. */
const detailsBytesMax = 256 * 1024

export function writeFailure(writer: ByteWriter, error: NitroError, headers: Headers = noHeaders): void {
  // A plain NitroError with the code `ServiceError` gets the default reason and status.
  const { reason, status } = error instanceof ServiceError ? error : { reason: '', status: 400 }
  writer.string(error.code)
  writer.string(error.message.slice(0, messageCharsMax))
  writer.u8((error.retryable ? 1 : 0) | (outcomes.indexOf(error.executed) << 1))
  writer.string(reason)
  writer.uint(status)
  writer.raw(detailsBytes(error.details))
  if (headers.size > 0 && canSend(headers)) writeHeaders(writer, headers)
}

function canSend(headers: Headers): boolean {
  try {
    checkHeaders(headers)
    return [...headers].flat().every((text) => typeof text === 'string')
  } catch {
    return false
  }
}

/** They are kept beside the errors, because they may hold cookies, and errors are logged. */
const receivedHeaders = new WeakMap<object, Headers>()

/** The response headers that came with an error from another app. */
export function replyHeadersOf(error: unknown): Headers {
  return receivedHeaders.get(error as object) ?? noHeaders
}

/** Throws `MalformedFrame`. */
export function readFailure(reader: ByteReader): NitroError {
  const error = readError(reader)
  if (reader.remaining > 0) {
    const headers = readHeaders(reader)
    if (headers.size === 0) throw malformed('headers')
    receivedHeaders.set(error, headers)
  }
  reader.finish()
  return error
}

function readError(reader: ByteReader): NitroError {
  const code = reader.string()
  const message = reader.string()
  const bits = reader.u8()
  const executed = outcomes[bits >> 1]
  if (executed === undefined) throw malformed('outcome')
  const reason = reader.string()
  const status = reader.uint()
  const details = readDetails(reader)
  const options = { retryable: (bits & 1) === 1, executed }
  // An unknown code from a newer release becomes `Unavailable`, with the original code in the details.
  if (!isErrorCode(code)) return new NitroError('Unavailable', message, { ...options, details: { ...details, code } })
  if (code !== 'ServiceError') return new NitroError(code, message, { ...options, details })
  if (status < 400 || status > 599) throw malformed('status')
  return new ServiceError(reason, message, { status, details })
}

const tooLarge = encodeValue({ value: notSent(`the details have more than ${detailsBytesMax} bytes`) })

function detailsBytes(details: ErrorDetails): Uint8Array {
  try {
    const bytes = encodeValue(sendableDetails(details))
    return bytes.length <= detailsBytesMax ? bytes : tooLarge
  } catch {
    // The details exceed even the limits of canonical values.
    return tooLarge
  }
}

function readDetails(reader: ByteReader): ErrorDetails {
  let details: Value
  try {
    details = decodeValueFrom(reader)
  } catch (thrown) {
    throw isNitroError(thrown, 'NotCanonical') ? malformed(thrown.message) : thrown
  }
  const isMap = typeof details === 'object' && details !== null && !Array.isArray(details)
  if (!isMap || isBytes(details)) throw malformed('details')
  return details as ErrorDetails
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `malformed error of a call: ${what}`)
}
