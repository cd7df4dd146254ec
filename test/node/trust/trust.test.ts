/** A node with TLS enabled: which peers it admits, with which identity, and for how long. */
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer, request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import type { TLSSocket } from 'node:tls'
import { afterEach, describe, expect, test } from 'vitest'
import { connect, enter } from '../../../src/client/index.ts'
import { decodeInvite, nodeCertificates } from '../../../src/identity/index.ts'
import { connect as connectByName } from '../../../src/client/environment/connect.ts'
import { openNode } from '../../../src/node/index.ts'
import { codeOf } from '../auth/users.ts'
import { TrustWorld, until } from './world.ts'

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

  test('takes machines in by invite alone, which become voters once they have the secret', async () => {
    const node = await world.node()
    const own = { listen: '127.0.0.1:0', tls: 'on' } as const
    const stranger = await openNode({ name: 'n2', join: [node.address], ...own })
    expect(await stranger.stopped).toMatchObject({ code: 'InviteInvalid' })
    const { invite } = await node.trust.invite({})
    // It need not be told that the cluster encrypts.
    const second = await world.node({ name: 'n2', ...own, tls: undefined, invite })
    await until(node, async () => (await node.admin.members()).every(({ role }) => role === 'voter'))
    expect((await second.trust.status()).members).toEqual([
      { name: 'n1', hasSecret: true, isPlain: false },
      { name: 'n2', hasSecret: true, isPlain: false },
    ])
    const late = await openNode({ name: 'n3', ...own, invite })
    expect(String(await late.stopped)).toContain(
      'the invite is used up; on a member, "nitrostate invite" makes another',
    )
  })

  test('refuses a machine with the name of a member before its invite is used', async () => {
    const node = await world.node()
    const own = { listen: '127.0.0.1:0', tls: 'on' } as const
    const { invite } = await node.trust.invite({})
    const twin = await openNode({ name: 'n1', ...own, invite })
    expect(await twin.stopped).toMatchObject({ code: 'IdentityLost', details: { isTaken: true } })
    expect(await node.trust.invites()).toMatchObject([{ used: 0, state: 'open' }])
    await world.node({ name: 'n2', ...own, invite })
    expect(await node.trust.invites()).toMatchObject([{ used: 1 }])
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

  test('serves clients with identities also when permissions are ended, and put in force anew', async () => {
    const node = await world.node()
    const identity = await world.identity(node, { user: 'ada', role: 'root' })
    const { store } = await world.client(node, identity)
    await store.put('k', '1')
    await node.auth.disable()
    await store.put('k', '2')
    await node.auth.enable()
    await store.put('k', '3')
    expect((await store.get('k'))?.text()).toBe('3')
  })

  test('takes passwords from clients that know its authority by name', async () => {
    const node = await world.node()
    await node.auth.userAdd('ada', { password: 'secret' })
    const login = { endpoints: [node.address], user: 'ada', password: 'secret' }
    const { trust } = await node.trust.status()
    const client = await connectByName({ ...login, trust })
    expect(await codeOf(client.store.get('k'))).toBe('PermissionDenied')
    await client.close()
    expect(
      await codeOf(connectByName({ ...login, trust: trust.replace(/.$/, (last) => (last === '0' ? '1' : '0')) })),
    ).toBe('CertificateInvalid')
    expect(await codeOf(connectByName({ ...login, trust: '1234' }))).toBe('InvalidArgument')
    expect(await codeOf(connectByName(login))).toBe('EncryptionRequired')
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

  test('says what is missing when nothing can be revoked or required', async () => {
    const plain = await world.bareNode()
    await expect(plain.trust.revoke('adaa')).rejects.toThrow('there is no user or service "adaa"')
    await expect(plain.trust.require(true)).rejects.toThrow('the cluster has no authority yet')
    await plain.trust.invite({})
    await expect(plain.trust.revoke('')).rejects.toThrow('there is no user or service ""')
    await expect(plain.trust.invite({ user: 'x'.repeat(257) })).rejects.toThrow('at most 256 bytes')
    await expect(plain.trust.revoke(99)).rejects.toThrow('there is no invite 99')
  })

  test('with another authority knows nobody of before', async () => {
    const node = await world.node()
    const identity = await world.identity(node, { user: 'ada' })
    const { trust } = await node.trust.status()
    await node.trust.replaceAuthority()
    await until(node, async () => (await node.trust.status()).trust !== trust)
    expect(await codeOf(connect({ endpoints: [node.address], identity, connectTimeoutMs: 500 }))).toBe(
      'CertificateInvalid',
    )
  })

  test('issues for no longer than it was told, and clients renew halfway', async () => {
    const node = await world.node({ certificateTtlMs: 2_000 })
    const identity = await world.identity(node, { user: 'ada', role: 'root' })
    const before = identity.content.certificate
    const client = await world.client(node, identity)
    await new Promise<void>((resolve) => void client.identity?.renewed(resolve))
    expect(identity.content.certificate).not.toEqual(before)
    expect(await codeOf(client.store.put('k', 'v'))).toBe('ok')
  })
})

describe('a member', () => {
  test('that was plain starts encrypted with the list of its founders, and needs no founding secret', async () => {
    const dataDir = await mkdtemp(join(tmpdir(), 'nitrostate-trust-'))
    const own = { name: 'n1', listen: '127.0.0.1:0', dataDir } as const
    try {
      const plain = await openNode(own)
      await plain.ready()
      await plain.close()
      const peers = { n1: plain.address, n2: '127.0.0.1:1' }
      const encrypted = await openNode({ ...own, peers, tls: 'on' })
      await encrypted.ready()
      await encrypted.close()
      const fresh = openNode({ ...own, dataDir: join(dataDir, 'fresh'), peers, tls: 'on' })
      expect(await codeOf(fresh)).toBe('InvalidArgument')
    } finally {
      await rm(dataDir, { recursive: true })
    }
  })

  test('shows another certificate in time, even if nothing else happens', async () => {
    const node = await world.node({ certificateTtlMs: 1_500 })
    const shown = (): Promise<string> =>
      new Promise((resolve, reject) => {
        const [host, port] = node.address.split(':')
        const socket = connectTls({ host, port: Number(port), rejectUnauthorized: false }, () => {
          resolve(socket.getPeerX509Certificate()?.serialNumber ?? '')
          socket.destroy()
        })
        socket.once('error', reject)
      })
    const first = await shown()
    let next = first
    while (next === first) next = await shown()
    expect(next).not.toBe('')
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
