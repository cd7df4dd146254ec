/**
 * Redeems an invite: generates a key pair, presents the invite to the cluster that issued it, and receives an identity
 * (a certificate).
 */
import type { Certificates } from '../../../base/index.ts'
import { NitroError, isNitroError } from '../../../base/index.ts'
import { hedgedCall } from './hedged-call.ts'
import { contentOf, encryptionFor } from './identity.ts'
import type { IdentityContent } from './identity.ts'
import { nodePlatform } from '../node-client.ts'
import type { ClientPorts } from '../options.ts'

/** The parts of an invite. */
export interface InviteParts {
  readonly endpoints: readonly string[]
  readonly trust: string
  readonly number: number
  readonly secret: Uint8Array
}

const attempts = 3

/** Redeems an invite. Throws `InviteInvalid`, and the errors of `connect`. */
export async function enter(
  { endpoints, trust, number, secret }: InviteParts,
  certificates: Certificates,
  ports: Partial<ClientPorts> = {},
  signal?: AbortSignal,
): Promise<IdentityContent> {
  const { key, publicKey } = certificates.newKey()
  const encryption = encryptionFor(trust, certificates, wrongClusterError)
  const { transport: given, ...others } = ports
  const transport = given?.encrypted?.(encryption)
  const options = {
    endpoints,
    encryption,
    signal,
    ports: transport === undefined ? others : { ...others, transport },
  }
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
