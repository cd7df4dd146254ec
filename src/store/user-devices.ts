/** Implements `trust.devices` and `trust.revokeDevice` on any engine. */
import { NitroError, isNitroError } from '../../base/index.ts'
import { encodeTrustArgs, trustFields } from '../../execution/codec.ts'
import { deviceInfoOf } from '../api/codec.ts'
import type { DeviceInfo, Engine, RequestOptions, Trust } from '../api/index.ts'
import { unlessSecret } from './secret-names.ts'

const program = 'nitro trust'

export function userDevices(engine: Engine): Pick<Trust, 'devices' | 'revokeDevice'> {
  const devices = async (user: string, options?: RequestOptions): Promise<readonly DeviceInfo[]> => {
    checkText(user, 'the name of a user')
    const answer = await unlessSecret(engine, [user], () =>
      engine.query(program, 'devices', encodeTrustArgs({ user }), options).catch(explain(user)),
    )
    return trustFields(answer).list('devices', deviceInfoOf)
  }
  return {
    devices,
    async revokeDevice(user, device, options) {
      checkText(device, 'the id of a device')
      // Unlike a command, the query fails at once in a cluster that lacks the flag.
      await devices(user, options)
      const args = encodeTrustArgs({ user, device })
      await unlessSecret(engine, [device], () =>
        engine.command(program, 'revokeDevice', args, options).catch(explain(user, device)),
      )
    },
  }
}

function checkText(given: unknown, what: string): void {
  if (typeof given !== 'string' || given === '') throw new NitroError('InvalidArgument', `${what} must be text`)
}

/** The state machine returns only codes. */
function explain(user: string, device = ''): (error: unknown) => never {
  return (error) => {
    if (isNitroError(error, 'UserNotFound')) throw new NitroError('NotFound', `there is no user "${user}"`)
    if (isNitroError(error, 'NotFound'))
      throw new NitroError(
        'NotFound',
        `${user} has no device "${device}"; "nitrostate trust devices ${user}" lists them`,
      )
    if (isNitroError(error, 'LimitExceeded'))
      throw new NitroError('LimitExceeded', `too many devices of ${user} are revoked: revoke the user`, error)
    if (!isNitroError(error, 'UnknownMethod') && !isNitroError(error, 'UnknownProgram')) throw error
    const message = 'single devices need flag 17, which is not in force: "nitrostate status" shows who lacks it'
    throw new NitroError('UnsupportedVersion', message, { executed: 'no', cause: error })
  }
}
