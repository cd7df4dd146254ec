/** Identity files for the services that a process starts. */
import { isNitroError } from '../../../base/index.ts'
import type { ErrorCode } from '../../../base/index.ts'
import type { Auth, RequestOptions, Trust } from '../../api/index.ts'
import { enter } from '../index.ts'
import { decodeInvite, nodeCertificates, readIdentityFile, writeIdentityFile } from '../../identity/index.ts'
import type { IdentityFile } from '../../identity/index.ts'

/** Whoever may invite the service: root, the owner, or the runner. */
export interface Inviter {
  readonly trust: Pick<Trust, 'invite'>
  readonly auth: Pick<Auth, 'who'>
}

/** The invite is used at once, and by nobody else. */
const inviteMs = 60_000
const voidCodes: ReadonlySet<ErrorCode> = new Set(['CertificateInvalid', 'CertificateRevoked', 'UserNotFound'])

/**
 * Sees to it that the file at `path` is a good identity of a service, `NAMESPACE/NAME`. If it is missing, damaged, ended or void, the
 * service is invited, which also gives it its roles; `nitro/runner` and `nitro/gateway` need no others. A file that is there stays
 * while the cluster does not answer. Throws what `trust.invite` and `connect` throw.
 */
export async function keepIdentity(
  by: Inviter,
  service: string,
  path: string,
  options?: RequestOptions,
): Promise<void> {
  const kept = await readIdentityFile(path).catch(() => undefined)
  if (kept !== undefined && (await counts(by, service, kept, options))) return
  const { invite } = await by.trust.invite({ service, uses: 1, ttlMs: inviteMs, ...options })
  await writeIdentityFile(path, await enter(decodeInvite(invite), nodeCertificates))
}

async function counts(
  { auth }: Inviter,
  service: string,
  { certificate }: IdentityFile,
  options: RequestOptions | undefined,
): Promise<boolean> {
  try {
    return (await auth.who(certificate, options)).user === service
  } catch (error) {
    if (!isNitroError(error)) throw error
    return !voidCodes.has(error.code)
  }
}
