/** The usual life of discovered replicas: they are added, stopped, killed, and all lost. */
import { expect, test } from 'vitest'
import { Bucket, continuousMs } from '../../sim/replicas/archive.ts'
import { Replicas } from './world.ts'

async function hostsWith(world: Replicas, role: string): Promise<string[]> {
  const members = await world.at('c').admin.members()
  return members.flatMap((member) => (member.role === role ? [member.name.split('-')[0]] : [])).toSorted()
}

test('a learner takes the vote of a replica that stops, and a newcomer that of one that is killed', async () => {
  const world = new Replicas({ removeAfterMs: 3_000 })
  await world.run('a', 'b', 'c')
  await world.at('a').store.put('key', 'value')
  await world.run('d')
  expect([await hostsWith(world, 'voter'), await hostsWith(world, 'learner')]).toEqual([['a', 'b', 'c'], ['d']])

  await world.at('a').close()
  world.nodes.delete('a')
  expect(await hostsWith(world, 'voter')).toEqual(['b', 'c', 'd'])

  await world.kill('b')
  await world.run('e')
  await world.pass(5_000)
  expect([await hostsWith(world, 'voter'), await hostsWith(world, 'learner')]).toEqual([['c', 'd', 'e'], []])
  expect((await world.at('e').store.get('key'))?.text()).toBe('value')
})

test('a replica that has lost its disk restores the newest values from the archive, and its revisions grow', async () => {
  const world = new Replicas({ discover: ['a:1'], voters: 1 })
  const bucket = new Bucket()
  const start = async () => {
    const node = await world.start('a', { backup: bucket.optionsFor(world.disk('a'), world.time) })
    await world.ready('a')
    return node
  }
  const { store } = await start()
  await store.put('deleted', 'value')
  let revision
  for (const value of ['older', 'newer']) {
    await world.pass(2 * continuousMs)
    revision = (await store.put('key', value)).revision
  }
  await store.delete('deleted')
  await world.pass(2 * continuousMs)
  await world.wipe('a')

  const restored = (await start()).store
  expect([(await restored.get('key'))?.text(), await restored.get('deleted')]).toEqual(['newer', undefined])
  expect((await restored.put('key', 'newest')).revision).toBeGreaterThan(revision + 1)
})
