/**
 * Logins of devices. A device has a key of its own: it hands in an invite once, and from then on logs in by signing what a node gives it.
 * A device that was not used for 30 days is forgotten, and needs another invite for the same key.
 */
import { Fields, NitroError, isNitroError, utf8 } from '../../../base/index.ts'
import type { DeviceKeys } from '../../../base/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'

export interface DeviceCredentials {
  readonly keys: DeviceKeys
  /** For a person. Undefined for a device that is known already. */
  readonly invite: string | undefined
}

/** A login, and for how long it counts. */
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
      if (this.invite === undefined) throw forgotten(error)
    }
    const login = tokenOf(await call('auth.deviceAdd', { publicKey, invite: this.invite }))
    this.invite = undefined
    return login
  }
}

/** Whether a device has to be let in anew. No later attempt helps, so whoever waits for a connection is told at once. */
export function isForgotten(error: NitroError): boolean {
  return error.code === 'AuthFailed' && error.details['device'] === 'unknown'
}

function forgotten(cause: NitroError): NitroError {
  const message =
    'the cluster does not know this device: it is new, was revoked, or was not used for 30 days; connect again with an invite'
  return new NitroError('AuthFailed', message, { details: { device: 'unknown' }, cause })
}

function tokenOf(answer: CallValue): DeviceToken {
  const fields = new Fields(answer, "the node's answer")
  return { token: fields.text('token'), ttlMs: fields.count('ttlMs') }
}
