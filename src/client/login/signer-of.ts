/** Gives a client that verifies the key of its identity or device. A device whose key cannot sign yet is enrolled first. */
import { Fields, NitroError, decodeInvite, equalBytes, fromHex, hex, isNitroError } from '../../../base/index.ts'
import type { DeviceKeys, Invitation, InviteKey } from '../../../base/index.ts'
import { RemoteClient, startClient } from '../client.ts'
import type { ClientSettings } from '../options.ts'
import type { Platform } from '../platform.ts'
import { proveDevice } from './device.ts'
import type { DeviceCredentials } from './device.ts'
import type { Identity } from './identity.ts'
import { openInviteKey } from './invite-key.ts'
import { redeemByKey, withSigner } from './redeem-by-key.ts'
import type { Signer } from './signer.ts'

/** What a device stores beside its key. */
interface Enrolment {
  readonly user: string
  readonly clusterId: Uint8Array
  readonly epoch: number
  /** The number of the invite that it has redeemed; 0 for none. */
  readonly invite: number
}

type KeyedInvite = Invitation & { readonly key: InviteKey }

/**
 * Undefined for an identity without a key, and for a device that knows no cluster id. Throws `InviteInvalid`,
 * `AuthFailed`, `SignatureRequired`, and as `connect`.
 */
export async function signerOf(settings: ClientSettings, platform: Platform): Promise<Signer | undefined> {
  const { credentials, identity, verify } = settings
  if (verify?.signer !== undefined) return verify.signer
  if (credentials === undefined || !('device' in credentials)) return identity && identitySigner(identity)
  const enrolment = await enrolmentOf(settings, platform, credentials.device)
  return enrolment && deviceSigner(credentials.device.keys, enrolment)
}

/** The key is looked up at each use, because an identity that redeems its invite again gets another one. */
function identitySigner(identity: Identity): Signer | undefined {
  const { content, signingKey: first, user } = identity
  if (content.signing === undefined || first === undefined) return undefined
  const { clusterId, epoch } = content.signing
  return {
    user,
    clusterId,
    epoch,
    get publicKey() {
      return (identity.signingKey ?? first).publicKey
    },
    sign: async (message) => (identity.signingKey ?? first).sign(message),
    remember: ({ epoch: newest, endpoints }) =>
      identity.remember({ epoch: newest, ...(endpoints && { members: endpoints }) }),
  }
}

async function deviceSigner(keys: DeviceKeys, enrolment: Enrolment): Promise<Signer> {
  const key = await keys.key()
  const { user, clusterId, epoch } = enrolment
  return {
    user,
    clusterId,
    epoch,
    publicKey: key.publicKey,
    sign: (message) => key.sign(message),
    async remember({ epoch: newest }) {
      // Another page may have learned of a later epoch, or enrolled the device anew.
      const stored = await load(keys)
      if (stored !== undefined && equalBytes(stored.clusterId, clusterId) && stored.epoch < newest)
        await save(keys, { ...stored, epoch: newest })
    },
  }
}

async function enrolmentOf(
  settings: ClientSettings,
  platform: Platform,
  device: DeviceCredentials,
): Promise<Enrolment | undefined> {
  const { keys } = device
  const invite = keyedInviteOf(settings, device)
  let stored = await load(keys)
  // The program may name another cluster than the stored one, as it must after a restore.
  const given = settings.verify?.clusterId
  if (stored !== undefined && given !== undefined && !equalBytes(given, stored.clusterId))
    stored = await save(keys, { ...stored, clusterId: given, epoch: 0 })
  if (invite === undefined)
    return stored ?? (given && adopt(settings, platform, device, { clusterId: given, epoch: 0 }))
  if (stored !== undefined && !(await wantsInvite(settings, platform, keys, stored, invite))) return stored
  try {
    return await enrol(settings, platform, device)
  } catch (error) {
    if (settings.signal?.aborted === true) throw error
    if (stored !== undefined && (await isKnown(settings, platform, keys, stored))) return stored
    if (!isNitroError(error, 'InviteInvalid')) throw error
    // The device may have used the invite without `verify`.
    return adopt(settings, platform, { keys, invite: undefined }, invite.key).catch(() => Promise.reject(error))
  }
}

function keyedInviteOf({ verify }: ClientSettings, { invite }: DeviceCredentials): KeyedInvite | undefined {
  const { key, ...parts } = invite === undefined ? { key: undefined } : decodeInvite(invite)
  if (key === undefined) return undefined
  const clusterId = verify?.clusterId ?? key.clusterId
  return { ...(parts as Invitation), key: equalBytes(clusterId, key.clusterId) ? key : { ...key, clusterId, epoch: 0 } }
}

/** A link with somebody else's invite must not change the user or the cluster of a device that works. */
async function wantsInvite(
  settings: ClientSettings,
  platform: Platform,
  keys: DeviceKeys,
  stored: Enrolment,
  { key, number }: KeyedInvite,
): Promise<boolean> {
  if (key.user === stored.user && equalBytes(key.clusterId, stored.clusterId)) return number !== stored.invite
  return !(await isKnown(settings, platform, keys, stored))
}

/** False if the cluster has proven that it does not know the key, or another cluster has taken its place. */
async function isKnown(
  settings: ClientSettings,
  platform: Platform,
  keys: DeviceKeys,
  stored: Enrolment,
): Promise<boolean> {
  try {
    return await withSigner(settings, platform, await deviceSigner(keys, stored), async () => true)
  } catch (error) {
    return !isNitroError(error, 'AuthFailed') && !isNitroError(error, 'WrongCluster')
  }
}

/** Redeems the key of a device's invite, and stores the enrolment. Throws `InviteInvalid`, and as `connect`. */
export async function enrol(
  settings: ClientSettings,
  platform: Platform,
  device: DeviceCredentials,
): Promise<Enrolment> {
  const invite = keyedInviteOf(settings, device)
  if (invite === undefined) throw unusableInvite('the end of the invite is missing: copy all of it', 'unreadable')
  const { key, number } = invite
  if (key.user.includes('/'))
    throw unusableInvite('the invite is for a service; devices need one for a person', 'for a service')
  const args = { number, key: (await device.keys.key()).publicKey, isDevice: true }
  await redeemByKey(settings, platform, key, openInviteKey(key.secret), args)
  const stored = await load(device.keys)
  const known = stored !== undefined && equalBytes(stored.clusterId, key.clusterId) ? stored.epoch : 0
  return save(device.keys, {
    user: key.user,
    clusterId: key.clusterId,
    epoch: Math.max(known, key.epoch),
    invite: number,
  })
}

/** Has a member make the key of a device that can log in a signing key. That works until signatures are required. */
async function adopt(
  given: ClientSettings,
  platform: Platform,
  device: DeviceCredentials,
  { clusterId, epoch }: Pick<Enrolment, 'clusterId' | 'epoch'>,
): Promise<Enrolment> {
  const settings = { ...given, credentials: { device }, verify: undefined, storage: undefined, mesh: undefined }
  const client = new RemoteClient<[]>(settings, platform, undefined)
  await startClient(client, settings)
  try {
    const answer = await proveDevice(await device.keys.key(), 'auth.deviceSigns', (...call) => client.call(...call))
    const enrolment = { user: new Fields(answer, "the node's answer").text('user'), clusterId, epoch, invite: 0 }
    // So far that is one member's word.
    await withSigner(given, platform, await deviceSigner(device.keys, enrolment), async () => undefined)
    return await save(device.keys, enrolment)
  } finally {
    await client.close()
  }
}

/** Throws `InvalidArgument` for a damaged enrolment, since going on without it would forget the cluster's id. */
async function load(keys: DeviceKeys): Promise<Enrolment | undefined> {
  const text = await keys.loadEnrolment?.()
  if (text === undefined) return undefined
  try {
    const fields = new Fields(JSON.parse(text), 'the enrolment')
    const clusterId = fromHex(fields.text('clusterId'))
    if (clusterId === undefined) throw new Error('no cluster id')
    return { user: fields.text('user'), clusterId, epoch: fields.count('epoch'), invite: fields.count('invite') }
  } catch (cause) {
    const message =
      "the enrolment that is stored beside the device's key is damaged: delete it, and connect with an invite"
    throw new NitroError('InvalidArgument', message, { cause })
  }
}

async function save(keys: DeviceKeys, enrolment: Enrolment): Promise<Enrolment> {
  await keys.saveEnrolment?.(JSON.stringify({ ...enrolment, clusterId: hex(enrolment.clusterId) }))
  return enrolment
}

function unusableInvite(message: string, reason: string): NitroError {
  return new NitroError('InviteInvalid', message, { details: { reason } })
}
