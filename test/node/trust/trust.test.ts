/** A node with TLS enabled: which peers it admits, with which identity, and for how long. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { afterEach, describe, expect, test } from 'vitest'
import { connect } from '../../../src/client/index.ts'
import { connect as connectByName } from '../../../src/client/environment/connect.ts'
import { openNode } from '../../../src/node/index.ts'
import { codeOf } from '../auth/users.ts'
import { TrustWorld, until } from './world.ts'

const world = new TrustWorld()
afterEach(() => world.close())

describe('an encrypted cluster', () => {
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
