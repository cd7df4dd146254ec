import { expect, test } from 'vitest'
import { openNode } from '../../src/node/index.ts'
import { captureWarnings } from '../support/warnings.ts'
import { Replicas } from './replicas/world.ts'

const list = { discover: 'a:1,b:1,c:1', logger: undefined }
const dns = { logger: undefined }

async function stop(world: Replicas, ...hosts: string[]): Promise<void> {
  await Promise.all(hosts.map((host) => world.at(host).close()))
  for (const host of hosts) world.nodes.delete(host)
}

test('a node without a logger writes its warnings to standard error, as text', async () => {
  const warnings = captureWarnings()
  await using node = await openNode()
  await node.channels.subscribe('rooms/\u001b[2J\nadmin', () => {
    throw new Error('no\u009b')
  })
  await node.channels.publish('rooms/\u001b[2J\nadmin', 'hello')
  await expect
    .poll(warnings)
    .toEqual([
      expect.stringContaining(
        'nitrostate: a handler of the channel rooms/\\u001b[2J\n    admin has failed: Error: no\\u009b\n',
      ),
    ])
})

test('a replica without a logger tells that a peer has the wrong secret', async () => {
  const warnings = captureWarnings()
  const world = new Replicas(list)
  await world.run('a', 'b', 'c')
  await world.wipe('c')
  await world.start('c', { joinSecret: 'another secret of more than thirty-two characters' })
  await world
    .at('c')
    .ready({ timeoutMs: 5_000 })
    .catch(() => undefined)
  expect(warnings().join('')).toContain('nitrostate: refused a replica')
})

test('a single node starts and stops in silence', async () => {
  const warnings = captureWarnings()
  const node = await openNode()
  await node.store.put('a', 'b')
  await node.close()
  expect(warnings()).toEqual([])
})

test.each([
  ['a list', list, ['a', 'b', 'c']],
  ['DNS', dns, ['a', 'b', 'c']],
  ['DNS and learners', dns, ['a', 'b', 'c', 'd', 'e']],
])('replicas with %s start, restart one by one, and stop in silence', async (_, options, hosts) => {
  const warnings = captureWarnings()
  const world = new Replicas(options)
  await world.run(...hosts)
  for (const host of hosts) {
    await stop(world, host)
    await world.run(host)
    await world.at(host).store.put(host, 'back')
  }
  await stop(world, ...hosts)
  await world.run(...hosts)
  for (const host of hosts) await stop(world, host)
  expect(warnings()).toEqual([])
})

test('replicas are replaced by new ones with empty disks in silence', async () => {
  const warnings = captureWarnings()
  const world = new Replicas(dns)
  await world.run('a', 'b', 'c')
  for (const [old, next] of ['ad', 'be', 'cf']) {
    await world.run(next)
    await stop(world, old)
  }
  await stop(world, 'd', 'e', 'f')
  expect(warnings()).toEqual([])
})
