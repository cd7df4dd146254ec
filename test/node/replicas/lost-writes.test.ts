/** A member starts on an old copy of its disk, and forms a majority with one that was down. The third has the lost writes. */
import { expect, test } from 'vitest'
import { replaceFile, silentMetrics } from '../../../base/index.ts'
import { MemoryFiles, nodeCrypto, saveSnapshotFile } from '../../../src/disk/index.ts'
import { Replicas } from './world.ts'

const all = ['a', 'b', 'c']
const alarm = 'has acknowledged writes that the cluster has lost'
const withPeers = { discover: undefined, joinSecret: undefined, bootstrapExpect: undefined }

async function copyOf(from, to = new MemoryFiles(), folder = 'data') {
  await to.makeDirectory(folder)
  for (const name of await from.list(folder)) {
    const bytes = await from.readFile(`${folder}/${name}`)
    await (bytes === undefined ? copyOf(from, to, `${folder}/${name}`) : replaceFile(to, folder, name, bytes))
  }
  return to
}

/** Returns before the keeper of the lost writes starts again. If the absent member led, the old term gets a second leader. */
async function loseWrites({ options = {}, absentLeads = false, laterWrites = 0, isReverted = true }) {
  const world = new Replicas(options)
  await world.run(...all)
  const leader = all.find((host) => world.at(host).status().role === 'leader')
  const followers = all.filter((host) => host !== leader)
  const [keeper, reverted, absent] = absentLeads ? [...followers, leader] : [leader, ...followers]
  await world.kill(reverted)
  const old = await copyOf(world.disk(reverted))
  await world.run(reverted)
  await world.kill(absent)
  for (let at = 0; at < 20; at++) await world.at(keeper).store.put(`orders/${at}`, 'paid')
  await world.pass(2_000)
  await world.kill(keeper, reverted)
  if (isReverted) world.disks.set(reverted, old)
  await world.run(reverted, absent)
  for (let at = 0; at < laterWrites; at++) await world.at(absent).store.put('other', `${at}`)
  return { world, keeper, other: absent }
}

async function expectAlarm(world, host, options = {}) {
  const node = await world.start(host, options)
  await expect(node.ready({ timeoutMs: 4_000 })).rejects.toThrow(alarm)
  return node
}

test.each([
  ['with a shorter log', {}],
  ['with a longer log', { laterWrites: 60 }],
  ['of the same term', { absentLeads: true, laterWrites: 60 }],
  ['without discover', { options: { ...withPeers, peers: { a: 'a:1', b: 'b:1', c: 'c:1' } } }],
])('a leader %s raises the alarm of the member that has the writes, which can still save them', async (_, how) => {
  const { world, keeper, other } = await loseWrites(how)
  const gauges = new Map()
  const node = await expectAlarm(world, keeper, { metrics: { ...silentMetrics, set: (...set) => gauges.set(...set) } })
  expect(gauges.get('nitrostate_server_lost_writes')).toBe(1)
  await expect(node.store.get('orders/1', { consistency: 'committed', timeoutMs: 500 })).rejects.toThrow(alarm)
  const { revision } = node.status()
  await world.at(other).store.put('goes', 'on')
  const files = world.disk('operator')
  await files.makeDirectory('out')
  expect(await saveSnapshotFile(files, 'out/lost', node.admin.snapshot(), nodeCrypto)).toMatchObject({ revision })
  expect(new TextDecoder().decode(await files.readFile('out/lost'))).toContain('orders/19')
})

test('the files outlast a restart, a compacted log and a removal, and an empty directory ends the alarm', async () => {
  const { world, keeper, other } = await loseWrites({
    options: { removeAfterMs: 2_000, sizes: { logRetainEntries: 2, logSegmentBytes: 16 << 10 } },
  })
  const { revision } = (await expectAlarm(world, keeper)).status()
  await world.kill(keeper)
  for (let at = 0; at < 60; at++) await world.at(other).store.put('other', 'x'.repeat(2_000))
  await world.pass(2_000)
  expect((await expectAlarm(world, keeper)).status().revision).toBe(revision)
  await world.kill(keeper)
  await world.run('d')
  await world.pass(40_000)
  for (let start = 0; start < 2; start++) {
    const { stopped } = await world.start(keeper)
    expect(await Promise.race([stopped, world.pass(10_000)])).toMatchObject({ code: 'Removed' })
  }
  expect(await world.disk(keeper).list('data')).toEqual(expect.arrayContaining(['log', 'lost-writes', 'state']))
  await world.wipe(keeper)
  await world.run(keeper)
})

test('the same steps without the old copy raise no alarm', async () => {
  const { world, keeper } = await loseWrites({ isReverted: false, laterWrites: 5 })
  const [node] = await world.run(keeper)
  expect((await node.store.range({ prefix: 'orders/', countOnly: true })).count).toBe(20)
  expect(world.lines.join()).not.toContain(alarm)
})
