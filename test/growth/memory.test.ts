/** Work that leaves only history and leases behind goes on for ever under a limit on memory, and live keys do not. */
import { expect, onTestFinished, test } from 'vitest'
import { put } from '../../src/store/index.ts'
import { World } from '../node/world.ts'
import { bufferBytes } from './counts.ts'

const monthMs = 30 * 86_400_000
const mebibyte = 1 << 20

/** The members in `limited` may keep `roomBytes` more in buffers than at their start before they are short. */
async function start(limited: string, roomBytes: number, options = {}) {
  const world = new World(1_000)
  const limitBytes = roomBytes / 0.5
  const used = { a: 0, b: 0, c: 0 }
  let peakShare = 0
  world.usual = { ...world.usual, tickMs: 200, ...options }
  world.memory = (name) => ({
    usage: () => ({ heapUsedBytes: 0, heapLimitBytes: 2 ** 32, usedBytes: used[name] + limitBytes / 4, limitBytes }),
    collect: () => undefined,
  })
  const nodes = await world.form('a', 'b', 'c')
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.close({ transfer: false })))
    world.stop()
  })
  const [node] = nodes
  await node.store.put('first', '')
  await world.pass(2_000)
  const initial = bufferBytes(node)
  async function pass() {
    const bytes = bufferBytes(node) - initial
    for (const name of limited) used[name] = bytes
    peakShare = Math.max(peakShare, bytes / limitBytes + 1 / 4)
    await world.pass(1_000)
  }
  const write = (count, keyOf, putOptions?) =>
    node.store
      .txn()
      .then(...Array.from({ length: count }, (_, at) => put(keyOf(at), 'v', putOptions)))
      .commit()
  return { node, pass, write, peakShare: () => peakShare }
}

const longKeys = (round) => (at) => `k${round}.${at}`.padEnd(4_000)

async function fillHistory({ node, pass, write }) {
  for (let round = 0; round < 60; round++) {
    await write(100, longKeys(round))
    await node.store.deleteRange({ prefix: 'k' })
    await pass()
  }
}

test('deleted keys with a time to live of 30 days are never refused, and their leases last until memory is short', async () => {
  const cluster = await start('abc', 2 * mebibyte, {
    limits: { historyRevisions: 4 },
    initialSettings: { quotaKeys: 1_100 },
  })
  const { node, pass, write } = cluster
  await node.store.put('session', 'v', { ttlMs: monthMs })
  const leases: number[] = []
  for (let round = 0; round < 120; round++) {
    await Promise.all([0, 1, 2, 3, 4].map((part) => write(100, (at) => `k${part}.${at}`, { ttlMs: monthMs })))
    await node.store.deleteRange({ prefix: 'k' })
    await pass()
    if (round % 10 === 9) leases.push((await node.leases.list()).length)
  }
  expect(leases[0]).toBe(5_001)
  expect(Math.max(...leases)).toBeLessThan(35_000)
  expect(await node.store.get('session')).toBeDefined()
})

test.each([
  ['all members', 'abc'],
  ['the one member that is asked', 'a'],
])('history that fills %s is cut, and no write is refused', async (_, limited) => {
  const cluster = await start(limited, 12 * mebibyte)
  await fillHistory(cluster)
  expect(cluster.peakShare()).toBeGreaterThan(0.75)
  expect(cluster.peakShare()).toBeLessThan(0.95)
  await expect(cluster.node.store.get('first', { revision: 1 })).rejects.toMatchObject({ code: 'Compacted' })
})

test('keys that fill the memory are refused by their name', async () => {
  const { pass, write } = await start('abc', 4 * mebibyte)
  const fill = async () => {
    for (let round = 0; round < 20; round++) await write(100, longKeys(round)).then(pass)
  }
  await expect(fill()).rejects.toThrow(/short of memory.*takes \d+ KiB for keys/)
})
