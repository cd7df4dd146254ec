/**
 * The client side of device login. A device has its own key pair. It enrols once with an invite, and afterwards logs in
 * by signing a challenge from the node. A device that is unused for 30 days is removed, and needs a new invite for the
 * same key.
 */
import { Fields, NitroError, inviteWithoutKey, isNitroError, utf8 } from '../../../base/index.ts'
import type { DeviceKey, DeviceKeys } from '../../../base/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'

export interface DeviceCredentials {
  readonly keys: DeviceKeys
  /** An invite for a person. Undefined if the device is already enrolled. */
  readonly invite: string | undefined
}

/** A login token and its lifetime. */
export interface DeviceToken {
  readonly token: string
  readonly ttlMs: number
}

type Call = (method: string, params: CallParams) => Promise<CallValue>

export class DeviceLogin {
  private readonly keys: DeviceKeys
  /** Undefined as soon as it was used. */
  private invite: string | undefined
  private readonly enrol: () => Promise<void>

  /** `enrol` redeems the invite by its key. */
  constructor({ keys, invite }: DeviceCredentials, enrol: () => Promise<void>) {
    this.enrol = enrol
    this.keys = keys
    this.invite = invite
  }

  /** Logs in by the key, and by the invite if the key is not known. Throws `AuthFailed`, `InviteInvalid`, `AuthNotEnabled`. */
  async logIn(call: Call): Promise<DeviceToken> {
    const key = await this.keys.key()
    try {
      return tokenOf(await proveDevice(key, 'auth.deviceLogin', call))
    } catch (error) {
      if (!isNitroError(error, 'AuthFailed')) throw error
      if (this.invite === undefined) throw unknownDeviceError(error)
    }
    const invite = inviteWithoutKey(this.invite)
    const answer = await call('auth.deviceAdd', { publicKey: key.publicKey, invite }).catch(async (error: unknown) => {
      if (!isNitroError(error, 'InviteInvalid') || error.details['reason'] !== 'needs its key') throw error
      await this.enrol()
      return proveDevice(key, 'auth.deviceLogin', call)
    })
    const login = tokenOf(answer)
    this.invite = undefined
    return login
  }
}

/** Signs a node's challenge, and sends the signature with a call of `method`. */
export async function proveDevice(key: DeviceKey, method: string, call: Call): Promise<CallValue> {
  const { publicKey } = key
  const { challenge } = Object(await call('auth.deviceChallenge', { publicKey })) as CallParams
  // The same key signs commands, so it must not sign whatever a member sends. No other signed text is base64url.
  if (typeof challenge !== 'string' || !/^[\w-]+$/.test(challenge))
    throw new NitroError('MalformedFrame', "the node's answer is no challenge")
  return call(method, { publicKey, challenge, signature: await key.sign(utf8(challenge)) })
}

/**
 * Whether the device must be enrolled again. Retrying cannot help, so requests that wait for a connection fail
 * immediately.
 */
export function isUnknownDevice(error: NitroError): boolean {
  return error.code === 'AuthFailed' && error.details['device'] === 'unknown'
}

function unknownDeviceError(cause: NitroError): NitroError {
  const message =
    'the cluster does not know this device: it is new, was revoked, or was not used for 30 days; connect again with an invite'
  return new NitroError('AuthFailed', message, { details: { device: 'unknown' }, cause })
}

function tokenOf(answer: CallValue): DeviceToken {
  const fields = new Fields(answer, "the node's answer")
  return { token: fields.text('token'), ttlMs: fields.count('ttlMs') }
}
