/**
 * The client side of device login. A device has its own key pair. It enrols once with an invite, and afterwards logs in
 * by signing a challenge from the node. A device that is unused for 30 days is removed, and needs a new invite for the
 * same key.
 */
import { Fields, NitroError, isNitroError, utf8 } from '../../../base/index.ts'
import type { DeviceKeys } from '../../../base/index.ts'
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

  constructor({ keys, invite }: DeviceCredentials) {
    this.keys = keys
    this.invite = invite
  }

  /** Logs in by the key, and by the invite if the key is not known. Throws `AuthFailed`, `InviteInvalid`, `AuthNotEnabled`. */
  async logIn(call: Call): Promise<DeviceToken> {
    const key = await this.keys.key()
    const { publicKey } = key
    try {
      const { challenge } = Object(await call('auth.deviceChallenge', { publicKey })) as CallParams
      if (typeof challenge !== 'string') throw new NitroError('MalformedFrame', "the node's answer is no challenge")
      const signature = await key.sign(utf8(challenge))
      return tokenOf(await call('auth.deviceLogin', { publicKey, challenge, signature }))
    } catch (error) {
      if (!isNitroError(error, 'AuthFailed')) throw error
      if (this.invite === undefined) throw unknownDeviceError(error)
    }
    const login = tokenOf(await call('auth.deviceAdd', { publicKey, invite: this.invite }))
    this.invite = undefined
    return login
  }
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
