/** Provisions identity files (key and certificate) for the services that a process starts. */
import { isNitroError } from '../../../base/index.ts'
import type { ErrorCode } from '../../../base/index.ts'
import type { Auth, RequestOptions, Trust } from '../../api/index.ts'
import { enter } from '../index.ts'
import { decodeInvite, nodeCertificates, readIdentityFile, writeIdentityFile } from '../../identity/index.ts'
import type { IdentityFile } from '../../identity/index.ts'

/** A client or node that may invite the service: root, the owner, or the runner. */
export interface Inviter {
  readonly trust: Pick<Trust, 'invite'>
  readonly auth: Pick<Auth, 'who'>
}

/** The invite is redeemed immediately, so a short lifetime is enough. */
const inviteMs = 60_000
const invalidCodes: ReadonlySet<ErrorCode> = new Set(['CertificateInvalid', 'CertificateRevoked', 'UserNotFound'])

/**
 * Ensures that the file at `path` holds a valid identity for the service `NAMESPACE/NAME`. If it is missing, damaged,
 * expired or revoked, the service is invited, which also grants it its roles; `nitro/runner` and `nitro/gateway` need
 * no others. An existing file is kept while the cluster is unreachable. Throws the errors of `trust.invite` and
 * `connect`.
 */
export async function ensureIdentity(
  by: Inviter,
  service: string,
  path: string,
  options?: RequestOptions,
): Promise<void> {
  const kept = await readIdentityFile(path).catch(() => undefined)
  if (kept !== undefined && (await isValidFor(by, service, kept, options))) return
  const { invite } = await by.trust.invite({ service, uses: 1, ttlMs: inviteMs, ...options })
  await writeIdentityFile(path, await enter(decodeInvite(invite), nodeCertificates))
}

async function isValidFor(
  { auth }: Inviter,
  service: string,
  { certificate, next }: IdentityFile,
  options: RequestOptions | undefined,
): Promise<boolean> {
  try {
    return (await auth.who(next?.certificate ?? certificate, options)).user === service
  } catch (error) {
    if (!isNitroError(error)) throw error
    return !invalidCodes.has(error.code)
  }
}
