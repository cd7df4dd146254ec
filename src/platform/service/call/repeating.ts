/** When a call that has failed is made again. */
import type { ErrorCode, NitroError } from '../../../../base/index.ts'

/** Refusals that say something about one instance, such as one of an older version, and may not be repeated by others. */
const onlyThere: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  ...(['EndpointNotFound', 'ServiceNotFound', 'Closed', 'UnsupportedVersion'] as const),
  ...(['EncryptionRequired', 'CertificateInvalid', 'WrongCluster', 'InsecureAddress'] as const),
])

/** What is wrong with an instance, and not with a call. */
const unwell: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  ...(['Timeout', 'ConnectionClosed', 'Unavailable', 'Overloaded', 'Closed', 'MalformedFrame'] as const),
  ...(['EncryptionRequired', 'CertificateInvalid', 'WrongCluster', 'UnsupportedVersion'] as const),
])

/** Whether an answer counts against the instance. */
export function isUnwell({ code }: NitroError): boolean {
  return unwell.has(code)
}

/**
 * Where a failed call may be made again: `anywhere`, only on instances that have not refused it (`elsewhere`), or `nowhere`. A call that
 * may have run is repeated only if it may run twice.
 */
export function whereAgain(error: NitroError, mayRunTwice: boolean): 'anywhere' | 'elsewhere' | 'nowhere' {
  if (error.executed === 'no') {
    if (onlyThere.has(error.code)) return 'elsewhere'
    return error.retryable ? 'anywhere' : 'nowhere'
  }
  return error.executed === 'maybe' && error.retryable && mayRunTwice ? 'anywhere' : 'nowhere'
}
