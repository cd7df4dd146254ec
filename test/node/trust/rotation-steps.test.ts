/** A rotation of the authority without faults: identities renew, and secrets stay readable. */
import { describe, expect, test } from 'vitest'
import type { Identity } from '../../../src/client/index.ts'
import { RotationCalls, rotationPollMs } from '../../../src/client/rotation.ts'
import { sealSecretsAnew } from '../../../src/platform/service/settings/seal-anew.ts'
import { StoredSettings } from '../../../src/platform/service/settings/settings.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { codeOf } from '../auth/users.ts'
import { certificates } from './bft-world.ts'
import type { Member } from './bft-world.ts'
import { RotationWorld } from './rotation-world.ts'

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
})

describe('members', () => {
  test('let only root rotate', async () => {
    await using world = new RotationWorld()
    const [a] = await world.start(['a'])
    const calls = new RotationCalls(await world.client(['a'], { identity: await world.identity(a, { user: 'eve' }) }))
    const steps = [calls.begin(), calls.status(), calls.switch(1, true), calls.retire(1)]
    expect(new Set(await Promise.all(steps.map(codeOf)))).toEqual(new Set(['PermissionDenied']))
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
})
