/**
 * Sets up TLS for `nitrostate dev --tls`: the founding secret that bootstraps the cluster, and a root identity for the
 * developer.
 */
import { randomBytes } from 'node:crypto'
import { access, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { enter } from '../../client/index.ts'
import { decodeInvite, nodeCertificates, readIdentityFile, writeIdentityFile } from '../../identity/index.ts'
import { homePath } from '../../server/index.ts'
import type { CliContext } from '../context.ts'

const secretBytes = 32

/**
 * Returns the servers' TLS arguments. Creates the founding secret if the directory has none; it is valid until the
 * cluster has formed.
 */
export async function tlsArguments(
  directory: string,
  { certFile, keyFile }: { readonly certFile?: string; readonly keyFile?: string },
): Promise<readonly string[]> {
  const file = join(directory, 'founding-secret')
  const exists = await access(file).then(
    () => true,
    () => false,
  )
  if (!exists) await writeFile(file, randomBytes(secretBytes).toString('hex'), { mode: 0o600 })
  // Paths are absolute because the printed restart command may be run in any directory.
  const pathFlag = (flag: string, path?: string): string[] =>
    path === undefined ? [] : [flag, resolve(homePath(path))]
  return [
    '--tls',
    'on',
    '--founding-secret',
    file,
    ...pathFlag('--cert-file', certFile),
    ...pathFlag('--key-file', keyFile),
  ]
}

/** The path of an identity file for root, which is made if the directory has none. */
export async function rootIdentity(
  context: CliContext,
  directory: string,
  endpoints: readonly string[],
): Promise<string> {
  const file = join(directory, 'identity.json')
  if ((await readIdentityFile(file)) !== undefined) return file
  const { ownerOf } = await import('../../node/index.ts')
  const client = await context.connect({ endpoints, owner: await ownerOf(join(directory, 'n1')) })
  try {
    const { invite } = await client.trust.invite({ user: 'root' })
    await writeIdentityFile(file, await enter(decodeInvite(invite), nodeCertificates))
    return file
  } finally {
    await client.close()
  }
}
