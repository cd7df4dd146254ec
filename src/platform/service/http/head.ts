/** Reads the credentials, timeout and idempotency key of a service call from its HTTP request. */
import { timerMsMax } from '../../../../base/index.ts'
import { formatAddress, securityOf } from '../../../../net/index.ts'
import type { CallerCredentials } from '../wire/inbound-call.ts'
import { HttpError, invalid } from './errors.ts'

/** Returns the caller's credentials. Throws for an unsupported authorization scheme. */
export function credentialsOf(
  connection: object,
  remote: string,
  authorization: string | undefined,
): CallerCredentials {
  const security = securityOf(connection)
  const certificate = security?.isIssued === true ? security.certificates[0] : undefined
  return { certificate, token: tokenOf(authorization), remote }
}

/** Returns the bearer token of an `Authorization` header. Throws for any other scheme. */
export function tokenOf(authorization: string | undefined): string | undefined {
  if (authorization === undefined) return undefined
  const [, token] = /^Bearer +([^\s]+)$/i.exec(authorization.trim()) ?? []
  if (token !== undefined) return token
  const errorStatus = { code: 'unauthenticated', status: 401 } as const
  throw new HttpError('InvalidAuthToken', errorStatus, 'logins are sent as Authorization: Bearer TOKEN')
}

/** The milliseconds of `Connect-Timeout-Ms`. Throws `InvalidArgument`. */
export function timeoutOf(header: string | undefined): number | undefined {
  if (header === undefined) return undefined
  if (/^\d{1,10}$/.test(header)) return Math.min(Number(header), timerMsMax)
  throw invalid('Connect-Timeout-Ms is a whole number of milliseconds, of at most ten digits')
}

/** Strips the quotes that the draft standard puts around an idempotency key. */
export function idempotencyKeyOf(header: string | undefined): string | undefined {
  return header === undefined ? undefined : header.replace(/^"(.*)"$/, '$1')
}

/** The address at the other end of a connection. */
export function remoteOf(connection: object): string {
  const { remoteAddress = '?', remotePort = 0 } = connection as { remoteAddress?: string; remotePort?: number }
  return formatAddress(remoteAddress, remotePort)
}
