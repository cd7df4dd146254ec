/** Redeems an invite by a frame that its key signs. No member sees that key, and a receipt proves the outcome. */
import { NitroError, isNitroError } from '../../../base/index.ts'
import type { InviteKey } from '../../../base/index.ts'
import { encodeKeyArgs } from '../../../execution/codec.ts'
import type { RedeemArgs } from '../../../execution/codec.ts'
import { RemoteClient, startClient } from '../client.ts'
import type { Client } from '../client.ts'
import type { ClientSettings } from '../options.ts'
import type { Platform } from '../platform.ts'
import type { Signer } from './signer.ts'

/** Connects to the same endpoints with `verify`, without a login, and runs `work`. */
export async function withSigner<T>(
  given: ClientSettings,
  platform: Platform,
  signer: Signer,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  const verify = { signer, clusterId: undefined, minEpoch: given.verify?.minEpoch }
  const settings = { ...given, credentials: undefined, storage: undefined, mesh: undefined, verify }
  const verification = settings.ports.verification ?? (await platform.loadVerification())
  const verifier = await verification.open(settings, platform)
  const client = await startClient(
    new RemoteClient(verifier.settings, platform, undefined, undefined, verifier),
    settings,
  )
  try {
    return await work(client)
  } finally {
    await client.close()
  }
}

/** `pair` is the opened key of the invite. Throws `InviteInvalid`, `LimitExceeded`, and as `connect`. */
export async function redeemByKey(
  settings: ClientSettings,
  platform: Platform,
  { user, clusterId, epoch }: InviteKey,
  pair: Pick<Signer, 'publicKey' | 'sign'>,
  args: RedeemArgs,
): Promise<void> {
  const signer = { ...pair, user, clusterId, epoch, isInvite: true }
  try {
    await withSigner(settings, platform, signer, ({ engine }) =>
      engine.command('nitro trust', 'redeem', encodeKeyArgs(args), { signal: settings.signal }),
    )
  } catch (error) {
    const reason = isNitroError(error, 'InviteInvalid') ? error.details['reason'] : undefined
    throw typeof reason === 'string' && reason !== 'of another cluster' ? refusedInvite(user, reason) : error
  }
}

/** Says what is wrong with an invite, and how to get another one. */
export function refusedInvite(user: string, reason: string): NitroError {
  const what =
    reason === 'unsigned'
      ? 'the cluster requires signatures, and a member has made this invite'
      : `the invite is ${reason}`
  const message = `${what}; "nitrostate invite --${user.includes('/') ? 'service' : 'user'} ${user}" makes another`
  return new NitroError('InviteInvalid', message, { details: { reason } })
}
