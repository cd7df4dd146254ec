/** Whom a node with TLS enabled admits, and what a revocation ends. */
import { createServer, request } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { afterEach, describe, expect, test } from 'vitest'
import { connect, enter } from '../../../src/client/index.ts'
import { decodeInvite, nodeCertificates } from '../../../src/identity/index.ts'
import { codeOf } from '../auth/users.ts'
import { TrustWorld } from './world.ts'

const world = new TrustWorld()
afterEach(() => world.close())

const app = { access: 'readwrite', key: 'app/', rangeEnd: 'app0' } as const

describe('an encrypted cluster', () => {
  test('is closed to strangers from the start, with a user root who has no password', async () => {
    const node = await world.node()
    expect(await node.auth.status()).toMatchObject({ enabled: true })
    expect(await node.auth.userGet('root')).toEqual({ name: 'root', roles: ['root'], noPassword: true })
    expect(await codeOf(connect({ endpoints: [node.address] }))).toBe('EncryptionRequired')
  })

  test('lets a person in by an invite, as the user that it names', async () => {
    const node = await world.node()
    await node.auth.roleAdd('app')
    await node.auth.roleGrantPermission('app', app)
    const identity = await world.identity(node, { user: 'ada', role: 'app' })
    const { store, auth } = await world.client(node, identity)
    expect(identity.user).toBe('ada')
    expect(await codeOf(store.put('app/mode', 'blue'))).toBe('ok')
    expect([await codeOf(store.put('other', '1')), await codeOf(auth.userList())]).toEqual([
      ...['PermissionDenied', 'PermissionDenied'],
    ])
  })

  test('ends what a revoked user has open, and refuses what was issued before', async () => {
    const node = await world.node()
    const identity = await world.identity(node, { user: 'ada', role: 'root' })
    const client = await world.client(node, identity)
    const watch = client.store.watch({ prefix: '' })[Symbol.asyncIterator]()
    const first = watch.next()
    await client.store.put('k', 'v')
    await first
    const next = codeOf(watch.next())
    await node.trust.revoke('ada')
    expect(await next).toBe('CertificateRevoked')
    expect(await codeOf(client.store.put('k', 'w'))).toBe('CertificateRevoked')
    expect(await codeOf(connect({ endpoints: [node.address], identity }))).toBe('CertificateRevoked')
    const again = await world.identity(node, { user: 'ada' })
    expect(await codeOf(connect({ endpoints: [node.address], identity: again }).then((one) => one.close()))).toBe('ok')
  })

  test('lets nobody who guesses an invite write to the log, or learn whom it is for', async () => {
    const node = await world.node()
    const { invite, number } = await node.trust.invite({ user: 'ada' })
    // The invite itself causes an audit event.
    await node.streams.read('nitro/audit', { from: 1, waitMs: 10_000 })
    const { commitIndex } = await node.admin.status()
    // A secret of zeros stands in the invites that only their key can redeem.
    for (const [byte, reason] of ['needs its key', 'unknown'].entries()) {
      const guess = { ...decodeInvite(invite), secret: new Uint8Array(16).fill(byte) }
      const refusal = await enter(guess, nodeCertificates).catch((error: unknown) => error)
      expect(refusal).toMatchObject({ code: 'InviteInvalid', details: { reason } })
      expect(String(refusal)).not.toContain('ada')
    }
    expect((await node.admin.status()).commitIndex).toBe(commitIndex)
    expect((await node.trust.invites()).find((one) => one.number === number)?.state).toBe('open')
  })
})

describe('services', () => {
  test('prove themselves to each other, and the cluster says what a caller may do', async () => {
    const node = await world.node()
    const [billing, stock, ada] = [
      await world.identity(node, { service: 'shop/billing' }),
      await world.identity(node, { service: 'shop/stock' }),
      await world.identity(node, { user: 'ada' }),
    ]
    const at = await world.client(node, billing)
    const server = createServer(at.identity?.server() ?? {}, (asked, response) => {
      at.auth.who(asked.socket as TLSSocket).then(
        async ({ user }) => response.end(`${user} ${await at.auth.allows(user, 'write', 'shop/1')}`),
        (error: unknown) => response.end(String(error)),
      )
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const { port } = server.address() as AddressInfo
    const ask = async (identity: typeof ada, expected: string): Promise<string> => {
      const { identity: own } = await world.client(node, identity)
      return new Promise((resolve) => {
        const options = { host: '127.0.0.1', port, agent: false, ...own?.client(expected) } as const
        const asked = request(options, (response) => {
          response.setEncoding('utf8').on('data', resolve)
        })
        asked.on('error', (error) => resolve(error.message))
        asked.end()
      })
    }
    expect(await ask(stock, 'shop/billing')).toBe('shop/stock true')
    expect(await ask(ada, 'shop/billing')).toBe('ada false')
    expect(await ask(ada, 'shop/stock')).toBe('the other end is shop/billing, not shop/stock')
    await new Promise((resolve) => server.close(resolve))
    const { auth } = await world.client(node, ada)
    expect(await codeOf(auth.who(stock.content.certificate))).toBe('PermissionDenied')
    expect(await auth.who(ada.content.certificate)).toEqual({ user: 'ada' })
  })

  test('get the key of a namespace if they may read its settings', async () => {
    const node = await world.node()
    const ada = await world.client(node, await world.identity(node, { user: 'ada' }))
    expect(await codeOf(ada.auth.namespaceKey('shop'))).toBe('PermissionDenied')
    const service = await world.client(node, await world.identity(node, { service: 'shop/billing' }))
    const key = await service.auth.namespaceKey('shop')
    expect([key.length, key]).toEqual([32, await node.auth.namespaceKey('shop')])
    expect(await node.auth.namespaceKey('bank')).not.toEqual(key)
  })
})
