/** A node founds no cluster beside data that it was meant to have, and every other start goes on working. */
import { describe, expect, test } from 'vitest'
import { readIdentity, writeIdentity } from '../../../src/disk/index.ts'
import { Bucket } from '../../sim/replicas/archive.ts'
import { Machine, afterSingle, alone } from './growing.ts'

const otherPorts = { discover: ['localhost:7511', 'localhost:7512', 'localhost:7513'] }

async function withWorkers() {
  const world = new Machine()
  await world.startWorkers()
  await world.served()
  await world.at('w7411').store.put('key', 'old')
  return world
}

async function afterWorkers() {
  const world = await withWorkers()
  await world.kill(...world.workers)
  return world
}

/** Leaves what a crash leaves between the creation of a first log and the last write of the identity. */
async function interruptFirstStart(world: Machine, dataDir: string) {
  await world.single('never acknowledged', { dataDir })
  await world.kill('single')
  const identity = await readIdentity(world.files, dataDir)
  await writeIdentity(world.files, dataDir, { ...identity, stage: 'intent', clusterId: undefined, raftId: undefined })
}

describe('a founding is refused', () => {
  test('to workers with other ports, at every start, and the old ports still have the data', async () => {
    const world = await afterWorkers()
    for (let start = 0; start < 2; start++) {
      await world.startWorkers(otherPorts)
      const refusal = await world.refusal()
      expect(refusal).toMatch(/^InvalidArgument: .* but data\/7411 holds some/)
      expect(refusal).toContain('To use it, list the former ports in discover, or stop all replicas')
      await world.kill(...world.workers)
    }
    await world.startWorkers()
    expect(await world.served()).toBe('old')
  })

  test('and the workers that then wait for the refused one say why', async () => {
    const world = await afterWorkers()
    await world.startWorkers(otherPorts)
    await world.refusal()
    await world.pass(5_000)
    for (const node of world.nodes.values()) await expect(node.ready({ timeoutMs: 1 })).rejects.toThrow('holds some')
  })

  test('before workers fetch an archive, which may lack the last writes', async () => {
    const world = await afterWorkers()
    const bucket = new Bucket()
    await world.startWorkers({ ...otherPorts, backup: bucket.optionsFor(world.files, world.time) })
    expect(await world.refusal()).toContain('data/7411 holds some')
    expect(bucket.stored.size).toBe(0)
  })

  test('to a script without discover, which leaves no file behind', async () => {
    const world = await withWorkers()
    await expect(world.process('single', alone)).rejects.toThrow("connect({ dataDir: 'data' })")
    expect(await world.files.list('data')).toEqual(['7411', '7412', '7413'])
  })

  test('to a node and to workers below the directory of a node', async () => {
    const world = await afterSingle()
    const advice = 'data holds some. To use it, give that as the data directory'
    await expect(world.process('single', { ...alone, dataDir: 'data/node' })).rejects.toThrow(advice)
    await world.startWorkers({ dataDir: 'data/node' })
    expect(await world.refusal()).toContain(advice)
  })

  test('to a node above the directory of a node, also if its own first start was interrupted', async () => {
    const world = new Machine()
    await interruptFirstStart(world, 'data')
    await world.single('old', { dataDir: 'data/node' })
    await world.kill('single')
    await expect(world.process('single', alone)).rejects.toThrow('data/node holds some')
  })

  test('to a node without discover whose directory has the files that a replica has set aside', async () => {
    const world = await afterSingle(3, { dataDir: 'data/set-aside/1' })
    await expect(world.process('single', alone)).rejects.toThrow('data/set-aside/1 holds some')
  })
})

describe('a start is allowed', () => {
  test('in a sibling folder', async () => {
    const world = await afterSingle(3, { dataDir: 'data/hello' })
    await world.startWorkers({ dataDir: 'data/ticks' })
    expect(await world.served()).toBeUndefined()
    await world.single('new', { dataDir: 'data/solo' })
    expect(world.lines.join()).not.toContain('holds some')
  })

  test('to a member that has run before, whatever lies beside it', async () => {
    const world = await afterSingle()
    await world.single('other', { dataDir: 'other' })
    await world.kill('single')
    await world.files.rename('other', 'data/other')
    for (const [dataDir, value] of Object.entries({ data: 'old', 'data/other': 'other' })) {
      const { store } = await world.process('single', { ...alone, dataDir })
      expect((await store.get('key'))?.text()).toBe(value)
      await world.kill('single')
    }
  })

  test('to a worker that joins, as when a rolling deploy changes a port', async () => {
    const world = await withWorkers()
    await world.kill('w7413')
    await world.process('w7513', { discover: ['localhost:7411', 'localhost:7412', 'localhost:7513'] })
    expect(await world.served()).toBe('old')
  })

  test.each(['data', 'data/7500'])('beside a first start that was interrupted in %s', async (dataDir) => {
    const world = new Machine()
    await interruptFirstStart(world, dataDir)
    await world.startWorkers()
    expect(await world.served()).toBeUndefined()
  })

  test("beside the application's own folders", async () => {
    const world = new Machine()
    for (const folder of ['data/lost+found', 'data/app/log', 'data/app/state']) await world.files.makeDirectory(folder)
    await expect(world.single()).resolves.toBeDefined()
  })

  test('to workers that may start over by themselves', async () => {
    const world = await afterWorkers()
    await world.startWorkers({ ...otherPorts, onQuorumLoss: 'reset' })
    expect(await world.served()).toBeUndefined()
  })
})

test('a process that finds all addresses taken says how a script reaches the replicas', async () => {
  const world = await withWorkers()
  const opening = world.process('script')
  await world.pass(1_000)
  expect(world.lines.join('\n')).toMatch(/^script waiting for a free port.*connect\(\{ dataDir: 'data' \}\)/m)
  await world.kill('w7413')
  await opening
})
