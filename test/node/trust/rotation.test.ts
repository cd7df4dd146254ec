/** The gradual rotation of the authority, on whole nodes under virtual time. */
import { describe, expect, test } from 'vitest'
import { emptyBytes, isMemberOf, successorName } from '../../../base/index.ts'
import { enter } from '../../../src/client/index.ts'
import { rotationPollMs } from '../../../src/client/rotation.ts'
import { decodeInvite } from '../../../src/identity/index.ts'
import { ClusterSecret } from '../../../src/node/trust/secret.ts'
import { nodeKeys } from '../../../src/disk/index.ts'
import { codeOf } from '../auth/users.ts'
import { certificates, lie } from './bft-world.ts'
import { RotationWorld } from './rotation-world.ts'

describe('identities', () => {
  test('stay outstanding while they cannot save the new certificate, and lose their connection when the end is forced', async () => {
    await using world = new RotationWorld()
    await world.start(['a'])
    const ada = world.copy((await world.person('ada')).content, { save: () => Promise.reject(new Error('read-only')) })
    const client = await world.client(['a'], { identity: ada })
    await world.calls.begin()
    await world.pass(2 * rotationPollMs)
    expect(await world.calls.status()).toMatchObject({ outstanding: [{ user: 'ada' }], connected: ['ada'] })
    await world.finish(true)
    await world.pass(2_000)
    expect(await codeOf(client.store.put('k', 'v'))).not.toBe('ok')
  })

  test('that are revoked are not waited for, and cannot renew', async () => {
    await using world = new RotationWorld()
    const [a] = await world.start(['a'])
    const [ada, bob] = [await world.person('ada'), await world.person('bob')]
    await world.calls.begin()
    await world.visit(ada)
    await a.trust.revoke('ada')
    await a.trust.revoke('bob')
    expect([await world.outstanding(), await world.visit(bob)]).toEqual([[], 'CertificateRevoked'])
    await world.finish()
    expect(await world.visit(ada)).toBe('CertificateRevoked')
  })

  test('that missed a rotation use their invite again, which outlives several rotations', async () => {
    await using world = new RotationWorld()
    const [a] = await world.start(['a'])
    const invite = decodeInvite((await a.trust.invite({ service: 'shop/cart' })).invite)
    const redeem = () => enter(invite, certificates, world.clientPorts)
    const cart = world.copy(await redeem(), { redeem })
    await world.rotate(true)
    await world.rotate(true)
    await world.visit(cart)
    await world.until(() => certificates.trustOf(cart.content.authority) !== invite.trust)
    expect(await codeOf((await world.client(['a'], { identity: cart })).store.put('shop/k', 'v'))).toBe('ok')
  })
})

test('only a certificate that names the successor leads from an old authority to a new one', async () => {
  const [old, next, other] = await Promise.all([0, 1, 2].map(() => certificates.found(0, 1_000)))
  const issue = (by: typeof old, holder: string) =>
    certificates.issue(by, {
      holder,
      publicKey: certificates.newKey().publicKey,
      serial: 1,
      startMs: 0,
      endMs: 1_000,
      hosts: [],
    })
  const [oldId, nextId, otherId] = [old, next, other].map(({ certificate }) => certificates.trustOf(certificate))
  const member = await issue(next, 'member/a')
  const leads = async (by: typeof old, holder: string) =>
    isMemberOf(certificates, oldId, [member, next.certificate, await issue(by, holder), old.certificate])
  expect(await leads(old, successorName(nextId))).toBe(true)
  expect(await leads(old, successorName(otherId))).toBe(false)
  expect(await leads(other, successorName(nextId))).toBe(false)
  expect(await leads(old, `user/${successorName(nextId)}`)).toBe(false)
  expect(await leads(old, 'member/a')).toBe(false)
})

describe('members', () => {
  test('go on after a change of leader in each phase, and take in one that was down and one that joins', async () => {
    await using world = new RotationWorld()
    const [a, b, c] = await world.start(['a', 'b', 'c'])
    const { invite } = await a.trust.invite({})
    await c.close()
    // The administrator may be connected to that member, and a change that is sent to it is not repeated.
    await world.pass(100)
    const { epoch } = await world.calls.begin()
    await world.outstanding()
    const [a2, b2] = [await world.restart(a), await world.restart(b)]
    await Promise.all([a2.ready(), b2.ready()])
    await world.calls.switch(epoch, false)
    const a3 = await world.restart(a2)
    await a3.ready()
    const d = await world.open('d', { invite, foundingSecret: undefined })
    await d.ready()
    await world.calls.retire(epoch)
    const c2 = await world.open('c')
    await c2.store.get('k')
    await world.pass(100)
    for (const node of [c2, d]) {
      expect(await node.auth.namespaceKey('shop')).toEqual(await a3.auth.namespaceKey('shop'))
      expect(await world.visit(world.admin, node.status().name)).toBe('ok')
    }
  })

  test('refuse a second rotation', async () => {
    await using world = new RotationWorld()
    await world.start(['a'])
    const codes = await Promise.all([codeOf(world.calls.begin()), codeOf(world.calls.begin())])
    expect(codes.sort()).toEqual(['Conflict', 'ok'])
  })

  test('drop both authorities when the authority is replaced in the middle', async () => {
    await using world = new RotationWorld()
    const [a] = await world.start(['a'])
    const ada = await world.person('ada')
    await world.calls.begin()
    await world.outstanding()
    await a.trust.replaceAuthority()
    await world.pass(100)
    expect([await world.visit(ada), await world.visit(world.admin)]).toEqual([
      'CertificateInvalid',
      'CertificateInvalid',
    ])
  })

  test('accept login tokens of both secrets until the end, under one issuer', async () => {
    await using world = new RotationWorld()
    const [a] = await world.start(['a'])
    await a.auth.userAdd('ada', { password: 'a password' })
    const login = async () => (await a.auth.authenticate('ada', 'a password')).token
    const issuerOf = (token: string) => JSON.parse(Buffer.from(token.split('.')[1], 'base64url').toString()).iss
    const before = await login()
    await world.calls.begin()
    const during = await login()
    const codes = () => Promise.all([before, during].map((token) => codeOf(a.auth.who(token))))
    expect([await codes(), a.auth.loginKeys().length, issuerOf(during)]).toEqual([['ok', 'ok'], 2, issuerOf(before)])
    await world.finish()
    expect([await codes(), a.auth.loginKeys().length]).toEqual([['InvalidAuthToken', 'ok'], 1])
  })
})

describe('secrets of settings', () => {
  test('and both authorities are opened by the one secret that is sealed for a member', async () => {
    await using world = new RotationWorld()
    const [a] = await world.start(['a'])
    const { machine } = a.replica.group
    const opened = () => ClusterSecret.of(nodeKeys, a.replica.dataDirectory.keys.pair, machine)
    const before = opened()
    await world.calls.begin()
    const secret = opened()
    expect(secret.bytes).not.toEqual(before.bytes)
    expect(secret.earlier(machine).map(({ bytes }) => bytes)).toEqual([before.bytes])
    expect([secret.authority(machine), secret.previousAuthority(machine)].map(certificates.isAuthority)).toEqual([
      true,
      true,
    ])
    expect(before.authority(machine)).toBeUndefined()
  })
})

describe('on BFT', () => {
  test('the authority is rotated', async () => {
    await using world = new RotationWorld()
    await world.start(['a', 'b', 'c', 'd'])
    const old = world.copy(world.admin.content)
    await world.rotate()
    expect([await world.visit(world.admin, 'c'), await world.visit(old, 'c')]).toEqual(['ok', 'CertificateInvalid'])
  })

  test('a rotation to an unusable authority stops no member, and the owner can replace it', async () => {
    await using world = new RotationWorld()
    const [a, b, , d] = await world.start(['a', 'b', 'c', 'd'])
    const junk = Uint8Array.of(1)
    const lineage = { domain: '', secrets: emptyBytes, succession: [junk, junk] }
    await lie(d, 'rotate', { epoch: 2, certificate: junk, key: junk, seals: [], lineage })
    await world.pass(rotationPollMs + 100)
    await b.store.put('k', 'v')
    await a.trust.replaceAuthority()
    await world.pass(1_000)
    expect(await world.visit(await world.person('ada'))).toBe('ok')
  })
})
