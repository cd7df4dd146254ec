import { describe, expect, it } from 'vitest'
import { replaceFile, utf8 } from '../../../base/index.ts'
import { Replicas } from './world.ts'

const list = { discover: ['a:1', 'b:1', 'c:1'] }

/** Gives each host the directory of a cluster of its own, with its name in the key `from`. */
async function runAlone(world: Replicas, ...hosts: string[]) {
  for (const host of hosts) {
    const node = await world.start(host, { discover: undefined, joinSecret: undefined, listen: undefined })
    await node.store.put('from', host)
    await world.kill(host)
  }
}

async function serving(world: Replicas) {
  const writes = [...world.nodes].map(([host, { store }]) =>
    store.put('probe', '', { timeoutMs: 4_000 }).then(
      () => host,
      () => '',
    ),
  )
  return (await Promise.all(writes)).toSorted().join('')
}

describe('clusters behind one list', () => {
  it('serve nothing from their start, and the chosen one resumes with its data', async () => {
    const world = new Replicas(list)
    await runAlone(world, 'a', 'b', 'c')
    await Promise.all(['a', 'b', 'c'].map((host) => world.start(host)))
    expect(await serving(world)).toBe('')
    await expect(world.at('a').ready({ timeoutMs: 3_000 })).rejects.toThrow(/only 1 of the 3 .* Choose the cluster/)
    await world.wipe('b', 'c')
    await world.run('b', 'c')
    expect(await serving(world)).toBe('abc')
    expect((await world.at('c').store.get('from'))?.text()).toBe('a')
  })

  it('lose their locks when they meet, and do not resume when the network parts them again', async () => {
    const world = new Replicas(list)
    await runAlone(world, 'a', 'b')
    const { sync, store } = await world.start('a')
    const lock = await sync.lock('invoices')
    await world.start('b')
    await world.pass(500)
    expect(lock.signal.aborted).toBe(true)
    await expect(store.get('from', { consistency: 'committed', timeoutMs: 500 })).rejects.toThrow('Choose the cluster')
    world.network.partition('a', 'b')
    await world.pass(80_000)
    expect(await serving(world)).toBe('')
  })

  it.each([
    ['the other starts empty', {}, (world: Replicas) => world.wipe('b').then(() => world.run('b'))],
    ['the list changes', { discover: ['a:1', 'c:1'] }, () => {}],
    [
      'the record is damaged',
      {},
      (world: Replicas) => replaceFile(world.disk('a'), 'data', 'conflict', utf8('damaged')),
    ],
  ])('do not resume by a restart, but when %s', async (_, options, change) => {
    const world = new Replicas(list)
    await runAlone(world, 'a', 'b')
    world.usual = { ...world.usual, voters: 1 }
    await Promise.all(['a', 'b'].map((host) => world.start(host)))
    await world.pass(3_000)
    await world.kill('a', 'b')
    await world.start('a')
    await world.pass(5_000)
    expect(await serving(world)).toBe('')
    await world.start('b')
    await world.pass(3_000)
    await change(world)
    await world.kill('b', 'a')
    await world.start('a', options)
    expect(await serving(world)).toBe('a')
  })

  it('go on if they have most addresses, even while a member is away and another restarts', async () => {
    const world = new Replicas({ ...list, voters: 1 })
    await world.run('a', 'b', 'c')
    await world.pass(15_000)
    const voter = ['a', 'b', 'c'].find((host) => world.at(host).status().role === 'leader')!
    const [learner, other] = ['a', 'b', 'c'].filter((host) => host !== voter)
    await world.wipe(other)
    await (await world.start(other, { discover: `${other}:1`, joinSecret: 'x'.repeat(32) })).ready()
    await world.kill(other)
    await world.start(other)
    expect(await serving(world)).toBe([voter, learner].toSorted().join(''))
    await world.kill(learner)
    await world.pass(10_000)
    expect(await serving(world)).toBe(voter)
    await world.kill(voter)
    await world.start(voter)
    await world.pass(10_000)
    expect(await serving(world)).toBe(voter)
  })

  it('are stopped neither by strangers without the secret nor by an unlisted cluster', async () => {
    const world = new Replicas(list)
    await runAlone(world, 'a', 'b', 'd')
    await world.start('a')
    await world.start('b', { joinSecret: 'x'.repeat(32) })
    await world.start('d')
    await world.pass(5_000)
    expect(await serving(world)).toBe('ab')
  })
})
