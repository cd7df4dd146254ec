/** The retry policy for service calls: which errors allow a retry, and which count against an instance's health. */
import type { ErrorCode, NitroError } from '../../../../base/index.ts'

/**
 * Rejections that are specific to one instance, for example one that runs an older version. Another instance may accept
 * the call.
 */
const instanceSpecificCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  ...(['EndpointNotFound', 'ServiceNotFound', 'Closed', 'UnsupportedVersion'] as const),
  ...(['EncryptionRequired', 'CertificateInvalid', 'WrongCluster', 'InsecureAddress'] as const),
])

/** Errors that indicate an unhealthy instance rather than a bad request. */
const unhealthyCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  ...(['Timeout', 'ConnectionClosed', 'Unavailable', 'Overloaded', 'Closed', 'MalformedFrame'] as const),
  ...(['EncryptionRequired', 'CertificateInvalid', 'WrongCluster', 'UnsupportedVersion'] as const),
])

/** Whether an error counts toward ejecting the instance. */
export function isInstanceFailure({ code }: NitroError): boolean {
  return unhealthyCodes.has(code)
}

/**
 * Returns where a failed call may be retried: `anywhere`, only on instances that have not rejected it (`elsewhere`), or
 * `nowhere`. A call that may have run is retried only if it is safe to run twice.
 */
export function retryScope(error: NitroError, mayRunTwice: boolean): 'anywhere' | 'elsewhere' | 'nowhere' {
  if (error.executed === 'no') {
    if (instanceSpecificCodes.has(error.code)) return 'elsewhere'
    return error.retryable ? 'anywhere' : 'nowhere'
  }
  return error.executed === 'maybe' && error.retryable && mayRunTwice ? 'anywhere' : 'nowhere'
}
