/** The validity of device logins over weeks of log time. */
import { expect, test } from 'vitest'
import { latin1, utf8 } from '../../../base/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { Engine } from '../../../src/api/index.ts'
import { LocalDevices } from '../../../src/node/auth/devices.ts'
import { nodeCrypto, nodeSecrets, nodeSignatures } from '../../../src/disk/index.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { codeOf } from './users.ts'

const dayMs = 86_400_000
const id = new Uint8Array(16).fill(1)
const device = Buffer.from(id).toString('base64url')
const key = nodeSignatures.pair(new Uint8Array(32))

/** A device of ada that was used at the time 0. */
function box(): { time: number; readonly commands: string[]; readonly devices: LocalDevices } {
  const commands: string[] = []
  const auth = { enabled: true, signingKey: new Uint8Array(32), users: new Set(['ada']) }
  const known = { id: latin1(id), user: 'ada', key: key.publicKey, usedMs: 0 }
  const machine = { auth, trust: { devices: new Map([[known.id, known]]) } } as unknown as Machine
  const engine = {
    query: async () => new Uint8Array(),
    command: async (program: string, method: string) => commands.push(`${program}.${method}`),
  } as unknown as Engine
  const state = { time: 0, commands }
  const devices = new LocalDevices({
    secrets: nodeSecrets,
    signatures: nodeSignatures,
    crypto: nodeCrypto,
    random: seededRandom(1),
    engine,
    tokenTtlMs: 0,
    admitted: () => Promise.reject(new Error('nobody uses an invite')),
    machine: () => machine,
    logTime: () => state.time,
    tokenOf: (user) => `token of ${user}`,
  })
  return Object.assign(state, { devices })
}

const answer = (devices: LocalDevices, challenge: string): Promise<unknown> =>
  devices.login(device, challenge, key.sign(utf8(challenge)))

test('a device that is used all the time is noted once a day, and is void after 30 days without a login', async () => {
  const world = box()
  const { devices, commands } = world
  world.time = dayMs - 1
  expect(await answer(devices, devices.challenge(device))).toEqual({ device, user: 'ada', token: 'token of ada' })
  expect(commands).toEqual([])
  world.time = 30 * dayMs - 1
  expect(await codeOf(answer(devices, devices.challenge(device)))).toBe('ok')
  expect(commands).toEqual(['nitro trust.device'])
  world.time = 30 * dayMs
  expect(await codeOf(answer(devices, devices.challenge(device)))).toBe('AuthFailed')
})

test('a challenge counts for a minute', async () => {
  const world = box()
  const [early, late] = [world.devices.challenge(device), world.devices.challenge(device)]
  world.time = 59_999
  expect(await codeOf(answer(world.devices, early))).toBe('ok')
  world.time = 60_000
  expect(await codeOf(answer(world.devices, late))).toBe('AuthFailed')
})

test('a challenge is answered once, and only by the key of the device', async () => {
  const { devices } = box()
  const challenge = devices.challenge(device)
  const forged = nodeSignatures.pair(utf8('another key')).sign(utf8(challenge))
  expect(await codeOf(devices.login(device, challenge, forged))).toBe('AuthFailed')
  expect(await codeOf(answer(devices, challenge))).toBe('ok')
  expect(await codeOf(answer(devices, challenge))).toBe('AuthFailed')
})

test('a challenge counts only as a member has issued it for this device', async () => {
  const { devices } = box()
  const issued = Buffer.from(devices.challenge(device), 'base64url')
  const madeUp = Buffer.from(issued.with(1, issued[1] ^ 1)).toString('base64url')
  for (const challenge of [madeUp, devices.challenge('another device')])
    expect(await codeOf(answer(devices, challenge))).toBe('AuthFailed')
})

test('of two copies of an answer that come together, one logs in', async () => {
  const { devices } = box()
  const challenge = devices.challenge(device)
  const codes = await Promise.all([codeOf(answer(devices, challenge)), codeOf(answer(devices, challenge))])
  expect(codes).toEqual(['ok', 'AuthFailed'])
})
