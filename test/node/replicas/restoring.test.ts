import { describe, expect, it } from 'vitest'
import { restoreSnapshot } from '../../../src/node/index.ts'
import { nodeCrypto, saveSnapshotFile } from '../../../src/disk/index.ts'
import { Replicas } from './world.ts'

const alone = { discover: undefined, joinSecret: undefined, bootstrapExpect: undefined, voters: undefined }
const workers = { discover: 'localhost:7411,localhost:7412', voters: 1, listen: undefined }

const worker = (world: Replicas, name: string) =>
  world.start(name, { ports: { transport: world.network.transport('localhost') } }, 'a')

/** Leaves the directory of a single node on the disk `a`, and its backup. */
async function useOnce(world: Replicas, dataDir: string) {
  const node = await world.start('a', { ...alone, dataDir })
  await node.store.put('key', 'value')
  await world.disk('a').makeDirectory('backups')
  await saveSnapshotFile(world.disk('a'), 'backups/one', node.admin.snapshot(), nodeCrypto)
  await world.kill('a')
}

async function restored(options: object, dataDir = 'data') {
  const world = new Replicas(options)
  await useOnce(world, 'old')
  await restoreSnapshot({ file: 'backups/one', dataDir, files: world.disk('a'), minRevision: 5e15 })
  return world
}

async function expectData(world: Replicas) {
  await world.ready(...world.nodes.keys())
  for (const node of world.nodes.values()) {
    expect((await node.store.get('key'))?.text()).toBe('value')
    expect(node.status().revision).toBeGreaterThanOrEqual(5e15)
  }
}

describe('a restored backup', () => {
  it('is taken by one of the workers that start together', async () => {
    const world = await restored(workers)
    await Promise.all([worker(world, 'x'), worker(world, 'y')])
    await expectData(world)
    expect(await world.disk('a').list('data')).toEqual(['7411', '7412'])
  })

  it('is taken whole by a worker that crashed while it moved the files', async () => {
    const world = await restored(workers)
    await world.disk('a').makeDirectory('data/7412')
    await world.disk('a').rename('data/seed', 'data/7412/seed')
    for (const name of ['x', 'y']) await worker(world, name)
    await expectData(world)
  })

  it('never replaces the data that workers have', async () => {
    const world = await restored(workers)
    await world.disk('a').rename('old', 'data/7412')
    await worker(world, 'x')
    expect(world.lines.join()).toContain('the backup that was restored into data is not used')
    expect(await world.disk('a').list('data')).toContain('seed')
  })

  it('founds a cluster through DNS without bootstrapExpect or foundUntil, once there are enough replicas to vote', async () => {
    const world = await restored({ bootstrapExpect: undefined, foundUntil: undefined })
    await expect((await world.start('a')).ready({ timeoutMs: 8_000 })).rejects.toThrow(
      '3 replicas behind peers (voters)',
    )
    await world.run('b', 'c')
    await expectData(world)
  })
})

describe('a node that would start empty', () => {
  const refusal = async (world: Replicas) =>
    (await Promise.race([...world.nodes.values()].map((node) => node.stopped)))?.message

  it('refuses beside a backup in a folder that it does not use', async () => {
    const world = await restored(workers, 'data/n1')
    await expect(world.start('a', alone)).rejects.toThrow('data/n1 holds some')
    for (const name of ['x', 'y']) await worker(world, name)
    expect(await refusal(world)).toContain('data/n1 holds some')
    expect(await world.disk('a').list('data/n1')).toContain('seed')
  })

  it('refuses as a replica with listen below the directory of a single node', async () => {
    const world = new Replicas({ discover: ['a:1', 'b:1', 'c:1'] })
    await useOnce(world, 'data')
    for (const name of ['a', 'b', 'c']) await world.start(name, { dataDir: 'data/a' })
    expect(await refusal(world)).toContain('data holds some. To use it, stop all replicas, give that')
  })

  it('refuses as a worker beside an unfinished recovery, and frees its port', async () => {
    const world = new Replicas(workers)
    await world.disk('a').makeDirectory('data/recovery.tmp')
    for (const name of ['x', 'y', 'z']) await expect(worker(world, name)).rejects.toThrow('has not finished')
  })
})
