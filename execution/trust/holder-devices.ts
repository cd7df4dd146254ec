/**
 * Maintains the list of a person's devices that have certificates. A device is a first certificate with all its renewals.
 * It is numbered by the serial number of the first, and each renewal states that number.
 */
import { NitroError, emptyBytes } from '../../base/index.ts'
import { trustLimits } from '../format/trust-limits.ts'
import type { HolderDevice, UserKey } from './record.ts'

/**
 * Returns the list after `device` has got a certificate. Devices whose certificates have expired leave it. So do the
 * least recently certified ones of a full list, until they renew; revoked devices never make room.
 */
export function withCertified(
  devices: readonly HolderDevice[],
  device: HolderDevice,
  wallTime: number,
  listedMax: number = trustLimits.devicesOfUser,
): readonly HolderDevice[] {
  const known = devices.find(({ number }) => number === device.number)
  const others = devices.filter((one) => one !== known && one.endMs >= wallTime)
  const valid = others.filter(({ isRevoked }) => !isRevoked)
  const surplus = new Set(valid.slice(0, Math.max(0, valid.length + 1 - listedMax)))
  const certified = known === undefined ? device : { ...known, endMs: Math.max(known.endMs, device.endMs) }
  return [...others.filter((one) => !surplus.has(one)), certified]
}

/**
 * As {@link withCertified}, where a member may invent devices. No device makes room for another. One that has a key of the user
 * is always listed, since no member can add a key. Any other is added only while there is room.
 */
export function withCertifiedKeepingAll(
  devices: readonly HolderDevice[],
  device: HolderDevice,
  wallTime: number,
  keys: readonly UserKey[],
  listedMax: number = trustLimits.devicesOfUser,
): readonly HolderDevice[] {
  const withKey = new Set(keys.map((key) => key.device))
  const known = devices.find(({ number }) => number === device.number)
  const others = devices.filter((one) => one !== known && (one.endMs >= wallTime || withKey.has(one.number)))
  if (known !== undefined) return [...others, { ...known, endMs: Math.max(known.endMs, device.endMs) }]
  const hasRoom = others.filter(({ isRevoked }) => !isRevoked).length < listedMax
  return hasRoom || withKey.has(device.number) ? [...others, device] : others
}

/** Returns the list with a device of which only the number is known, unless it has that device. */
export function withListed(devices: readonly HolderDevice[], number: number): readonly HolderDevice[] {
  if (devices.some((one) => one.number === number)) return devices
  return [...devices, { number, invite: 0, taker: emptyBytes, addedMs: 0, endMs: 0, isRevoked: false }]
}

/** Returns the list with a device revoked until `endMs`. Throws `NotFound`, `LimitExceeded`. */
export function withRevoked(
  devices: readonly HolderDevice[],
  number: number,
  endMs: number,
  limit: number = trustLimits.devicesOfUser,
): readonly HolderDevice[] {
  if (!devices.some((one) => one.number === number)) throw new NitroError('NotFound', 'the user has no such device')
  if (devices.filter((one) => one.isRevoked && one.number !== number).length >= limit)
    throw new NitroError('LimitExceeded', `devicesOfUser: at most ${limit}`, {
      details: { name: 'devicesOfUser', limit },
    })
  return devices.map((one) => (one.number === number ? { ...one, endMs, isRevoked: true } : one))
}
