/** Replicas that are closed, lose power or run out of space on their way into a cluster. */
import { expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import { MemoryFiles } from '../../../src/disk/index.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { Replicas } from './world.ts'

test.each([
  ['a look-up', () => new Promise<string[]>(() => undefined)],
  ['a connection', async () => ['silent']],
])('a replica that is closed while it waits for %s leaves no timer or attempt behind', async (_what, resolve) => {
  const world = new Replicas()
  world.network.partition('a', 'silent', 'blackhole')
  const timers = world.time.pending
  const node = await world.start('a', { ports: { resolve } })
  await world.pass(7_000)
  await node.close()
  await world.pass(100)
  expect(world.time.pending).toBe(timers)
})

test('a replica that is closed at any step of joining leaves its disk alone afterwards, and joins later', async () => {
  const world = new Replicas({ voters: 1, bootstrapExpect: 1, removeAfterMs: 2_000 })
  await world.run('a')
  let operations = 0
  const delay = () => world.pass(2).then(() => void operations++)
  for (let afterMs = 0, wasReady = false; !wasReady; afterMs += 7 + afterMs / 8) {
    world.disks.set('b', new MemoryFiles({ delay }))
    const node = await world.start('b')
    await world.pass(afterMs)
    wasReady = node.status().ready
    await node.close()
    operations = 0
    await world.pass(100)
    expect([await node.stopped, operations], `after ${afterMs} ms`).toEqual([undefined, 0])
    await world.run('b')
    await world.kill('b')
  }
})

test.each(['DiskFailed', 'DiskFull'] as const)('healing goes on after %s at each of its steps', async (code) => {
  const world = new Replicas({ voters: 1, bootstrapExpect: 1, removeAfterMs: 2_000 })
  await world.run('a')
  await world.at('a').store.put('key', 'value')
  let stepsLeft = Infinity
  const disk = new MemoryFiles({
    async delay(operation) {
      if (/sync|rename|remove|make/.test(operation) && --stepsLeft < 0) throw new NitroError(code, operation)
    },
  })
  world.disks.set('b', disk)
  await world.run('b')
  for (let steps = 0, hasFailed = true; hasFailed; steps++) {
    await world.kill('b')
    await disk.remove('data/log')
    const identity = await disk.readFile('data/identity')
    stepsLeft = steps
    const node = await world.start('b').catch(() => undefined)
    await world.until(() => stepsLeft < 0 || !disk.paths().some((path) => path.includes('set-aside')))
    hasFailed = stepsLeft < 0
    const hasState = (node?.status().appliedIndex ?? 0) > 0
    await node?.close({ transfer: false }).catch(() => undefined)
    if (code === 'DiskFailed') disk.crash(new SeededRandom(steps))
    stepsLeft = Infinity
    const identities = disk.paths().filter((path) => path.endsWith('/identity'))
    const kept = await Promise.all(identities.map((path) => disk.readFile(path)))
    if (!hasState) expect(kept, `after ${steps} steps`).toContainEqual(identity)
    await world.run('b')
    expect((await world.at('b').store.get('key'))?.text(), `after ${steps} steps`).toBe('value')
    await world.pass(2_100)
    expect(await disk.list('data/set-aside'), `after ${steps} steps`).toEqual([])
  }
})
