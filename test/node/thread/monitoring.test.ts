import { BroadcastChannel } from 'node:worker_threads'
import Fastify from 'fastify'
import { expect, onTestFinished, test } from 'vitest'
import { monitoringHandler, prometheusMetrics } from '../../../src/monitoring/index.ts'
import { openNode } from '../../../src/node/index.ts'

test('the handler reports a node in a worker thread, and the death of that thread', { timeout: 120_000 }, async () => {
  const programs = new URL('./programs.ts', import.meta.url)
  await using node = await openNode({ thread: true, programs, metrics: prometheusMetrics() })
  await using app = Fastify().addHook('onRequest', monitoringHandler(node))
  const ask = async (path: string) => (await app.inject(path)).body
  await node.ready()
  await node.programs.sample.double(1)
  await expect.poll(() => ask('/metrics'), { timeout: 60_000 }).toMatch(/method_calls_total\{.*"double".*\} 1$/m)
  expect(await ask('/metrics')).toMatch(/^nitrostate_server_has_leader 1$/m)
  expect(await ask('/readyz')).toBe('ok\n')

  const faults = new BroadcastChannel('faults')
  onTestFinished(() => faults.close())
  faults.postMessage('exit')
  await node.stopped
  expect(await ask('/livez')).toBe('stopped\n')
  expect(await ask('/metrics')).toMatch(/^nitrostate_server_has_leader 0$/m)
})

test('a node in a worker thread reads under a lease, and reports it', { timeout: 120_000 }, async () => {
  await using node = await openNode({ thread: true, name: 'one' })
  await node.store.put('k', 'v')
  const read = async () => [(await node.store.get('k', { consistency: 'leased' }))?.text(), node.status().readLeases]
  await expect.poll(read, { timeout: 60_000, interval: 20 }).toMatchObject(['v', { holders: ['one'] }])
})
