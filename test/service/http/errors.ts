/** An error with the fields of a `ServiceError` that a handler throws. */
import { NitroError } from '../../../base/index.ts'
import type { ErrorDetails } from '../../../base/index.ts'

export class ServiceErrorLike extends NitroError {
  readonly reason: string
  readonly status: number

  constructor(reason: string, message: string, status: number, details: ErrorDetails) {
    super('ServiceError', message, { details })
    this.reason = reason
    this.status = status
  }
}
