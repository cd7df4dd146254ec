/** The HTTP-specific errors of service calls, and the JSON body of error responses. */
import { NitroError } from '../../../../base/index.ts'
import type { ErrorCode, ErrorDetails } from '../../../../base/index.ts'
import { sendableDetails } from '../codecs/error-details.ts'
import { jsonScalar } from '../codecs/plain-data.ts'
import { detailMessages } from './details.ts'
import { connectCodes, errorStatusOf } from './statuses.ts'
import type { ServiceErrorFields, ErrorStatus } from './statuses.ts'

/** An error that only HTTP has a status for, such as 405 or 415. */
export class HttpError extends NitroError {
  readonly errorStatus: ErrorStatus
  /** Headers of the answer. */
  readonly headers: Readonly<Record<string, string>>

  constructor(
    code: ErrorCode,
    errorStatus: ErrorStatus,
    message: string,
    headers: Readonly<Record<string, string>> = {},
  ) {
    super(code, message)
    this.errorStatus = errorStatus
    this.headers = headers
  }
}

/** Bad input. */
export function invalid(message: string, details: ErrorDetails = {}): NitroError {
  return new NitroError('InvalidArgument', message, { details })
}

/** The error for an unsupported request format (415). */
export function unsupported(message: string, headers: Readonly<Record<string, string>> = {}): HttpError {
  return new HttpError('InvalidArgument', { code: 'unimplemented', status: 415 }, message, headers)
}

export function tooLarge(bytesMax: number): NitroError {
  return new NitroError('RequestTooLarge', `a message has at most ${bytesMax} bytes`, { details: { bytesMax } })
}

/** The code and status of an error, whatever its kind. */
export function statusOf(error: NitroError): ErrorStatus {
  return error instanceof HttpError ? error.errorStatus : errorStatusOf(error)
}

/** Returns the `reason` of a `ServiceError`, or the code of any other error. */
export function reasonOf(error: NitroError): string {
  return (error as ServiceErrorFields).reason ?? error.code
}

/**
 * The fields of an error. In Connect's form details are a list of Protobuf messages, which its clients require; otherwise they are the
 * object that the error has.
 */
export function errorFields(error: NitroError, isConnect: boolean): Readonly<Record<string, unknown>> {
  const { message, details, executed } = error
  const reason = reasonOf(error)
  const listed = (): unknown =>
    detailMessages(reason, details).map(({ type, value }) => ({
      type,
      value: Buffer.from(value).toString('base64').replaceAll('=', ''),
    }))
  return {
    code: connectCodes[statusOf(error).code].connect,
    message,
    details: isConnect ? listed() : sendableDetails(details),
    reason,
    executed,
  }
}

/** A value as JSON: bytes become base64, and 64-bit numbers text. */
export function jsonOf(value: unknown): string {
  return JSON.stringify(value, (_key, one: unknown) => jsonScalar(one))
}
