/** One process grows into three, with its data. */
import { describe, expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { Machine, afterSingle, alone, restored } from './growing.ts'
import { Replicas } from './world.ts'

const complaints = (world: Replicas) => world.lines.filter((line) => /refused|does not use|another cluster/.test(line))

describe('workers beside a single node', () => {
  test('become its cluster, which survives the loss of that first member', async () => {
    const world = new Machine()
    const clusterId = await world.single()
    await world.kill('single')
    await world.startWorkers()
    expect(await world.served()).toBe('old')
    expect(world.workers.map((name) => world.at(name).status().clusterId)).toEqual([clusterId, clusterId, clusterId])
    expect(await world.files.list('data')).toEqual(['7411', '7412', '7413', 'lock'])
    expect(complaints(world).join('\n')).toBe('')
    const heir = world.workers.find((name) => world.at(name).status().name === 'single')
    await world.kill(heir)
    // Only a member that holds the cluster secret, which the single node never had, can make an invite.
    await world.at(world.workers[0]).trust.invite({ user: 'root' })
    await world.at(world.workers[0]).store.put('key', 'new')
    await world.process(heir)
    expect(await world.served()).toBe('new')
  })

  test('leave its new flags off after an update, so that the update can still be rolled back', async () => {
    const world = await afterSingle(3, { flagsUpTo: 26 })
    await world.startWorkers()
    await world.served()
    await world.pass(5_000)
    await world.kill(...world.workers)
    await world.startWorkers({ flagsUpTo: 26 })
    expect(await world.served()).toBe('old')
  })

  test('touch nothing while a listed replica is silent', async () => {
    const world = await afterSingle()
    for (const name of ['x', 'y']) await world.process(name)
    await world.pass(30_000)
    await world.kill('x', 'y')
    const node = await world.process('single', alone)
    expect((await node.store.get('key'))?.text()).toBe('old')
  })

  test('wait for it to stop, and have its last write', async () => {
    const world = new Machine()
    await world.single()
    await world.startWorkers()
    await world.pass(15_000)
    expect(world.lines.join()).toContain('waiting for the node in data to stop')
    await world.at('single').store.put('key', 'last')
    await world.kill('single')
    expect(await world.served()).toBe('last')
    expect(complaints(world)).toEqual([])
  })

  test('take over only one of two nodes, if their directories differ', async () => {
    const world = new Machine()
    for (const dataDir of ['second', 'third']) {
      await world.single(dataDir, { dataDir })
      await world.kill('single')
    }
    await Promise.all(['first', 'second', 'third'].map((dataDir) => world.process(dataDir, { dataDir })))
    const left = (await world.served()) === 'second' ? 'third' : 'second'
    expect(world.warning).toContain(`the node in ${left}, because the replicas have a cluster already`)
  })

  test('take over a node that was restored for good', async () => {
    const world = await restored({})
    await world.startWorkers()
    expect(await world.served()).toBe('old')
  })
})

/** The disk as a process sees it that dies before its `fatal`-th change, counted from the beginning of a takeover. */
function dying(files, fatal: number) {
  const seen = { changes: 0, isDead: false }
  const view = new Proxy(files, {
    get(_, method: string) {
      if (typeof files[method] !== 'function') return files[method]
      return (...args) => {
        const isChange = ['open', 'rename', 'remove', 'syncDirectory'].includes(method)
        const hasBegun = seen.changes > 0 || (method === 'remove' && args[0].endsWith('/identity'))
        const hasEnded = method === 'open' && args[0].includes('/log/')
        if (hasEnded && !seen.isDead) fatal = Infinity
        if (isChange && hasBegun && ++seen.changes >= fatal) seen.isDead = true
        return seen.isDead ? Promise.reject(new NitroError('DiskFailed', 'killed')) : files[method](...args)
      }
    },
  })
  return { view, seen }
}

/** Returns undefined if the takeover has fewer steps. */
async function crashedAt(step: number, loss: string) {
  const world = await afterSingle(1)
  const { view, seen } = dying(world.files, step)
  const worker = await world.process('w', { ports: { files: view } })
  await worker.ready().catch(() => undefined)
  await world.kill('w')
  if (loss === 'power') world.files.crash(new SeededRandom(step))
  return seen.isDead ? world : undefined
}

describe('a takeover that is interrupted', () => {
  test.each(['process', 'power'])('loses nothing at any step: %s', async (loss) => {
    let step = 1
    for (let world = await crashedAt(step, loss); world; world = await crashedAt(++step, loss)) {
      // The old program may be started again meanwhile. It must have all data, or refuse to start.
      const isUnmoved = (await world.files.list('data')).includes('log')
      if ((await world.files.list('data')).includes('identity')) {
        const read = world.process('single', alone).then(async ({ store }) => (await store.get('key'))?.text())
        expect(await read.catch(() => 'refused'), `step ${step}`).toBe(isUnmoved ? 'old' : 'refused')
        await world.kill(...world.nodes.keys())
      }
      await world.startWorkers()
      expect(await world.served(), `step ${step}`).toBe('old')
      expect(await world.files.list('data')).not.toContain('identity')
      await world.kill(...world.workers)
      world.stop()
    }
    expect(step).toBeGreaterThan(20)
  })

  test('stops workers with other ports, until its folder is renamed', async () => {
    const world = await crashedAt(5, 'process')
    const moved = { discover: 'localhost:7500' }
    await expect(world.process('w', moved)).rejects.toThrow('rename that folder to data/7500')
    await world.files.rename('data/7411', 'data/7500')
    await world.process('w', moved)
    expect(await world.served()).toBe('old')
  })
})

test.each([
  ['a list', { discover: ['a:1', 'b:1', 'c:1'] }],
  ['DNS', { foundUntil: undefined }],
  ['DNS and foundUntil', {}],
])(
  'replicas on other machines join a single node through %s, and nobody is taken for an impostor',
  async (_, options) => {
    const world = new Replicas(options)
    await (await world.start('a', { ...alone, bootstrapExpect: undefined })).store.put('key', 'old')
    await world.kill('a')
    await world.run('b', 'c', 'a')
    await world.kill('a')
    expect((await world.at('c').store.get('key', { timeoutMs: 20_000 }))?.text()).toBe('old')
    expect(complaints(world)).toEqual([])
  },
)
