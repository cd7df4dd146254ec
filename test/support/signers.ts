/** Gives tests a user with a key, without invites and without TLS. */
import { isNitroError, utf8 } from '../../base/index.ts'
import { encodeKeyArgs } from '../../execution/codec.ts'
import type { Signer } from '../../src/client/login/signer.ts'
import type { RunningNode } from '../../src/node/node.ts'
import { nodeSignatures } from '../../src/disk/index.ts'

/** A signer whose key depends only on `seed`. No cluster knows the key yet. */
export function signerFor(user: string, clusterId?: Uint8Array, seed = user): Signer {
  const pair = nodeSignatures.pair(utf8(seed))
  return { user, clusterId, publicKey: pair.publicKey, sign: async (message) => pair.sign(message) }
}

/** Adds the user if there is none, and gives it a role and a key. It needs flag 15, and that signatures are not required yet. */
export async function keyFor(
  node: Pick<RunningNode<[]>, 'auth' | 'admin'>,
  user: string,
  { role, seed }: { readonly role?: string; readonly seed?: string } = {},
): Promise<Signer> {
  const signer = signerFor(user, (await node.admin.card()).clusterId, seed)
  await node.auth.userAdd(user, { noPassword: true }).catch((error: unknown) => {
    if (!isNitroError(error, 'UserExists')) throw error
  })
  if (role !== undefined) await node.auth.userGrantRole(user, role)
  await node.auth.ownersEngine.command('nitro trust', 'addKey', encodeKeyArgs({ user, key: signer.publicKey }))
  return signer
}
