/** Implements `trust.devices` and `trust.revokeDevice` on any engine. */
import { NitroError, isNitroError } from '../../base/index.ts'
import { encodeTrustArgs, trustFields } from '../../execution/codec.ts'
import { deviceInfoOf } from '../api/codec.ts'
import type { Engine, Trust } from '../api/index.ts'
import { unlessSecret } from './secret-names.ts'

const program = 'nitro trust'

export function userDevices(engine: Engine): Pick<Trust, 'devices' | 'revokeDevice'> {
  return {
    async devices(user, options) {
      checkText(user, 'the name of a user')
      const answer = await unlessSecret(engine, [user], () =>
        engine.query(program, 'devices', encodeTrustArgs({ user }), options).catch(explain(user)),
      )
      return trustFields(answer).list('devices', deviceInfoOf)
    },
    async revokeDevice(user, device, options) {
      checkText(device, 'the id of a device')
      checkText(user, 'the name of a user')
      const args = encodeTrustArgs({ user, device })
      await unlessSecret(engine, [user, device], () =>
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
    throw error
  }
}
