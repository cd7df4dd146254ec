/**
 * The gateway is the only service that may impersonate users: which users it may name, and which components trust it.
 */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import type { LogFields, Logger } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client, ConnectOptions, Identity } from '../../../src/client/index.ts'
import type { Session } from '../../../net/index.ts'
import { ConnectionLogin } from '../../../src/node/auth/login.ts'
import type { LocalAuth } from '../../../src/node/auth/node-auth.ts'
import type { Node } from '../../../src/node/index.ts'
import { codeOf } from '../auth/users.ts'
import { TrustWorld, until } from './world.ts'

const world = new TrustWorld()
const address = '192.0.2.7'
let node: Node
let gateway: Identity
let acts: LogFields[]
beforeEach(async () => {
  acts = []
  const say = (fields: LogFields, message: string): void => {
    if (message.startsWith('administrative act')) acts.push(fields)
  }
  const logger: Logger = { ...silentLogger, info: say, warn: say, child: () => logger }
  node = await world.node({ logger })
  const { auth } = node
  await auth.roleAdd('app')
  await auth.roleGrantPermission('app', { access: 'readwrite', key: 'app/', rangeEnd: 'app0' })
  await auth.userAdd('ada', { password: 'lovelace' })
  await auth.userGrantRole('ada', 'app')
  await auth.userAdd('admin', { noPassword: true })
  await auth.userGrantRole('admin', 'root')
  gateway = await world.identity(node, { service: 'nitro/gateway' })
})
afterEach(() => world.close())

const actingFor = (user: string, identity = gateway): Promise<Client> =>
  connect({ endpoints: [node.address], identity, as: { user, address } })

describe('the gateway', () => {
  test('acts for a user with what that user may, and is logged with its address', async () => {
    await using ada = await actingFor('ada')
    await ada.store.put('app/x', '1')
    expect((await ada.store.get('app/x'))?.text()).toBe('1')
    expect(await codeOf(ada.store.put('other', '1'))).toBe('PermissionDenied')
    expect(await codeOf(ada.store.put('nitro/x', '1'))).toBe('PermissionDenied')
    acts.length = 0
    expect(await codeOf(ada.auth.roleAdd('more'))).toBe('PermissionDenied')
    expect(acts).toMatchObject([{ user: 'ada', by: 'gateway', address, act: 'auth.roleAdd', object: 'more' }])
  })

  test.each(['root', 'admin', 'nitro/runner'])('never acts for %s', async (user) => {
    expect(await codeOf(actingFor(user))).toBe('PermissionDenied')
  })

  test('acts for nobody unknown, and not on for a user who became root', async () => {
    expect(await codeOf(actingFor('eve'))).toBe('UserNotFound')
    await using ada = await actingFor('ada')
    await ada.store.put('app/x', '1')
    await node.auth.userGrantRole('ada', 'root')
    expect(await codeOf(ada.store.put('other', '1'))).toBe('PermissionDenied')
    expect(await codeOf(ada.auth.roleAdd('more'))).toBe('PermissionDenied')
  })
})

describe('everybody else', () => {
  test('who names somebody is refused, root too', async () => {
    const others = [
      await world.identity(node, { user: 'bob' }),
      await world.identity(node, { service: 'shop/gateway' }),
      await world.identity(node, { user: 'chief', role: 'root' }),
    ]
    for (const identity of others) {
      expect(await codeOf(actingFor('ada', identity))).toBe('PermissionDenied')
      const as = { user: 'ada' }
      expect(await codeOf(connect({ endpoints: [node.address], identity, as }))).toBe('PermissionDenied')
    }
  })

  test('can not name it without the identity of a gateway, nor beside another login', async () => {
    const endpoints = [node.address]
    const wrong: ConnectOptions[] = [
      { endpoints, as: { user: 'ada' } },
      { endpoints, identity: gateway, as: { user: '' } },
      { endpoints, identity: gateway, as: { user: 'ada' }, token: 'x' },
    ]
    for (const options of wrong) expect(await codeOf(connect(options))).toBe('InvalidArgument')
  })
})

test('a revoked gateway acts for nobody any more, also on open connections', async () => {
  const ada = await actingFor('ada')
  await node.trust.revoke('nitro/gateway')
  await until(node, async () => (await codeOf(ada.store.put('app/x', '1', { timeoutMs: 500 }))) !== 'ok')
  expect(await codeOf(actingFor('ada'))).toBe('CertificateRevoked')
  await ada.close()
})

test('only the gateway can say where a password comes from', async () => {
  const asked: unknown[] = []
  const auth = {
    authenticate: async (_user: string, _password: string, options: object) => {
      asked.push(options)
      return { token: 't' }
    },
  } as unknown as LocalAuth
  const session = { remoteAddress: '[2001:db8::1]:5' } as Session
  const loginOf = (holder: string) => new ConnectionLogin(auth, session, { user: '', holder, serial: 1, epoch: 1 })
  const login = { user: 'ada', password: 'lovelace' }
  await loginOf('user/nitro/gateway').authenticate({ ...login, address })
  await loginOf('user/ada').authenticate(login)
  expect(asked).toMatchObject([{ address }, { address: '2001:db8::1' }])
  expect(await codeOf(loginOf('user/ada').authenticate({ ...login, address }))).toBe('PermissionDenied')
})
