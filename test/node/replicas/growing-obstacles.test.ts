/** What keeps workers from taking a single node over, and whether their advice works. */
import { describe, expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import { Bucket } from '../../sim/replicas/archive.ts'
import { Machine, afterSingle, alone, restored } from './growing.ts'

describe('workers found no cluster, and give advice that works, beside', () => {
  async function expectAdvice(world: Machine, reason: string, ...others: string[]) {
    expect(await world.refusal()).toMatch(new RegExp(`^InvalidArgument: .*${reason}`))
    await world.pass(10_000)
    expect(world.lines.join()).not.toContain('cluster formed {"members":["w')
    await world.followAdvice(...others)
    expect(await world.served()).toBe('old')
  }

  test('a trial restore', async () => {
    const world = await restored({ trial: true })
    await world.startWorkers()
    await expectAdvice(world, 'it is a trial restore')
  })

  test('a member of a larger cluster', async () => {
    const world = new Machine()
    const directories = ['data', 'second', 'third']
    const listens = world.ports.map((port) => `localhost:${port}`)
    await Promise.all(directories.map((dataDir, at) => world.process(dataDir, { dataDir, listen: listens[at] })))
    await world.served()
    await world.at('data').store.put('key', 'old')
    await world.kill(...directories)
    await world.startWorkers()
    await expectAdvice(world, 'it is one of 3 members', 'second', 'third')
  })

  test('a node on another file system than their folders', async () => {
    const world = await afterSingle()
    const rename = world.files.rename.bind(world.files)
    world.files.rename = (from, to) =>
      from === 'data/log' && world.nodes.size > 0
        ? Promise.reject(new NitroError('DiskFailed', 'EXDEV'))
        : rename(from, to)
    await world.startWorkers()
    await expectAdvice(world, 'its files cannot be moved')
  })
})

test('workers wait for as long as the node goes on running', async () => {
  const world = new Machine()
  await world.single()
  await world.startWorkers()
  await world.pass(60_000)
  await expect(world.at('w7411').ready({ timeoutMs: 1 })).rejects.toThrow('waiting for')
  await world.kill('single')
  expect(await world.served()).toBe('old')
})

test('a worker beside a node joins the cluster that has its addresses, and says how to get the node instead', async () => {
  const world = await afterSingle()
  await world.startWorkers({ dataDir: 'elsewhere' })
  await world.served()
  await world.kill('w7413')
  await world.process('w7413')
  expect(await world.served()).toBeUndefined()
  expect(world.warning).toContain('the replicas have a cluster already')
  await world.followAdvice()
  expect(await world.served()).toBe('old')
})

test('a single node that starts beside an unfinished move is told how to finish it', async () => {
  const world = await afterSingle()
  await world.files.makeDirectory('data/7412')
  await world.files.rename('data/log', 'data/7412/log')
  await expect(world.process('single', alone)).rejects.toThrow('data/7412 has not finished: start the replicas again')
  await world.startWorkers()
  expect(await world.served()).toBe('old')
})

describe('workers with automatic restore', () => {
  function shipping() {
    const world = new Machine()
    const bucket = new Bucket()
    const backup = bucket.optionsFor(world.files, world.time)
    world.shared = { backup }
    const shipped = async (name: string) => {
      const nowMs = world.clock.wallMs()
      await world.until(() => world.at(name).status().backup?.shipped?.timeMs > nowMs + backup.continuousMs)
    }
    return { world, bucket, shipped, onlyShipping: { backup: { ...backup, fetch: undefined } } }
  }

  test('take over a node that has more than its archive, and go on with that archive', async () => {
    const { world, shipped, onlyShipping } = shipping()
    const clusterId = await world.single('shipped', onlyShipping)
    await shipped('single')
    await world.kill('single')
    await world.single('not shipped', { backup: undefined })
    await world.kill('single')
    await world.startWorkers()
    expect(await world.served()).toBe('not shipped')
    expect(world.at('w7411').status().clusterId).toBe(clusterId)
    expect(world.lines.join()).not.toContain('restored the newest point')
    await shipped('w7411')
    await world.kill(...world.workers)
    await world.files.remove('data')
    await world.startWorkers()
    expect(await world.served()).toBe('not shipped')
  })

  test('keep the writes that a node has only in its log, as after a crash', async () => {
    const { world, shipped, onlyShipping } = shipping()
    await world.single('shipped', onlyShipping)
    await shipped('single')
    await world.kill('single')
    await world.single('only in the log', { backup: undefined })
    await world.kill('single')
    await world.files.remove('data/state')
    await world.startWorkers()
    expect(await world.served()).toBe('only in the log')
  })

  test('take over a node that has no archive yet', async () => {
    const { world } = shipping()
    await world.single('old', { backup: undefined })
    await world.kill('single')
    await world.startWorkers()
    expect(await world.served()).toBe('old')
    expect(world.lines.join()).not.toContain('begins without data')
  })

  test('restore an archive that is newer than the directory of the node', async () => {
    const { world, shipped, onlyShipping } = shipping()
    await world.single('old', onlyShipping)
    await world.kill('single')
    const oldLog = [...world.files.image()].filter(([path]) => path.startsWith('data/log/'))
    await world.single('new', onlyShipping)
    await shipped('single')
    await world.kill('single')
    await world.files.remove('data/log')
    await world.files.makeDirectory('data/log')
    for (const [path, bytes] of oldLog) await (await world.files.open(path, { create: true })).write(0, bytes)
    await world.startWorkers()
    expect(await world.served()).toBe('new')
    expect(world.warning).toContain('the archive has later writes')
  })

  test('restore the archive of another cluster, and say how to get the node instead', async () => {
    const { world, bucket, shipped, onlyShipping } = shipping()
    await world.single('archived', { ...onlyShipping, dataDir: 'production' })
    await shipped('single')
    await world.kill('single')
    await world.single('old', { backup: undefined })
    await world.kill('single')
    await world.startWorkers()
    expect(await world.served()).toBe('archived')
    expect(world.warning).toMatch(/the archive belongs to another cluster.*give them an empty archive/)
    bucket.stored.clear()
    await world.followAdvice()
    expect(await world.served()).toBe('old')
  })
})
