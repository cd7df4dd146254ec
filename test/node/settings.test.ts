/** Settings, quotas and shortages as the users of nodes and clients meet them. */
import { describe, expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import { encodeShortageReport } from '../../execution/index.ts'
import { connect } from '../../src/client/index.ts'
import { UsersWorld, codeOf } from './auth/users.ts'

const users = new UsersWorld()
const clientOf = (name, options = {}) =>
  connect({ endpoints: [`${name}:1`], ports: users.world.clientPorts, ...options })
const report = ({ engine }, fields) =>
  engine.command('nitro cluster', 'report', encodeShortageReport({ member: 'other', ...fields }))

async function form(options, names = ['a']) {
  users.world.usual = options
  users.nodes = await users.world.form(...names)
  return users.nodes[0]
}

describe.each(['raft', 'bft'])('on %s', (consensus) => {
  test('a new cluster has its initial settings when it is ready, and a change reaches all members', async () => {
    await form({ consensus, initialSettings: { quotaKeys: 1 } }, ['a', 'b', 'c', 'd'])
    await using client = await clientOf('b')
    expect(await client.admin.settings()).toMatchObject({ quotaKeys: 1, historyBytes: 256 << 20 })
    expect(await client.store.put('k', '')).toMatchObject({ revision: 1 })
    for (const { store } of users.nodes)
      await expect(store.put('l', '')).rejects.toThrow(/the quota of 1 keys is reached/)
    await client.admin.configure({ quotaKeys: null, valueBytes: 1_564_672 })
    await client.store.put('l', new Uint8Array(1_564_672))
    for (const { admin } of users.nodes)
      expect(await admin.usage()).toMatchObject({ keys: 2, bytes: 1_564_672 + 2 * 57 })
  })
})

test('during a shortage no data is added, and everything can be kept alive, released and deleted', async () => {
  const methods = {
    add: (tx) => tx.put('p', 'long value'.repeat(10)),
    emit: (tx) => tx.emit('e', ''),
    shrink: (tx) => tx.put('p', ''),
  }
  const node = await form({ programs: [{ name: 'p', version: 1, methods }] })
  const { store, leases, sync, streams, programs } = node
  await programs.call('p', 'add', null)
  await streams.append('shop/s', [{ value: utf8('1') }])
  const lease = await leases.grant({ ttlMs: 60_000 })
  const lock = await sync.lock('held')
  await report(node, { resource: 'memory', blocksGrowth: true })
  const refused = [
    store.put('k', ''),
    store.put('k', '', { lease: lease.id }),
    streams.append('shop/s', [{ value: utf8('2') }]),
    streams.set('shop/new', {}),
    node.draws.draw('name'),
    programs.call('p', 'add', null),
    programs.call('p', 'emit', null),
  ]
  expect(await Promise.all(refused.map(codeOf))).toEqual(refused.map(() => 'NoSpace'))
  await leases.keepAlive(lease.id)
  await leases.revoke(lease.id)
  await lock.unlock()
  await programs.call('p', 'shrink', null)
  await streams.set('shop/s', { retainBytes: 1 })
  await using client = await clientOf('a')
  await client.store.compact((await client.store.delete('p')).revision)
  expect((await client.store.range({})).count).toBe(0)
})

test.each([
  ['a shortage', (node) => report(node, { resource: 'disk', blocksGrowth: true })],
  ['a quota', (node) => node.admin.configure({ quotaBytes: 1, quotaKeys: 1 })],
])('elections, latches and a job that cleans up go on under %s', async (_what, fill) => {
  const node = await form({})
  const { store, sync } = node
  await store.put('old', '')
  await fill(node)
  await using leader = await sync.leader('chief')
  await leader.proclaim('here')
  await sync.latch('steps', { count: 2 }).countDown()
  let job
  await new Promise((resolve, onError) => {
    job = sync.once({ name: 'clean', everyMs: 1000, onError }, () => store.delete('old').then(resolve))
  })
  await job.stop()
  expect([await store.get('old'), await codeOf(store.put('k', ''))]).toEqual([undefined, 'NoSpace'])
})

test('an edit of a document waits in its client until there is room', async () => {
  const { admin, store } = await form({ initialSettings: { quotaBytes: 1 } })
  const doc = await store.doc('notes')
  const receipt = doc.change((draft) => draft.text('body').insert(0, 'kept'))
  await expect(receipt.anchored({ timeoutMs: 300 })).rejects.toThrow(/quota of 1 bytes/)
  await admin.configure({ quotaBytes: 0 })
  await receipt.anchored()
  await using client = await clientOf('a')
  expect(String((await client.store.doc('notes')).text('body'))).toBe('kept')
})

test('closing a document or its client reports the edits for which there was no room', async () => {
  await form({ initialSettings: { quotaBytes: 1 } })
  const client = await clientOf('a')
  const docs = [await client.store.doc('one'), await client.store.doc('two')]
  const unsaved = []
  for (const doc of docs) {
    doc.on('refused', ({ error, copy }) => unsaved.push(`${error.code} ${String(copy.text('body'))}`))
    doc.change((draft) => draft.text('body').insert(0, doc.key))
  }
  await expect(docs[0].close()).rejects.toThrow(/not saved: the quota of 1 bytes/)
  await expect(client.close()).rejects.toThrow(/two was closed with changes that are not saved/)
  expect(unsaved).toEqual(['NoSpace one', 'NoSpace two'])
})

test('the gauge of blocked growth shows a quota that refuses writes before it is used up', async () => {
  const gauges = new Map()
  const metrics = { set: (name, value) => gauges.set(name, value), add() {}, observe() {} }
  const { store, admin } = await form({ metrics, initialSettings: { quotaBytes: 10_000 } })
  const blocked = async () => {
    await new Promise((resolve) => users.world.time.after(2_000, resolve))
    return gauges.get('nitrostate_store_growth_blocked')
  }
  await store.put('a', new Uint8Array(6_000))
  expect(await codeOf(store.put('b', new Uint8Array(6_000)))).toBe('NoSpace')
  expect(await blocked()).toBe(1)
  await admin.configure({ quotaBytes: 0 })
  expect(await blocked()).toBe(0)
})

test('a user may read settings, but only root may change them or report a shortage', async () => {
  await users.cluster('a')
  await using client = await clientOf('a', { user: 'ada', password: 'lovelace' })
  const requests = [client.admin.settings(), client.admin.usage(), client.admin.configure({}), report(client, {})]
  expect(await Promise.all(requests.map(codeOf))).toEqual(['ok', 'ok', 'PermissionDenied', 'PermissionDenied'])
  await expect(client.admin.configure({ quotabytes: 1 })).rejects.toThrow(/did you mean quotaBytes/)
})
