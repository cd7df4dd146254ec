/** `nitrostate login --add-key` and `--renew`: gives an identity a signing key, or a new certificate by that key. */
import { NitroError, equalBytes, fromHex, hex, isNitroError, newSigningSecret } from '../../../base/index.ts'
import type { IdentityKey } from '../../../base/index.ts'
import { fingerprintOf } from '../../../execution/codec.ts'
import { Identity, encryptionByName } from '../../client/index.ts'
import type { IdentityContent } from '../../client/index.ts'
import { certify } from '../../client/login/certify.ts'
import {
  checkIdentityPath,
  nodeCertificates,
  readIdentityFile,
  signingKeyOf,
  writeIdentityFile,
} from '../../identity/index.ts'
import { note, type CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { callOf, signingStatus } from '../signing.ts'

/** What the user says about a cluster that has changed since the invite or the identity was made. */
export interface ClusterFlags {
  readonly endpoints?: readonly string[]
  readonly trust?: string
  readonly cluster?: Uint8Array
}

/** Parses the value of `--cluster`. Throws `InvalidArgument`. */
export function clusterIdOf(typed: string): Uint8Array {
  const id = /^[\da-f]{64}$/.test(typed) ? fromHex(typed) : undefined
  if (id !== undefined) return id
  throw new NitroError(
    'InvalidArgument',
    '--cluster takes the 64 hexadecimal digits that "nitrostate status -o json" shows as clusterId',
  )
}

/** The epochs of another cluster are counted anew. */
export function inCluster<Key extends { readonly clusterId: Uint8Array }>(
  key: Key,
  clusterId: Uint8Array | undefined,
): Key {
  return clusterId === undefined || equalBytes(clusterId, key.clusterId)
    ? key
    : { ...key, clusterId, epoch: 0, members: undefined }
}

/** The key is saved before the cluster hears of it, so running this again after a failure adds no second key. */
export async function addKey(context: CliContext, path: string, flags: ClusterFlags): Promise<void> {
  const content = await storedAt(path)
  const endpoints = flags.endpoints ?? content.endpoints
  // This identity has no file, so it cannot renew behind the back of what is written here.
  const identity = identityWith(context, content)
  const client = await context.connect({ endpoints, identity })
  try {
    const { clusterId: named } = await signingStatus(client, {})
    const clusterId = flags.cluster ?? content.signing?.clusterId ?? named
    if (!equalBytes(clusterId, named)) {
      const message = `${client.endpoint} belongs to the cluster ${hex(named)}, not to ${hex(clusterId)}`
      throw withHint(new NitroError('WrongCluster', message), 'check --cluster, or ask another member with --endpoints')
    }
    const signing = inCluster(
      content.signing ?? { secret: newSigningSecret(context.random), clusterId, epoch: 0 },
      clusterId,
    )
    await writeIdentityFile(path, { ...content, signing })
    try {
      await callOf(client, 'trust.addKey', { key: signingKeyOf(signing.secret).publicKey }, {})
    } catch (error) {
      // A key that the cluster has certainly refused would only make later commands try to sign.
      if (isNitroError(error) && error.executed === 'no') await writeIdentityFile(path, content)
      throw error
    }
    await mustVerify(context, { ...content, signing }, endpoints)
    await noteKey(context, identity.user, signing)
    if (flags.cluster === undefined && content.signing === undefined)
      await note(context, 'One member has named that cluster id. Compare it with the id that the operators publish.')
  } finally {
    await client.close()
  }
}

/** The file changes only when a receipt has shown that the cluster knows the key. */
export async function renewByKey(context: CliContext, path: string, flags: ClusterFlags): Promise<void> {
  const stored = await storedAt(path)
  if (stored.signing === undefined) {
    const message = 'the identity has no signing key, so it cannot ask for another certificate'
    throw withHint(new NitroError('InvalidArgument', message), 'log in with a new invite')
  }
  const { user, trust: known } = identityWith(context, stored)
  const { endpoints = stored.endpoints, trust = known } = flags
  const signing = inCluster(stored.signing, flags.cluster)
  const encryption = encryptionByName(trust, nodeCertificates)
  try {
    const wish = { user, trust, signingKey: signingKeyOf(signing.secret) }
    const content = { ...(await certify(wish, nodeCertificates, { endpoints, encryption })), signing }
    await mustVerify(context, content, endpoints)
    await writeIdentityFile(path, content)
  } catch (error) {
    if (isNitroError(error, 'WrongCluster'))
      throw withHint(error, 'after a restore, name the new cluster with --cluster ID')
    if (!isNitroError(error, 'CertificateInvalid')) throw error
    throw withHint(
      error,
      'if the authority was replaced, give --trust ID, which "nitrostate trust status" shows on a member',
    )
  }
  await note(context, `${user} has a new certificate; the identity is in ${path}`)
  await noteKey(context, user, signing)
}

export function noteKey(context: CliContext, user: string, { clusterId, secret }: IdentityKey): Promise<void> {
  return note(
    context,
    `${user} signs with the key ${fingerprintOf(signingKeyOf(secret).publicKey)} in the cluster ${hex(clusterId)}`,
  )
}

async function mustVerify(context: CliContext, content: IdentityContent, endpoints: readonly string[]): Promise<void> {
  await (await context.connect({ endpoints, identity: identityWith(context, content), verify: true })).close()
}

async function storedAt(path: string): Promise<IdentityContent> {
  const content = await readIdentityFile(path)
  if (content === undefined)
    throw new NitroError('InvalidArgument', `there is no identity file ${path}; "nitrostate login INVITE" makes one`)
  await checkIdentityPath(path)
  return content
}

function identityWith({ clock }: CliContext, content: IdentityContent): Identity {
  return new Identity(content, { certificates: nodeCertificates, wallMs: () => clock.wallMs() })
}
