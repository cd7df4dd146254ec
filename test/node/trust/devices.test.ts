/** Revoking one device of a person, with real certificates. */
import { afterEach, expect, test } from 'vitest'
import { Identity, enter } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { withCertified, withRevoked } from '../../../execution/trust/holder-devices.ts'
import { decodeInvite, nodeCertificates } from '../../../src/identity/index.ts'
import type { CallParams, CallValue } from '../../../src/wire/index.ts'
import { TrustWorld } from './world.ts'

const world = new TrustWorld()
afterEach(() => world.close())

const ada = { user: 'ada', role: 'root' }

function renew(client: Client, identity: Identity): Promise<void> {
  const caller = client as unknown as { call(method: string, params: CallParams): Promise<CallValue> }
  return identity.renew((publicKey) => caller.call('trust.renew', { publicKey }))
}

test('a revoked device is refused with every certificate that it has had, and the other one goes on', async () => {
  const node = await world.node()
  const [laptop, desktop] = [await world.identity(node, ada), await world.identity(node, ada)]
  const copies = [laptop.content]
  for (let i = 0; i < 2; i++) {
    await renew(await world.client(node, laptop), laptop)
    copies.push(laptop.content)
  }
  const atDesk = await world.client(node, desktop)
  const devices = await atDesk.trust.devices('ada')
  expect(devices).toMatchObject([1, 3].map((invite) => ({ kind: 'identity', invite, isRevoked: false })))

  await atDesk.trust.revokeDevice('ada', devices[0].id)
  for (const content of copies) {
    const stolen = new Identity(content, { certificates: nodeCertificates, wallMs: () => devices[0].addedMs })
    const message = `the certificate of ada was revoked (device ${devices[0].id})`
    await expect(world.client(node, stolen)).rejects.toMatchObject({ code: 'CertificateRevoked', message })
    expect(stolen.device).toBe(devices[0].id)
  }
  await atDesk.store.put('k', 'still here')
  await renew(atDesk, desktop)
  expect((await node.trust.devices('ada')).map(({ isRevoked }) => isRevoked)).toEqual([true, false])
})

test('a mistyped user or device is not found, and nobody but root may ask', async () => {
  const node = await world.node()
  const ben = await world.client(node, await world.identity(node, { user: 'ben' }))
  await world.identity(node, ada)
  const [{ id }] = await node.trust.devices('ada')
  for (const [user, device] of [
    ['adda', id],
    ['ben', id],
    ['ada', '999'],
    ['ada', 'laptop'],
  ])
    await expect(node.trust.revokeDevice(user, device)).rejects.toMatchObject({ code: 'NotFound' })
  await expect(node.trust.revokeDevice('ada', '999')).rejects.toThrow('"nitrostate trust devices ada" lists them')
  await expect(ben.trust.revokeDevice('ada', id)).rejects.toMatchObject({ code: 'PermissionDenied' })
})

test('a request for the first certificate that is repeated makes one device, and fails after its revocation', async () => {
  const node = await world.node()
  const invitation = decodeInvite((await node.trust.invite(ada)).invite)
  const key = nodeCertificates.newKey()
  const login = () => enter(invitation, { ...nodeCertificates, newKey: () => key })
  await login()
  const second = new Identity(await login(), { certificates: nodeCertificates, wallMs: () => devices[0].addedMs })
  const devices = await node.trust.devices('ada')
  expect(devices).toHaveLength(1)
  await node.trust.revokeDevice('ada', devices[0].id)
  await expect(world.client(node, second)).rejects.toMatchObject({ code: 'CertificateRevoked' })
  await expect(login()).rejects.toMatchObject({ code: 'CertificateRevoked' })
})

test('a full list drops the least recently certified device, and never a revoked one before it expires', () => {
  const device = (number: number) => ({
    number,
    invite: 0,
    taker: Uint8Array.of(),
    addedMs: 0,
    endMs: 10,
    isRevoked: false,
  })
  let devices = withRevoked([device(1)], 1, 20, 2)
  for (const number of [2, 3, 2, 4]) devices = withCertified(devices, device(number), 0, 2)
  expect(devices.map(({ number }) => number)).toEqual([1, 2, 4])
  expect(() => withRevoked(withRevoked(devices, 2, 20, 2), 4, 20, 2)).toThrow(/at most 2/)
  expect(withCertified(devices, device(5), 15, 2).map(({ number }) => number)).toEqual([1, 5])
})
