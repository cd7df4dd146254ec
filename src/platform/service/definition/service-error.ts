/** The error by which handlers refuse a call for a reason of their own. */
import { NitroError } from '../../../../base/index.ts'
import type { ErrorDetails } from '../../../../base/index.ts'

export interface ServiceErrorOptions {
  /** The HTTP status for callers that speak HTTP, 400 to 599. Default 400. */
  readonly status?: number | undefined
  /** Facts for programs. */
  readonly details?: ErrorDetails | undefined
  readonly cause?: unknown
}

/**
 * Refuses a call. Unlike other errors of handlers it reaches the caller whole:
 * `throw new ServiceError('OutOfStock', 'only 3 are left', { status: 409, details: { left: 3 } })`.
 */
export class ServiceError extends NitroError {
  /** A word that callers can compare. */
  readonly reason: string
  readonly status: number

  /** Throws `InvalidArgument` for a status that is none of an error. */
  constructor(reason: string, message: string, options: ServiceErrorOptions = {}) {
    const { status = 400, details, cause } = options
    if (!Number.isInteger(status) || status < 400 || status > 599) {
      throw new NitroError('InvalidArgument', `the status of a ServiceError is 400 to 599, not ${String(status)}`)
    }
    super('ServiceError', message, { ...(details === undefined ? {} : { details }), cause })
    this.reason = reason
    this.status = status
  }
}
