/** The identities of runner and gateway, for which a member invites them as the cluster's owner. */
import { equalBytes, isNitroError } from '../../../base/index.ts'
import { ensureIdentity } from '../../client/environment/index.ts'
import { readIdentityFile } from '../../identity/index.ts'
import { ownerOf } from '../../node/index.ts'
import type { CliContext } from '../context.ts'

/** The member that invites. */
export interface Member {
  readonly dataDir: string
  readonly address: string
  /** It takes no TLS, whether its cluster has an authority or not. */
  readonly isPlain: boolean
}

/** An identity file that counts. */
export interface Provided {
  /** The members that the file knows. */
  readonly endpoints: readonly string[]
  /** It has been made in this call. */
  readonly isNew: boolean
}

const timeoutMs = 3_000

/** Undefined on a cluster in plain text. While the cluster can't answer, a file that is there counts; without one, this throws. */
export async function provideIdentity(
  context: CliContext,
  member: Member,
  user: string,
  path: string,
): Promise<Provided | undefined> {
  const before = await readIdentityFile(path).catch(() => undefined)
  try {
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
