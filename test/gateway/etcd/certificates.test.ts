/** etcd clients that present certificates from an authority that the operator trusts. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { replaceFile, silentLogger, systemClock, systemScheduler, utf8 } from '../../../base/index.ts'
import { etcdGateway } from '../../../src/platform/gateway/etcd/index.ts'
import type { EtcdGateway } from '../../../src/platform/gateway/etcd/index.ts'
import { openNode } from '../../../src/node/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { MemoryFiles, nodeCrypto } from '../../../src/disk/index.ts'
import { TestAuthority, pkcs8, startMs } from '../../identity/test-authority.ts'
import type { IssueOptions } from '../../identity/test-authority.ts'
import { Caller } from './caller.ts'
import type { Outcome } from './caller.ts'

let authority: TestAuthority
let gateway: EtcdGateway
let node: Node
beforeAll(async () => {
  authority = await TestAuthority.found()
  const files = new MemoryFiles()
  await files.makeDirectory('tls')
  await replaceFile(files, 'tls', 'ca.crt', utf8(authority.certificate))
  const clock = systemClock
  gateway = etcdGateway({
    node: () => node,
    clock,
    scheduler: systemScheduler,
    crypto: nodeCrypto,
    logger: silentLogger,
  })
  node = await openNode({
    listen: '127.0.0.1:0',
    tls: 'on',
    trustedCaFile: 'tls/ca.crt',
    ports: { files },
    http2: (socket) => gateway.connection(socket),
  })
  await node.ready()
  const { auth } = node
  await auth.roleAdd('app')
  await auth.roleGrantPermission('app', { access: 'readwrite', key: 'app/', rangeEnd: 'app0' })
  for (const user of ['ada', 'shop/billing']) {
    await auth.userAdd(user, { noPassword: true })
    await auth.userGrantRole(user, 'app')
  }
})
afterAll(async () => {
  gateway.close()
  await node.close()
})

/** Puts a key as etcdctl does, with a certificate of this authority. */
async function put(key: string, wish: IssueOptions | undefined, by = authority): Promise<Outcome> {
  const own = wish && (await by.issue(wish))
  const shown = own === undefined ? {} : { cert: own.certificate, key: pkcs8(own.key) }
  const caller = new Caller(node.address, undefined, { rejectUnauthorized: false, ...shown })
  const { code, text } = await caller.call('etcdserverpb.KV/Put', 'PutRequest', { key: utf8(key), value: utf8('1') })
  caller.close()
  return { code, text }
}

describe('the common name is the user', () => {
  test('with all that this user may', async () => {
    expect(await put('app/x', { name: 'ada' })).toEqual({ code: 0, text: '' })
    expect(await put('other', { name: 'ada' })).toEqual({ code: 7, text: 'etcdserver: permission denied' })
  })

  test.each(['root', 'shop/billing'])('but never %s', async (name) => {
    const text = `etcdserver: only the authority of this cluster can certify ${name}`
    expect(await put('app/x', { name })).toEqual({ code: 16, text })
  })

  test('unless another authority has issued it, or its time is over', async () => {
    const stranger = await TestAuthority.found()
    expect(await put('app/x', { name: 'ada' }, stranger)).toMatchObject({ code: 16 })
    const old = await put('app/x', { name: 'ada', endMs: startMs + 1_000 })
    expect(old.text).toMatch(/^etcdserver: the certificate ended \d+ days ago$/)
  })
})

test('revoking a user ends its open watch, and refuses its certificates until it is invited again', async () => {
  await node.auth.userAdd('eve', { noPassword: true })
  await node.auth.userGrantRole('eve', 'app')
  const { certificate: cert, key } = await authority.issue({ name: 'eve' })
  const caller = new Caller(node.address, undefined, { rejectUnauthorized: false, cert, key: pkcs8(key) })
  onTestFinished(() => caller.close())
  const watch = caller.open('etcdserverpb.Watch/Watch', 'WatchRequest')
  watch.send({ create_request: { key: utf8('app/x') } })
  expect(await watch.next()).toMatchObject({ created: true })
  await node.trust.revoke('eve')
  await node.store.put('app/x', 'later')
  expect((await watch.next())?.events ?? []).toEqual([])
  expect(await put('app/x', { name: 'eve' })).toEqual({ code: 16, text: expect.stringContaining('eve was revoked') })
  await node.trust.invite({ user: 'eve' })
  expect(await put('app/x', { name: 'eve' })).toEqual({ code: 0, text: '' })
})

test('whoever shows nothing is nobody', async () => {
  expect(await put('app/x', undefined)).toEqual({ code: 3, text: 'etcdserver: user name is empty' })
})
