/** Signed batches and fuel in whole BFT clusters. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { signFuelOrder } from '../../execution/index.ts'
import { Billing } from '../../execution/machine/billing.ts'
import { restoreSnapshot } from '../../src/node/index.ts'
import { nodeCrypto, nodeKeys, saveSnapshotFile } from '../../src/disk/index.ts'
import { withoutClock } from '../support/restoring.ts'
import { counterModule } from '../support/wasm.ts'
import { key, operator } from './signed-members.ts'
import { World } from './world.ts'

const names = ['a', 'b', 'c', 'd']
const peersOf = (all) => Object.fromEntries(all.map((name) => [name, `${name}:1`]))
let world
let nodes

beforeEach(() => {
  world = new World()
  world.usual = { consensus: 'bft', operator }
})

afterEach(async () => {
  vi.restoreAllMocks()
  await Promise.all(nodes.map((node) => node.close()))
  world.stop()
})

async function order({ admin }, rate, by = key, more = {}) {
  const { clusterId } = await admin.card()
  return signFuelOrder({ clusterId, number: (await admin.fuel()).orders + 1, rate, ...more }, (text) => by.sign(text))
}

test('only the operator sets the rate, and each order counts once', async () => {
  nodes = await world.form(...names)
  const [a, b] = nodes
  const signed = await order(a, 5_000_000)
  expect(await a.admin.setFuel(signed)).toMatchObject({ rate: 5_000_000, limitsAll: true })
  await expect(b.admin.setFuel(signed)).rejects.toMatchObject({ code: 'Conflict' })
  for (const forged of [
    await order(a, 0, nodeKeys.pair(new Uint8Array(32))),
    await order(a, 0, key, { clusterId: new Uint8Array(32) }),
  ])
    await expect(a.admin.setFuel(forged)).rejects.toMatchObject({ code: 'PermissionDenied' })
})

test('the clients of a busy member are slowed, none is refused, and their leases stay', async () => {
  nodes = await world.form(...names)
  const [a, b] = nodes
  await a.admin.setFuel(await order(a, 1_000_000))
  await using session = await a.session({ ttlMs: 1_000 })
  const admit = vi.spyOn(Billing.prototype, 'admit')
  const startMs = world.time.monotonicMs()
  const puts = Array.from({ length: 900 }, (_, at) => a.store.put('k', `${at}`.padEnd(600), { timeoutMs: 30_000 }))
  await world.pass(1_000)
  await b.store.put('other', 'x', { timeoutMs: 500 })
  await Promise.all(puts)
  expect(world.time.monotonicMs() - startMs).toBeGreaterThan(4_000)
  expect(world.time.monotonicMs() - startMs).toBeLessThan(9_000)
  expect(admit.mock.results.filter(({ value }) => value !== undefined)).toHaveLength(0)
  expect((await b.store.get('k')).text().trim()).toBe('899')
  expect(session.signal.aborted).toBe(false)
})

test('commands that the machine refuses for lack of fuel are sent again, and each happens once', async () => {
  nodes = await world.form(...names)
  const [a] = nodes
  await a.admin.setFuel(await order(a, 1_000_000))
  const admit = vi.spyOn(Billing.prototype, 'admit')
  await Promise.all(Array.from({ length: 6 }, () => a.store.put('k', new Uint8Array(100_000))))
  expect(admit.mock.results.some(({ value }) => value !== undefined)).toBe(true)
  expect((await a.store.get('k')).version).toBe(6)
})

test('while a member pays off a debt, timeouts name the fuel, and a client with a full window keeps its lease', async () => {
  nodes = await world.form(...names)
  const [a] = nodes
  await a.admin.setFuel(await order(a, 1_000_000))
  await using client = await world.connect('a')
  await using session = await client.session({ ttlMs: 2_000 })
  await a.store.put('large', new Uint8Array(1_000_000))
  await expect(client.store.put('k', '', { timeoutMs: 500 })).rejects.toThrow('used up its fuel')
  await Promise.all(Array.from({ length: 1_100 }, () => client.store.put('k', '', { timeoutMs: 30_000 })))
  expect(session.signal.aborted).toBe(false)
})

test('a backup with a deployed program goes from BFT to Raft and back', async () => {
  nodes = await world.form(...names)
  await nodes[0].admin.deployProgram('counter', counterModule())
  for (const [usual, next, rate] of [
    [{ consensus: 'raft' }, ['r'], 0],
    [world.usual, ['e', 'f', 'g', 'h'], 250_000_000],
  ]) {
    const chunks = []
    for await (const chunk of nodes[0].admin.snapshot()) chunks.push(chunk.slice())
    await Promise.all(nodes.map((node) => node.close()))
    for (const name of next) {
      const files = world.disk(name)
      await files.makeDirectory('backups')
      await saveSnapshotFile(files, 'backups/one', chunks, nodeCrypto)
      await restoreSnapshot({
        ...withoutClock,
        file: 'backups/one',
        dataDir: 'data',
        name,
        listen: `${name}:1`,
        peers: peersOf(next),
        files,
      })
    }
    world.usual = usual
    nodes = await world.form(...next)
    expect(await nodes[0].programs.call('counter', 'step', null)).toBe(1)
    expect(await nodes[0].admin.fuel()).toMatchObject({ rate })
  }
})
