/**
 * Keeps the keys of a login beside its identity file, from before the invite is redeemed until that file is written.
 * An invite works again for the key that has redeemed it, so a login that was interrupted can be repeated.
 */
import { createPrivateKey, createPublicKey } from 'node:crypto'
import { readFile, rm } from 'node:fs/promises'
import { newSigningSecret, signingSecretBytes } from '../../base/index.ts'
import type { Certificates, Random } from '../../base/index.ts'
import { writePrivateFile } from './identity-file.ts'

function pathOf(identity: string): string {
  return `${identity}.pending`
}

function pairPathOf(identity: string): string {
  return `${identity}.pending-tls`
}

/** The signing key that an interrupted login has left, or else a new one, which is stored first. */
export async function pendingKey(identity: string, random: Random): Promise<Uint8Array> {
  const stored = await readFile(pathOf(identity)).catch(() => undefined)
  if (stored?.length === signingSecretBytes) return Uint8Array.from(stored)
  const secret = newSigningSecret(random)
  await writePrivateFile(pathOf(identity), secret)
  return secret
}

/** As {@link pendingKey}, for the key pair of the certificate. */
export async function pendingKeyPair(
  identity: string,
  certificates: Certificates,
): Promise<ReturnType<Certificates['newKey']>> {
  try {
    const key = await readFile(pairPathOf(identity))
    const publicKey = createPublicKey(createPrivateKey({ key, format: 'der', type: 'pkcs8' }))
    return { key, publicKey: publicKey.export({ format: 'der', type: 'spki' }) }
  } catch {
    const pair = certificates.newKey()
    await writePrivateFile(pairPathOf(identity), pair.key)
    return pair
  }
}

export async function removePendingKeys(identity: string): Promise<void> {
  for (const path of [pathOf(identity), pairPathOf(identity)]) await rm(path, { force: true })
}
