/** The gradual rotation of the authority, on whole nodes under virtual time. */
import { describe, expect, test } from 'vitest'
import { emptyBytes, isMemberOf, successorName } from '../../../base/index.ts'
import { Identity, enter } from '../../../src/client/index.ts'
import type { IdentityContent } from '../../../src/client/index.ts'
import { RotationCalls, rotationPollMs } from '../../../src/client/rotation.ts'
import { decodeInvite } from '../../../src/identity/index.ts'
import type { NodeOptions } from '../../../src/node/index.ts'
import { ClusterSecret } from '../../../src/node/trust/secret.ts'
import { sealSecretsAnew } from '../../../src/platform/service/settings/seal-anew.ts'
import { StoredSettings } from '../../../src/platform/service/settings/settings.ts'
import { nodeKeys } from '../../../src/storage/index.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { codeOf } from '../auth/users.ts'
import { BftWorld, certificates, encrypted, lie } from './bft-world.ts'
import type { Member } from './bft-world.ts'

class RotationWorld extends BftWorld {
  nodes: Member[] = []
  calls!: RotationCalls
  admin!: Identity

  /** Forms an encrypted cluster with a connected administrator. */
  async start(names: string[], options: NodeOptions = {}): Promise<Member[]> {
    this.usual = { consensus: 'raft', ...encrypted, ...options }
    this.nodes =
      names.length === 4 ? await this.found({ ...encrypted, ...options }) : ((await this.form(...names)) as Member[])
    this.admin = await this.person('admin')
    this.calls = new RotationCalls(await this.client(names, { identity: this.admin }))
    return this.nodes
  }

  person(user: string): Promise<Identity> {
    return this.identity(this.nodes[0], { user, role: 'root' })
  }

  copy(content: IdentityContent, ports: object = {}): Identity {
    return new Identity(content, { certificates, wallMs: () => this.time.wallMs(), ...ports })
  }

  /** Connects, writes and closes. Returns `ok`, or the code of the error. */
  visit(identity: Identity, at = 'a'): Promise<string> {
    return codeOf(
      this.client([at], { identity }).then(async (client) => {
        await client.store.put('k', 'v')
        await client.close()
      }),
    )
  }

  async outstanding(): Promise<string[]> {
    await this.calls.follow(this.admin)
    return (await this.calls.status()).outstanding.map(({ user }) => user)
  }

  async finish(force = false): Promise<void> {
    await this.calls.follow(this.admin)
    const { epoch } = await this.calls.status()
    await this.calls.switch(epoch, force)
    await this.calls.retire(epoch)
    await this.pass(100)
  }

  async rotate(force = false): Promise<void> {
    await this.calls.begin()
    await this.finish(force)
  }
}

describe('identities', () => {
  test('renew while connected, keep their connection, and accept each other at every step', async () => {
    await using world = new RotationWorld()
    await world.start(['a'])
    const [ada, bob] = [await world.person('ada'), await world.person('bob')]
    const old = world.copy(ada.content)
    const client = await world.client(['a'], { identity: ada })
    const connection = client.connector.current
    const mutual = (one: Identity, other: Identity) => [
      one.judge(other.user, other.content.certificate)?.code,
      other.judge(one.user, one.content.certificate)?.code,
    ]
    const { epoch, previous } = await world.calls.begin()
    await world.pass(rotationPollMs + 100)
    expect([await world.outstanding(), mutual(ada, bob)]).toEqual([['bob'], [undefined, undefined]])
    expect(await codeOf(world.calls.switch(epoch, false))).toBe('Conflict')
    expect(await codeOf(world.calls.retire(epoch))).toBe('Conflict')

    expect(await world.visit(bob)).toBe('ok')
    await world.calls.switch(epoch, false)
    await world.pass(rotationPollMs + 100)
    expect(certificates.trustOf(ada.content.authority)).not.toBe(previous)
    expect(mutual(ada, bob)).toEqual([undefined, undefined])

    await world.calls.retire(epoch)
    await world.pass(rotationPollMs + 100)
    expect(client.connector.current).toBe(connection)
    expect([await world.visit(bob), await world.visit(old)]).toEqual(['ok', 'CertificateInvalid'])
    expect([mutual(ada, bob), mutual(ada, old)[0]]).toEqual([[undefined, undefined], 'CertificateInvalid'])
    expect(certificates.read(ada.content.certificate).trust).toBe(previous)
  })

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

  test('refuse a second rotation, and one before flag 14', async () => {
    await using early = new RotationWorld()
    await early.start(['a'], { flagsUpTo: 13 })
    expect(await codeOf(early.calls.begin())).toBe('UnsupportedVersion')
    await using world = new RotationWorld()
    await world.start(['a'])
    const codes = await Promise.all([codeOf(world.calls.begin()), codeOf(world.calls.begin())])
    expect(codes.sort()).toEqual(['Conflict', 'ok'])
  })

  test('let only root rotate', async () => {
    await using world = new RotationWorld()
    const [a] = await world.start(['a'])
    const calls = new RotationCalls(await world.client(['a'], { identity: await world.identity(a, { user: 'eve' }) }))
    const steps = [calls.begin(), calls.status(), calls.switch(1, true), calls.retire(1)]
    expect(new Set(await Promise.all(steps.map(codeOf)))).toEqual(new Set(['PermissionDenied']))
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
  const random = seededRandom(3)
  const settingsOf = (node: Member, namespace: string, auth: object = node.auth) => {
    const state = async () => ({ store: node.store, auth })
    return new StoredSettings(
      { clock: { wallMs: () => 0 }, random, state, names: async () => ({ namespace, name: 'app' }) },
      undefined,
    )
  }

  test('stay readable, and are sealed anew with their history in every namespace', async () => {
    await using world = new RotationWorld()
    const [a] = await world.start(['a'])
    const namespaces = ['shop', 'shop-b', 'shop0']
    for (const namespace of namespaces)
      for (const value of ['one', 'two']) await settingsOf(a, namespace).set('code', value, { secret: true })
    const lost = settingsOf(a, 'shop', { namespaceKey: async () => new Uint8Array(32) })
    await lost.set('lost', 'x', { secret: true })
    await world.rotate()
    await world.rotate()
    expect(await settingsOf(a, 'shop').get('code')).toBe('two')

    expect(await sealSecretsAnew({ store: a.store, auth: a.auth, random })).toEqual(['shop/app lost'])
    for (const namespace of namespaces) {
      const settings = settingsOf(a, namespace, { namespaceKey: () => a.auth.namespaceKey(namespace) })
      expect(await settings.get('code')).toBe('two')
      await settings.rollback(1)
      expect(await settings.get('code')).toBe('one')
    }
  })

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
