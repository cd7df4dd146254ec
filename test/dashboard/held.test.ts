import { expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import { holderText, readLeases, readLocks, resourceName } from '../../src/platform/dashboard/data/held.ts'
import { isInternalWatch } from '../../src/platform/dashboard/data/internal.ts'
import { plannerElection } from '../../src/platform/runner/state/keys.ts'
import { openShop } from './fixture.ts'

const hiding = { rowsMax: 2, showsInternal: false }
const showing = { rowsMax: 50, showsInternal: true }

test("a user's lock is found behind pages of internal ones", async () => {
  const { node, app } = await openShop()
  await app.stream('orders').append(1)
  await new Promise((resolve) => void app.stream('orders').consume('billing', resolve, { from: 'earliest' }))
  await node.sync.leader(plannerElection)
  await node.sync.lock('streams/zebra', { namespace: 'shop' })
  expect((await readLocks(node.engine, [''], hiding)).map(resourceName)).toEqual(['shop/streams/zebra'])
  expect((await readLocks(node.engine, [''], showing)).length).toBeGreaterThan(3)
})

test('an election shows its value, and a lease only if it has no other name', async () => {
  const { node } = await openShop()
  await node.sync.leader('a', { value: '10.0.0.7', label: '' })
  await node.sync.leader('b', { value: Uint8Array.of(255), label: 'worker' })
  await node.sync.leader('c', { label: '' })
  const holders = (await readLocks(node.engine, [''], showing)).map(({ kind, holder }) => holderText(kind, holder!))
  expect(holders).toEqual(['10.0.0.7', String.raw`worker: \xff`, expect.stringMatching(/^lease \d+$/)])
})

test('a lease is hidden only if all that it holds is internal', async () => {
  const { leases, store, sync } = (await openShop()).node
  const own = (count: number) => Array.from({ length: count }, (_, at) => `\0nshop/once/${count}/${at}`)
  for (const [at, keys] of [own(1), own(2), own(30), [...own(31), 'seen'], []].entries()) {
    const { id } = await leases.grant({ id: at + 1, ttlMs: 600_000 })
    await Promise.all(keys.map((key) => store.put(key, '', { lease: id })))
  }
  await sync.lock('nightly')
  const first = await readLeases(leases, '', hiding)
  expect(first.rows.map(({ holds }) => holds.map(({ name }) => name))).toEqual([['seen'], [], ['nightly']])
  expect((await readLeases(leases, '', showing)).rows).toHaveLength(6)
  await store.put('late', '', { lease: 3 })
  expect((await readLeases(leases, '', hiding, first)).rows[0]).toMatchObject({ id: 3, hasInternalKeys: true })
})

test.each([
  ['runner', '\0nshop/', '\0nshop0', true],
  ['dashboard', 'shop/', 'shop0', true],
  ['cache', 'shop/', 'shop0', false],
  ['cache', '\0', '', false],
])('the watch of %s from %j to %j is internal: %s', (client, start, end, expected) => {
  expect(isInternalWatch({ client, start: utf8(start), end: utf8(end) })).toBe(expected)
})
