/** The recipe of the guide that computes a missing cache entry on one replica only. */
import { compileFunction } from 'node:vm'
import { createCache } from 'cache-manager'
import { Keyv } from 'keyv'
import { expect, test, vi } from 'vitest'
import { keyvStore } from '../../src/integrations/index.ts'
import { readSource } from '../sources.ts'
import { captureWarnings } from '../support/warnings.ts'
import { begin } from './world.ts'

const [, recipe] = /\/\/ compute-once\.mjs\nexport (.*?)```/s.exec(
  readSource('docs/coding/sessions-caches-limits.md').text,
)
const computeOnce = compileFunction(`return ${recipe}`)()

async function replicas() {
  const parts = await begin(3)
  const { world } = parts
  const calls = world.names.map((name) => {
    const node = world.node(name)
    const keyv = new Keyv(keyvStore(node.store, { maxBytes: 1_000_000 })).on('error', () => undefined)
    const cache = createCache({ stores: [keyv], ttl: 60_000 })
    return (compute) => computeOnce(node, cache, 'price', compute)
  })
  const second = () => new Promise((resolve) => world.time.plan({}, world.time.nowMs + 1_000, resolve))
  const slowly = (result) => vi.fn(() => second().then(result))
  return { ...parts, calls, slowly }
}

test('three replicas that miss the same entry compute it once', async () => {
  const { calls, slowly, answer } = await replicas()
  const compute = slowly(() => 5)
  expect(await answer(Promise.all([...calls, ...calls].map((call) => call(compute))))).toEqual([5, 5, 5, 5, 5, 5])
  expect(compute).toHaveBeenCalledOnce()
})

test('a computation that fails leaves the entry to the next replica', async () => {
  const { calls, slowly, answer } = await replicas()
  const compute = slowly(() => 5).mockRejectedValueOnce(new Error('no database'))
  const results = await answer(Promise.all(calls.map((call) => call(compute).catch(() => 'failed'))))
  expect(results.toSorted()).toEqual([5, 5, 'failed'])
  expect(compute).toHaveBeenCalledTimes(2)
})

test('a replica without a majority computes the entry itself', async () => {
  captureWarnings()
  const { world, calls, slowly, answer } = await replicas()
  for (const name of world.names.slice(1)) await answer(world.node(name).close({ transfer: false }))
  expect(await answer(calls[0](slowly(() => 5)))).toBe(5)
})
