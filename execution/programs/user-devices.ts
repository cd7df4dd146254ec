/** The trust program's handlers that list a person's devices, and revoke one of them. */
import { NitroError, fromHex, fromLatin1, hex, latin1, utf8 } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import type { Auth } from '../auth/auth.ts'
import { trustFields } from '../format/trust-codec.ts'
import { prices } from '../fuel/prices.ts'
import { deviceIdleMs } from '../trust/trust.ts'
import type { Trust } from '../trust/trust.ts'
import type { TxnContext } from './txn.ts'
import { answer, timesOf } from './user-keys.ts'

interface DevicesContext extends TxnContext {
  readonly auth: Auth
  readonly trust: Trust
}

/** The id of a device with a key has 32 hexadecimal digits, so it is never taken for the number of one with certificates. */
const numberPattern = /^[1-9]\d{0,14}$/

export function listDevices({ auth, meter, trust }: DevicesContext, args: Uint8Array, nowMs: number): Uint8Array {
  const user = trustFields(args).text('user')
  auth.user(latin1(utf8(user)))
  meter.reserve(prices.readRecord * trust.devices.size)
  const certified = (trust.holders.get(`user/${user}`)?.devices ?? [])
    .toSorted((a, b) => a.number - b.number)
    .map(({ number, invite, addedMs, isRevoked }) => ({
      id: String(number),
      kind: 'identity',
      invite,
      addedMs,
      isRevoked,
    }))
  const withKeys = [...trust.devices.values()]
    .filter((one) => one.user === user && one.usedMs + deviceIdleMs > nowMs)
    .map(({ id }) => ({ id: hex(fromLatin1(id)), kind: 'key', invite: 0, addedMs: 0, isRevoked: false }))
    .sort((a, b) => (a.id < b.id ? -1 : 1))
  return answer({ devices: [...certified, ...withKeys] })
}

export function revokeDevice(context: DevicesContext, args: ByteReader): Uint8Array {
  const { auth, trust } = context
  const fields = trustFields(args.rest())
  const user = fields.text('user')
  const id = fields.text('device')
  if (numberPattern.test(id)) {
    if (auth.users.has(latin1(utf8(user)))) trust.coverUnknownCertificates(`user/${user}`, timesOf(context))
    trust.revokeCertified(user, Number(id))
  } else {
    const bytes = fromHex(id)
    const device = bytes && trust.devices.get(latin1(bytes))
    if (device?.user !== user) throw new NitroError('NotFound', 'the user has no such device')
    trust.removeDevice(device)
  }
  // Tokens do not say which device has got them. The other devices log in again by themselves.
  auth.endLogins(latin1(utf8(user)))
  return answer({})
}
