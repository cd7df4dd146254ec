/**
 * Provides the identity files of the runner and gateway sidecars. They are issued through the local member, with the
 * credentials of the cluster's owner.
 */
import { equalBytes, isNitroError } from '../../../base/index.ts'
import { ensureIdentity } from '../../client/environment/index.ts'
import { readIdentityFile } from '../../identity/index.ts'
import type { CliContext } from '../context.ts'

/** The local member, through which the identities are issued. */
export interface Member {
  readonly dataDir: string
  readonly address: string
  /** The member has TLS turned off, whether or not its cluster has a certificate authority. */
  readonly isPlain: boolean
}

/** Describes a usable identity file. */
export interface ProvidedIdentity {
  /** The member addresses stored in the file. */
  readonly endpoints: readonly string[]
  /** Whether this call created the identity. */
  readonly isNew: boolean
}

const timeoutMs = 3_000

/**
 * Ensures that `path` holds an identity for `user`. Returns undefined if the cluster uses plain text. While the cluster
 * is unavailable, an existing file is used; if there is none, this throws.
 */
export async function provideIdentity(
  context: CliContext,
  member: Member,
  user: string,
  path: string,
): Promise<ProvidedIdentity | undefined> {
  const before = await readIdentityFile(path).catch(() => undefined)
  try {
    const { ownerOf } = await import('../../node/index.ts')
    const owner = await ownerOf(member.dataDir)
    const client = await context.connect({ endpoints: [member.address], owner, timeoutMs, connectTimeoutMs: timeoutMs })
    try {
      const { trust, isRequired } = await client.trust.status()
      if (trust === '' || (member.isPlain && !isRequired)) return undefined
      await ensureIdentity(client, user, path)
    } finally {
      await client.close()
    }
  } catch (error) {
    if (before === undefined || !isNitroError(error) || !error.retryable) throw error
  }
  const now = await readIdentityFile(path)
  return now && { endpoints: now.endpoints, isNew: before === undefined || !equalBytes(before.key, now.key) }
}
