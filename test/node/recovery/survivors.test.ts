/** Reads the disks of members that lost power under load, and looks for the acknowledged writes. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { silentLogger, silentMetrics } from '../../../base/index.ts'
import { put, restoreSnapshot } from '../../../src/index.ts'
import { defaultSizes, isAhead, openSurvivor } from '../../../src/replica/index.ts'
import { MemoryKvFactory, nodeCrypto, saveSnapshotFile } from '../../../src/disk/index.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { counterModule } from '../../support/wasm.ts'
import { World } from '../world.ts'

let world
let nodes

beforeEach(() => {
  world = new World()
  nodes = []
})

afterEach(async () => {
  await Promise.all(nodes.map((node) => node.close({ transfer: false })))
  world.stop()
})

const till = (step) => ({
  name: 'till',
  version: 1,
  methods: {
    add(tx) {
      const total = Number(new TextDecoder().decode(tx.get('total'))) + step
      tx.put('total', String(total))
      return total
    },
  },
})

async function form(names, options = {}) {
  world.usual = { consensus: 'raft', ...options }
  nodes.push(...(await world.form(...names)))
  // The flags come on, and the state is written.
  await world.pass(3_000)
  return nodes
}

async function cutPower(seed = 1) {
  const random = seededRandom(seed)
  for (const disk of world.disks.values()) disk.crash(random)
  await Promise.all(nodes.splice(0).map((node) => node.close({ transfer: false }).catch(() => undefined)))
}

function read(name, options = {}) {
  const files = world.disk(name)
  const { time } = world
  const usual = { programs: [], limits: {}, checkPrograms: false, callTimeoutMs: 0, acceptChangedResults: false }
  return openSurvivor(
    'data',
    { ...usual, upTo: Infinity, sizes: defaultSizes, ...options },
    {
      ...world.code,
      files,
      kv: new MemoryKvFactory(files),
      clock: time,
      scheduler: time,
      crypto: nodeCrypto,
      logger: silentLogger,
      metrics: silentMetrics,
      wasm: world.wasm(name),
    },
  )
}

async function restored(survivor) {
  const files = world.disk('new')
  await files.makeDirectory('backups')
  await saveSnapshotFile(files, 'backups/file', survivor.chunks())
  await survivor.close()
  await restoreSnapshot({ file: 'backups/file', files, dataDir: 'data', name: 'new', listen: 'new:1' })
  const [node] = await world.form('new')
  nodes.push(node)
  return node
}

const clusters = [
  ['raft', ['a', 'b', 'c']],
  ['bft', ['a', 'b', 'c', 'd']],
]

// A quorum has each acknowledged write, and any two members include one of that quorum.
test.each(clusters.flatMap((cluster) => [1, 2, 3].map((seed) => [...cluster, seed])))(
  'on %s the better of any two of %j has every acknowledged write (seed %i)',
  async (consensus, names, seed) => {
    await form(names, { consensus })
    const acknowledged = []
    let isOver = false
    await new Promise((resolve) => {
      const write = async (node, writer) => {
        for (let at = 0; ; at++) {
          const { revision } = await node.store.put(`k/${writer}/${at}`, 'v')
          if (isOver) return
          acknowledged.push({ key: `k/${writer}/${at}`, revision })
          isOver = acknowledged.length === 40 + 7 * seed
          if (isOver) return resolve(cutPower(seed))
        }
      }
      for (const [writer, node] of nodes.entries()) write(node, writer).catch(() => undefined)
    })
    const survivors = []
    for (const name of names) survivors.push(await read(name))
    const newest = Math.max(...acknowledged.map(({ revision }) => revision))
    const better = survivors.flatMap((one, at) =>
      survivors.slice(at + 1).map((other) => (isAhead(one.data, other.data) ? one : other)),
    )
    for (const { data } of better) expect(data.revision, data.member).toBeGreaterThanOrEqual(newest)
    // Without the entries beyond the commit index, some survivor would lack the newest write.
    expect(better.some(({ data }) => data.index > data.commit)).toBe(true)

    const { store } = await restored(better.at(-1))
    for (const { key, revision } of acknowledged) expect((await store.get(key))?.modRevision, key).toBe(revision)
    expect((await store.put('next', 'v')).revision).toBeGreaterThan(newest + 1e9)
  },
)

test('calls of programs and of modules that only the log has take effect', async () => {
  const programs = [till(5)]
  const [node] = await form(['a'], { programs })
  await node.admin.deployProgram('counter', counterModule())
  for (let at = 0; at < 3; at++) {
    await node.programs.call('till', 'add', null)
    await node.programs.call('counter', 'add', { key: 'k', by: 1 })
  }
  await cutPower()
  const recovered = await restored(await read('a', { programs }))
  expect(await recovered.programs.call('till', 'add', null)).toBe(20)
  expect(await recovered.programs.call('counter', 'count', { key: 'k' })).toBe(3)
})

test('missing or changed programs are refused, unless changed results are accepted', async () => {
  const [node] = await form(['a'], { programs: [till(5)] })
  await node.programs.call('till', 'add', null)
  await cutPower()
  await expect(read('a')).rejects.toMatchObject({ code: 'UnsupportedVersion' })
  const programs = [{ name: 'till', version: 1, methods: { add: () => 0 } }]
  await expect(read('a', { programs })).rejects.toMatchObject({ code: 'ReplayRefused' })
  const { data } = await read('a', { programs, acceptChangedResults: true })
  expect(data.warnings).toEqual(['1 calls may have had another outcome in the old cluster'])
})

test("a write that only the members' own limits allow is kept with those limits, and reported without them", async () => {
  const limits = { transactionOps: 200 }
  await form(['a', 'b'], { limits })
  await nodes[0].store
    .txn()
    .then(...Array.from({ length: 200 }, (_, at) => put(`k${at}`, 'v')))
    .commit()
  await cutPower()
  expect((await read('a', { limits })).data).toMatchObject({ keys: 200, warnings: [] })
  expect((await read('b')).data).toMatchObject({ keys: 0, warnings: [expect.stringContaining('exceed a limit')] })
})

test('the entries after a given index can be left out', async () => {
  const [node] = await form(['a'])
  await node.store.put('kept', 'v')
  const upTo = node.status().appliedIndex
  await node.store.put('left out', 'v')
  await cutPower()
  const { data } = await read('a', { upTo })
  expect(data).toMatchObject({ index: upTo, keys: 1, warnings: [expect.stringContaining('1 entries were left out')] })
})

test.each([
  ['log/witness', 2, /log is damaged/],
  ['identity', 2, /identity file is missing or damaged/],
  ['state/current', 2, /rebuilt from the log/],
])('with a damaged %s, the rest is read and the loss is named', async (file, keys, warning) => {
  const [node] = await form(['a'])
  await node.store.put('flushed', 'v')
  await world.pass(1_000)
  await node.store.put('only in the log', 'v')
  await cutPower()
  world.disk('a').damage(`data/${file}`, (bytes) => bytes.fill(7))
  expect((await read('a')).data).toMatchObject({ keys, warnings: [expect.stringMatching(warning)] })
})

const flipByteOf = (text, offset) => (bytes) => {
  bytes[Buffer.from(bytes).indexOf(text) + offset] ^= 1
  return bytes
}
const zeroBefore = (text) => (bytes) => bytes.fill(0, 0, Buffer.from(bytes).indexOf(text))
const zeroFrom = (text) => (bytes) => bytes.fill(0, Buffer.from(bytes).indexOf(text))

test.each([
  ['a wrong byte in an entry that the state has', flipByteOf('older', 0), 5, /later writes may be missing/],
  ['zeros in place of its beginning', zeroBefore('older'), 5, /later writes may be missing/],
  ['a wrong byte in an entry that the state lacks', flipByteOf('second', 0), 3, /later writes are lost/],
  ['a wrong header of such an entry', flipByteOf('second', -72), 3, /later writes are lost/],
  ['zeros in place of its end', zeroFrom('third'), 4, /are lost/],
])('a log with %s is used as far as it continues the state', async (_, damage, keys, warning) => {
  const [node] = await form(['a'])
  for (const key of ['older', 'flushed']) await node.store.put(key, 'v')
  await world.pass(1_000)
  for (const key of ['first', 'second', 'third']) await node.store.put(key, 'v')
  await world.pass(30)
  await cutPower()
  world.disk('a').damage('data/log/wal-000000000001', damage)
  expect((await read('a')).data).toMatchObject({ keys, warnings: [expect.stringMatching(warning)] })
})

test.each([[['votes']], [['votes', 'log']]])(
  'a member of a BFT cluster that has lost %j is still read',
  async (names) => {
    const [node] = await form(['a', 'b', 'c', 'd'], { consensus: 'bft' })
    await node.store.put('k', 'v')
    await world.pass(3_000)
    await cutPower()
    // The identity may name the operator, which only BFT has.
    for (const name of [...names, 'identity']) await world.disk('a').remove(`data/${name}`)
    expect((await read('a')).data).toMatchObject({ consensus: 'bft', keys: 1 })
  },
)

test('a learner that joined later is a survivor too, and none of the old members is in the new cluster', async () => {
  const [node] = await form(['a'])
  const learner = await world.open('b', { join: ['a:1'], learner: true })
  nodes.push(learner)
  await learner.ready()
  await node.store.put('k', 'v')
  await world.pass(50)
  await cutPower()
  const recovered = await restored(await read('b'))
  expect((await recovered.store.get('k'))?.text()).toBe('v')
  expect(await recovered.admin.members()).toMatchObject([{ name: 'new', role: 'voter' }])
})

test('a longer log of an older term is behind, unless it has committed entries that the other lacks', () => {
  const deposed = { term: 2, index: 30, commit: 10, warnings: [] }
  const follower = { term: 3, index: 12, commit: 11, warnings: [] }
  expect([isAhead(follower, deposed), isAhead(deposed, follower)]).toEqual([true, false])
  const informed = { ...deposed, commit: 13 }
  expect([isAhead(follower, informed), isAhead(informed, follower)]).toEqual([false, true])
})
