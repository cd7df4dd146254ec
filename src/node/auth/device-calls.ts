/**
 * Serves device enrolment and login over a client link, so that devices need no HTTP access. Equivalent to
 * `/v1/devices` and its related HTTP routes.
 */
import { Fields, NitroError } from '../../../base/index.ts'
import type { RequestOptions } from '../../api/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'
import type { LocalAuth } from './node-auth.ts'

/** Runs a call. Throws what `Devices` throws, and `UnknownMethod`. */
export async function callDevice(
  { devices }: LocalAuth,
  method: string,
  params: CallParams,
  options: RequestOptions,
): Promise<CallValue> {
  const fields = new Fields(params, 'the call')
  const publicKey = fields.bytes('publicKey')
  const device = devices.idOf(publicKey)
  const { tokenTtlMs: ttlMs } = devices
  switch (method) {
    case 'deviceChallenge':
      return { challenge: devices.challenge(device) }
    case 'deviceLogin': {
      const login = await devices.login(device, fields.text('challenge'), fields.bytes('signature'), options)
      return { ...login, ttlMs }
    }
    case 'deviceSigns':
      return { user: await devices.letSign(device, fields.text('challenge'), fields.bytes('signature'), options) }
    case 'deviceAdd':
      return { ...(await devices.add(fields.text('invite'), publicKey, options)), ttlMs }
    default:
      throw new NitroError('UnknownMethod', `there is no call auth.${method}`)
  }
}
