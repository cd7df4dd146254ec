/**
 * Redeems an invite: generates a key pair, presents the invite to the cluster that issued it, and receives an identity
 * (a certificate). If the invite has a key, the identity gets a signing key first, and its certificate by that key.
 */
import type { Certificates, InviteKey } from '../../../base/index.ts'
import { NitroError, isNitroError, lacksPort, newSigningSecret, systemRandom } from '../../../base/index.ts'
import { certify } from './certify.ts'
import { hedgedCall } from './hedged-call.ts'
import { contentOf, encryptionFor } from './identity.ts'
import type { IdentityContent } from './identity.ts'
import { redeemByKey, refusedInvite } from './redeem-by-key.ts'
import { nodePlatform } from '../node-client.ts'
import { checkOptions } from '../options.ts'
import type { ClientPorts, ConnectOptions } from '../options.ts'

/** The parts of an invite. */
export interface InviteParts {
  readonly endpoints: readonly string[]
  readonly trust: string
  readonly number: number
  readonly secret: Uint8Array
  /** On BFT, the part that is never sent to a member. */
  readonly key?: InviteKey | undefined
  /** The signing key to register, instead of a new one. With the key of an interrupted attempt, the invite works again. */
  readonly signingSecret?: Uint8Array | undefined
  /** Likewise for an invite without `key`: the key pair to certify, from `Certificates.newKey`. */
  readonly keyPair?: { readonly key: Uint8Array; readonly publicKey: Uint8Array } | undefined
}

const attempts = 3
/** Each lasts until a deadline, so together they outlast a restart of the members. */
const certifyAttempts = 8
/** The errors of a cluster that was restored since it made the invite, perhaps onto Raft or an earlier release. */
const restoredCodes: ReadonlySet<string> = new Set([
  'WrongCluster',
  'ProtocolMismatch',
  'UnsupportedVersion',
  'UnknownMethod',
])

/** Redeems an invite. Throws `InviteInvalid`, and the errors of `connect`. */
export async function enter(
  parts: InviteParts,
  certificates: Certificates,
  ports: Partial<ClientPorts> = {},
  signal?: AbortSignal,
): Promise<IdentityContent> {
  if (lacksPort(parts)) {
    const message =
      'the invite is from a node without a port: open that node with listen and make a new invite, or use connect({ dataDir }) on its machine'
    throw new NitroError('InviteInvalid', message)
  }
  const encryption = encryptionFor(parts.trust, certificates, wrongClusterError)
  const { transport: given, ...others } = ports
  const transport = given?.encrypted?.(encryption)
  const options = {
    endpoints: parts.endpoints,
    encryption,
    signal,
    ports: transport === undefined ? others : { ...others, transport },
  }
  const { key } = parts
  if (key === undefined || !canSign(certificates)) return enterBySecret(parts, certificates, options)
  try {
    return await enterByKey({ ...parts, key }, certificates, options)
  } catch (error) {
    if (!isNitroError(error)) throw error
    const isRevoked = key.isStanding && error.code === 'AuthFailed'
    // With the secret, a member either admits the caller without a signing key, or says exactly what is wrong.
    if (hasSecret(parts) && (isRevoked || restoredCodes.has(error.code)))
      return enterBySecret(parts, certificates, options)
    if (isRevoked) throw refusedInvite(key.user, 'revoked, or not in force yet')
    throw error.code === 'WrongCluster' ? restoredError(error) : error
  }
}

function canSign(
  certificates: Certificates,
): certificates is Certificates & Required<Pick<Certificates, 'signingKey'>> {
  return certificates.signingKey !== undefined
}

function hasSecret({ secret }: InviteParts): boolean {
  return secret.some((byte) => byte !== 0)
}

async function enterByKey(
  parts: InviteParts & { readonly key: InviteKey },
  certificates: Certificates & Required<Pick<Certificates, 'signingKey'>>,
  options: ConnectOptions,
): Promise<IdentityContent> {
  const { key, number, trust } = parts
  const { user, clusterId, epoch, isStanding } = key
  const secret = isStanding
    ? key.secret
    : (parts.signingSecret ?? newSigningSecret(options.ports?.random ?? systemRandom))
  const signingKey = certificates.signingKey(secret)
  if (!isStanding) {
    const invited = certificates.signingKey(key.secret)
    const pair = { publicKey: invited.publicKey, sign: async (message: Uint8Array) => invited.sign(message) }
    const args = { number, key: signingKey.publicKey, isDevice: false }
    await redeemByKey(checkOptions(options, nodePlatform), nodePlatform, key, pair, args)
  }
  const ask = (): Promise<IdentityContent> => certify({ user, signingKey, trust }, certificates, options)
  const content = await (isStanding ? ask() : patiently(ask))
  return { ...content, signing: { secret, clusterId, epoch, ...(!hasSecret(parts) && { isRequired: true }) } }
}

/** The invite may be used up now, and the key that it has admitted is lost if this fails. */
async function patiently(ask: () => Promise<IdentityContent>): Promise<IdentityContent> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await ask()
    } catch (error) {
      const mayPass = isNitroError(error, 'Timeout') || isNitroError(error, 'Unavailable')
      if (attempt === certifyAttempts || !mayPass) throw error
    }
  }
}

async function enterBySecret(
  { number, secret, keyPair }: InviteParts,
  certificates: Certificates,
  options: ConnectOptions,
): Promise<IdentityContent> {
  const { key, publicKey } = keyPair ?? certificates.newKey()
  for (let attempt = 1; ; attempt++) {
    try {
      return contentOf(await hedgedCall(nodePlatform, options, 'trust.enter', { number, secret, publicKey }), key)
    } catch (error) {
      // The invite may have been consumed before the connection was lost. It can be redeemed again, but only with the
      // same key.
      if (attempt === attempts || !isNitroError(error, 'ConnectionClosed')) throw error
    }
  }
}

function wrongClusterError(): NitroError {
  const message = 'another cluster than that of the invite answers there'
  return new NitroError('InviteInvalid', message, { details: { reason: 'of another cluster' } })
}

function restoredError(cause: NitroError): NitroError {
  const message =
    'the cluster has another id than the invite, as after a restore: use a new invite, or "nitrostate login INVITE --cluster ID"'
  return new NitroError('InviteInvalid', message, { details: { reason: 'of another cluster' }, cause })
}
