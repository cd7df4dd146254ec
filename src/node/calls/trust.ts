/** The handlers of the calls of `trust`: invites, revocation and encryption. */
import type { Engine } from '../../api/index.ts'
import { userDevices } from '../../store/index.ts'
import type { trustCalls } from '../../wire/index.ts'
import type { CallParts, ControlCall, Handlers } from './call.ts'
import { lastingOptions, paramsOf } from './fields.ts'

export const trustHandlers: Handlers<typeof trustCalls> = {
  async 'trust.status'(_, { trust }) {
    const { members, ...status } = await trust.service.status()
    return { ...status, members: members.map((one) => ({ ...one })) }
  },
  'trust.invite': (call, parts) =>
    parts.trust.service.invite(engineOf(call, parts), { ...call.params, ...lastingOptions(call) }),
  'trust.invites': (_, { trust }) => trust.service.invites().map((one) => ({ ...one })),
  'trust.revoke'(call, parts) {
    const { name, number } = paramsOf(call, (fields) =>
      fields.has('number') ? { number: fields.count('number') } : { name: fields.text('name') },
    )
    return parts.trust.service.revoke(engineOf(call, parts), number ?? name, lastingOptions(call))
  },
  async 'trust.devices'(call, parts) {
    const { name } = paramsOf(call, (fields) => ({ name: fields.text('name') }))
    const devices = await userDevices(engineOf(call, parts)).devices(name, lastingOptions(call))
    return devices.map((one) => ({ ...one }))
  },
  'trust.revokeDevice'(call, parts) {
    const { name, device } = paramsOf(call, (fields) => ({ name: fields.text('name'), device: fields.text('device') }))
    return userDevices(engineOf(call, parts)).revokeDevice(name, device, lastingOptions(call))
  },
  'trust.replaceAuthority': (call, { trust }) => trust.service.replaceAuthority(lastingOptions(call)),
  'trust.require'(call, parts) {
    const { required } = paramsOf(call, (fields) => ({ required: fields.isTrue('required') }))
    return parts.trust.service.require(engineOf(call, parts), required, lastingOptions(call))
  },
}

/** The engine that acts as the caller. */
function engineOf({ caller, connection }: ControlCall, { auth, trustEngine }: CallParts): Engine {
  if (caller !== 'owner') return auth.engineFor(caller)
  return connection === undefined ? trustEngine : auth.ownersEngine
}
