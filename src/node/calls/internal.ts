/** The handlers of the calls that have no public method: joining, logins, certificates and the rotation of the authority. */
import { Fields } from '../../../base/index.ts'
import type { CallParams, internalCalls } from '../../wire/index.ts'
import { joinCluster } from '../admin/joining.ts'
import type { LocalDevices } from '../auth/devices.ts'
import type { Handlers } from './call.ts'
import { fieldsOf, lastingOptions } from './fields.ts'

export const internalHandlers: Handlers<typeof internalCalls> = {
  join: ({ params }, { admin, replica, trust }) =>
    joinCluster(replica, admin.group, params, (...args) => trust.service.admitMember(...args)),
  memberHistory: (_, { admin }) => ({ proof: admin.memberHistory() }),

  'auth.authenticate': ({ connection, params, options }) => connection.login.authenticate(params, options),
  async 'auth.login'({ connection: { login }, params }) {
    const { user, authRevision } = await login.logIn(params)
    return { user, authRevision, ...login.expiry }
  },
  'auth.logout': (call, { auth }) => auth.logOut(fieldsOf(call).text('token'), call.options),
  'auth.challenge': ({ connection }) => ({ challenge: connection.login.newChallenge() }),
  'auth.owner': ({ connection, params }) => connection.login.logInOwner(params),

  'auth.deviceChallenge': ({ params }, { auth: { devices } }) => ({
    challenge: devices.challenge(deviceOf(params, devices).id),
  }),
  async 'auth.deviceLogin'({ connection, params, options }, { auth: { devices } }) {
    const { fields, id } = deviceOf(params, devices)
    const { renewingUser } = connection.login
    const login = await devices.login(id, fields.text('challenge'), fields.bytes('signature'), options, renewingUser)
    connection.login.issued(login.token)
    return { ...login, ttlMs: devices.tokenTtlMs }
  },
  async 'auth.deviceSigns'({ params, options }, { auth: { devices } }) {
    const { fields, id } = deviceOf(params, devices)
    return { user: await devices.letSign(id, fields.text('challenge'), fields.bytes('signature'), options) }
  },
  async 'auth.deviceAdd'({ connection, params, options }, { auth: { devices } }) {
    const { fields } = deviceOf(params, devices)
    const login = await devices.add(fields.text('invite'), fields.bytes('publicKey'), options)
    connection.login.issued(login.token)
    return { ...login, ttlMs: devices.tokenTtlMs }
  },

  'auth.enter': (call) => call.connection.share().enter(fieldsOf(call).count('login'), call.params),
  'auth.leave': async (call) => call.connection.share().leave(fieldsOf(call).count('login')),
  'auth.lapsed': ({ connection }) => connection.share().lapsed(),

  'trust.enter'(call, { trust }) {
    const fields = fieldsOf(call)
    return trust.service.enter(
      fields.count('number'),
      fields.bytes('secret'),
      fields.bytes('publicKey'),
      lastingOptions(call),
    )
  },
  'trust.renew': (call, { trust }) =>
    trust.service.renew(call.connection.certified, fieldsOf(call).bytes('publicKey'), lastingOptions(call)),
  'trust.certify': (call, { trust }) => trust.service.certify(fieldsOf(call), lastingOptions(call)),
  'trust.addKey': (call, { trust }) =>
    trust.service.addKey(call.connection.certified, fieldsOf(call).bytes('key'), lastingOptions(call)),
  'trust.signing': (_, { trust }) => trust.service.signing(),
  'trust.revocations': (call, { trust }) => trust.revocations.call(fieldsOf(call), call.connection.certified),

  async 'trust.authorities'(call, { trust: { rotation } }) {
    const { certified } = call.connection
    const fields = fieldsOf(call)
    if (certified !== undefined && fields.has('certificate'))
      await rotation.noteRenewed(certified, fields.bytes('certificate'), lastingOptions(call))
    return rotation.ids
  },
  async 'trust.rotation'(call, { trust: { rotation } }) {
    await rotation.caughtUp(lastingOptions(call))
    return rotation.status()
  },
  async 'trust.rotate'(call, { trust: { rotation } }) {
    await rotation.begin(lastingOptions(call))
    return rotation.status()
  },
  async 'trust.switchAuthority'(call, { trust: { rotation } }) {
    const fields = fieldsOf(call)
    await rotation.step('switch', fields.count('epoch'), fields.isTrue('force'), lastingOptions(call))
    return rotation.status()
  },
  async 'trust.retireAuthority'(call, { trust: { rotation } }) {
    await rotation.step('retire', fieldsOf(call).count('epoch'), false, lastingOptions(call))
    return rotation.status()
  },
}

/** Reads the parameters of a device's call, which names the device by its public key. */
function deviceOf(params: CallParams, devices: LocalDevices): { readonly fields: Fields; readonly id: string } {
  const fields = new Fields(params, 'the call')
  return { fields, id: devices.idOf(fields.bytes('publicKey')) }
}
