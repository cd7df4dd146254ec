/** Adds the cluster secret to a member's snapshot, encrypted to public keys, so that the backup alone restores identities. */
import { NitroError, equalBytes, latin1 } from '../../../base/index.ts'
import { checkPublicKeys, encryptSecret } from '../../disk/index.ts'
import type { RunAudited } from '../admin/audit-recorder.ts'
import type { Authority } from '../trust/authority.ts'

/**
 * Checks a caller's request for the secret, and audits it with the public keys. Returns undefined if there is no such
 * request. Throws `InvalidArgument`, and what `checkCaller` throws.
 */
export async function allowSecret(
  secretFor: unknown,
  runAudited: RunAudited,
  checkCaller?: () => void,
): Promise<readonly string[] | undefined> {
  if (secretFor === undefined || secretFor === null) return undefined
  if (!Array.isArray(secretFor) || !secretFor.every((key) => typeof key === 'string')) {
    throw new NitroError('InvalidArgument', "secretFor must be a list of public keys, such as ['age1...']")
  }
  // Only valid keys are audited, because a caller may give a private key by mistake.
  const keys = await checkPublicKeys(secretFor, 'secretFor')
  await runAudited({ act: 'snapshot.secret', object: keys.join(' ') }, async () => checkCaller?.())
  return keys
}

/** The refusal for a user of a BFT cluster. On Raft, root can get the secret anyway, by adding a member. */
export function secretIsForOwner(): NitroError {
  const message =
    "on BFT, only the owner may save the cluster secret: give --data-dir on a member's machine, or give --no-secret"
  return new NitroError('PermissionDenied', message)
}

/**
 * The chunks of `snapshot`, and then the secret as one more chunk if the cluster has one. The secret is encrypted here, so
 * neither the connection nor the caller sees it. Throws `Unavailable`.
 */
export async function* withSecret(
  snapshot: AsyncIterable<Uint8Array>,
  authority: Authority,
  publicKeys: readonly string[],
): AsyncGenerator<Uint8Array> {
  const secret = ownSecret(authority)
  let isFirst = true
  for await (const chunk of snapshot) {
    // The snapshot's state was frozen between the two readings.
    if (isFirst && !equalBytes(secret, ownSecret(authority))) throw unavailable('the cluster secret has just changed')
    isFirst = false
    yield chunk
  }
  if (secret.length > 0) yield await encryptSecret(secret, publicKeys)
}

/** The same value that a restore finds with this member's keys; empty if the cluster has no authority. */
function ownSecret(authority: Authority): Uint8Array {
  const { trust } = authority.machine()
  if (trust.authority === undefined) return new Uint8Array(0)
  const sealed = trust.seals.get(latin1(authority.keyPair.publicKeys))
  const secret = sealed && authority.keyPair.open(sealed)
  if (secret === undefined || authority.hasFalseCopy)
    throw unavailable('this member has not got the cluster secret yet')
  return secret
}

function unavailable(why: string): NitroError {
  return new NitroError('Unavailable', `${why}: try again in some seconds`, { executed: 'no' })
}
