/** Writing and shipping a continuous backup, under virtual time. */
import { expect, test, vi } from 'vitest'
import { silentLogger, silentMetrics, utf8 } from '../../../base/index.ts'
import { emptyMetadata, encodeMetadata, metadataKey } from '../../../execution/machine/metadata.ts'
import { backupNotes } from '../../../src/cli/backup-status.ts'
import { Chain } from '../../../src/node/backups/chain.ts'
import { backupFigure, backupProblems } from '../../../src/platform/dashboard/overview/backup-problems.ts'
import { nodeCrypto } from '../../../src/disk/index.ts'
import { ArchiveWorld } from './archive-world.ts'

const hang = () => new Promise(() => undefined)
const makerOf = (nodes) => nodes.find((node) => node.status().name === node.status().backup.shipped.member)

async function expectShipped(world, node, withinMs = 2_000) {
  const { revision } = await node.store.put('k', 'v')
  await world.pass(withinMs)
  expect((await world.merge()).revision).toBeGreaterThanOrEqual(revision)
}

test('shipping that hangs costs no request and few files, raises the alert, and is begun again', async () => {
  await using world = new ArchiveWorld(100)
  const seen = {}
  const metrics = { ...silentMetrics, set: (name, value) => (seen[name] = value), add: (name) => (seen[name] = 1) }
  const node = await world.start('a', {}, { metrics, tickMs: 200 })
  world.beforeShipping = hang
  for (let round = 0; round < 50; round++) {
    await node.store.put('k', 'v', { timeoutMs: 100 })
    await world.pass(5_000)
  }
  expect((await world.disk('a').list('backups')).length).toBeLessThan(10)
  expect(seen).toMatchObject({ nitrostate_backup_behind: 1, nitrostate_backup_failures_total: 1 })
  expect(seen.nitrostate_backup_shipped_age_seconds).toBeGreaterThan(240)
  expect(backupNotes([node.status()]).join(' ')).toMatch(/point is 4m.* is behind.*not shipped in time/)
  expect(backupProblems([node.status()])).toMatchObject([{ tone: 'bad' }])
  world.beforeShipping = async () => undefined
  await expectShipped(world, node, 130_000)
  expect([seen.nitrostate_backup_behind, backupProblems([node.status()])]).toEqual([0, []])
  expect(backupFigure([node.status()])?.text).toBe('backed up until')
})

test.each(['shipped', 'written'])('a chain ends at its bound of changes that are not %s', async (step) => {
  await using world = new ArchiveWorld()
  const { files, time: scheduler } = world
  await files.makeDirectory('b')
  if (step === 'written') files.open = hang
  const metadata = { key: metadataKey, value: encodeMetadata(emptyMetadata) }
  const maker = { files, crypto: nodeCrypto, logger: silentLogger, plan: { dir: 'b' }, dataDisk: { totalBytes: 1 } }
  const member = { describe: () => ({}), read: () => metadata.value, mayContinue: () => true }
  const parts = { ...member, maker, scheduler, intervalMs: 1_000, pathOf: ({ number }) => `b/${number}` }
  const chain = new Chain(parts, { fileBytes: 2_000, queuedBytes: 5_000, unshippedBytes: 5_000 })
  chain.begin({ index: 0 })
  let index = 1
  while (index < 20 && chain.flushed([{ key: utf8('b'), value: new Uint8Array(1_000) }, metadata], { index: index++ }))
    await world.pass(10)
  expect(String(chain.failure)).toContain(`not ${step} in time`)
  expect((await files.list('b')).length).toBeLessThanOrEqual(4)
})

test('an idle minute ships little, however large the state is, and stays restorable by the time', async () => {
  await using world = new ArchiveWorld(100)
  const node = await world.start('a', { continuousMs: 10_000 }, { tickMs: 200 })
  for (let at = 0; at < 20; at++) await node.store.put(`k${at}`, new Uint8Array(200_000))
  await world.pass(20_000)
  const before = world.shippedBytes
  await world.pass(60_000)
  expect(before).toBeGreaterThan(4e6)
  expect(world.shippedBytes - before).toBeLessThan(50_000)
  expect(await world.merge({ atMs: world.time.wallMs() - 20_000 })).toMatchObject({ warnings: [] })
})

test('the old chain goes on while the next base is slow or fails, and is then pruned with its base', async () => {
  await using world = new ArchiveWorld(100)
  const node = await world.start('a', { everyMs: 5_000, keep: 1 })
  world.beforeShipping = async (path) =>
    path.endsWith('.snap') && world.pass(6_000).then(() => Promise.reject(new Error('no')))
  for (let round = 0; round < 7; round++) await expectShipped(world, node)
  expect(node.status().backup.failure.reason).toBe('the function ship has failed')
  world.beforeShipping = async () => undefined
  await world.until(() => node.status().backup.failure === undefined)
  const chains = (await world.disk('a').list('backups')).map((name) => /Z-(\w+)/.exec(name)[1])
  expect(new Set(chains).size).toBe(1)
  await expectShipped(world, node)
})

test('a follower is the maker, and begins a new chain when a snapshot replaces its state', async () => {
  await using world = new ArchiveWorld()
  const nodes = await world.three()
  const maker = makerOf(nodes)
  const { name, role, leader } = maker.status()
  const { store } = nodes.find((node) => node.status().name === leader)
  const replace = vi.spyOn(maker.replica.group.flusher, 'replace')
  expect(role).toBe('follower')
  for (const other of 'abc'.replace(name, '')) world.network.partition(name, other, 'cut')
  for (let round = 0; round < 30; round++)
    await Promise.all([store.put(`k${round}`, new Uint8Array(5_000)), world.pass(100)])
  world.network.healAll()
  await world.pass(5_000)
  expect(replace).toHaveBeenCalled()
  await expectShipped(world, maker)
  expect(await world.list()).toHaveLength(2)
})

test('a maker that vanishes is replaced within seconds, and the age grows until the new backup is shipped', async () => {
  await using world = new ArchiveWorld()
  const nodes = await world.three()
  const maker = makerOf(nodes)
  const { name } = maker.status()
  const other = nodes.find((node) => node !== maker)
  const shippers = new Set()
  let isSlow = true
  world.beforeShipping = async (path, member) => {
    if (member === name) return hang()
    shippers.add(member)
    if (path.endsWith('.snap')) while (isSlow) await world.pass(500)
  }
  for (const peer of 'abc'.replace(name, '')) world.network.partition(name, peer, 'cut')
  await world.pass(4_000)
  expect(shippers.size).toBe(1)
  await world.pass(30_000)
  expect(other.status().backup).toMatchObject({ isBehind: true, shipped: { member: name } })
  expect(other.status().backup.shipped.ageMs).toBeGreaterThanOrEqual(34_000)
  isSlow = false
  await expectShipped(world, other, 3_000)
  expect(other.status().backup.isBehind).toBe(false)
})

test('a maker stays while only another follower cannot reach it', async () => {
  await using world = new ArchiveWorld()
  const { name, leader } = makerOf(await world.three()).status()
  world.network.partition(name, 'abc'.replace(name, '').replace(leader, ''), 'cut')
  await world.pass(8_000)
  expect(await world.list()).toHaveLength(1)
})

test('a maker whose state is in doubt archives nothing more, and another member goes on', async () => {
  await using world = new ArchiveWorld()
  const nodes = await world.three()
  const maker = makerOf(nodes)
  const { name, appliedIndex } = maker.status()
  vi.spyOn(maker.replica.group.parts.divergence, 'isInDoubt', 'get').mockReturnValue(true)
  await expectShipped(
    world,
    nodes.find((node) => node !== maker),
    5_000,
  )
  const own = (await world.list()).filter(({ head }) => head.member === name)
  expect(own.map(({ end }) => end.index <= appliedIndex)).toEqual([true])
})

test('a member that cannot write keys keeps a chain of its own, and is not behind while it is idle', async () => {
  await using world = new ArchiveWorld(100)
  const node = await world.start('a', {}, { tickMs: 200 })
  vi.spyOn(node.backups.parts.records, 'isShared', 'get').mockReturnValue(false)
  await world.pass(60_000)
  expect(node.status().backup.shipped.ageMs).toBeLessThan(2_000)
  await expectShipped(world, node)
  expect(await world.list()).toHaveLength(2)
})
