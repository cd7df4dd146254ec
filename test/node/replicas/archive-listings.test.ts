/** Empty replicas believe no single listing of the archive. */
import { describe, expect, test } from 'vitest'
import { Bucket } from '../../sim/replicas/archive.ts'
import { Shipping, used } from './shipping.ts'

const alone = (host) => ({ discover: [`${host}:1`], voters: 1 })
const logged = (world, text) => world.lines.some((line) => line.includes(text))

describe.each(['a list', 'a whole fetch'])('with %s', (mode) => {
  /** Makes replicas see of this bucket what `show` returns for the sorted names and the number of the listing. */
  function showing(world, show, bucket = world.bucket) {
    let count = 0
    const list = async () => show([...bucket.stored.keys()].toSorted(), ++count)
    const fetch = async (folder, signal, names) =>
      bucket.optionsFor(world.disk(world.reader ?? 'a'), world.time).fetch(folder, signal, names ?? (await list()))
    world.backup = { ...world.backup, fetch, ...(mode === 'a list' && { list }) }
  }

  async function lost() {
    const world = await used(['a'])
    await world.again('wipe', 'second')
    await world.takeDown('wipe')
    return world
  }

  test.each([1, 2])('the newest point is restored wherever listing %i is cut off', async (faulty) => {
    const world = await lost()
    const files = [...world.bucket.stored]
    for (let length = 0; length <= files.length; length++) {
      await world.takeDown('wipe')
      world.bucket.stored = new Map(files)
      showing(world, (names, count) => (count === faulty ? names.slice(0, length) : names))
      await world.start('a')
      expect(await world.read(), `${length} names`).toBe('second')
    }
  })

  test('the data is back after many listings that fail without an error', async () => {
    const world = await lost()
    showing(world, (names, count) => (count <= 7 ? [] : names))
    expect(await world.restored()).toBe('second')
    expect(logged(world, 'its listing is not believed')).toBe(true)
  })

  test('revisions rise above a founding record that the first listing lacks', async () => {
    const world = await lost()
    const record = 'founding-5000000000000000-1800000000000-00000000.txt'
    world.bucket.stored.set(record, new Uint8Array())
    showing(world, (names, count) => names.filter((name) => count > 1 || name !== record))
    await world.restored()
    expect(world.at('a').status().revision).toBeGreaterThan(5e15)
  })

  test('a mistyped path founds nothing, even at the first start', async () => {
    const world = new Shipping(alone('a'))
    showing(world, () => [])
    const node = await world.start('a')
    await expect(node.ready({ timeoutMs: 60_000 })).rejects.toThrow('not ready')
    expect(logged(world, 'the place to which backups are shipped')).toBe(true)
    expect(logged(world, 'begins without data')).toBe(false)
  })

  test('a first start succeeds where new files are listed only after ten seconds', async () => {
    const world = new Shipping(alone('a'))
    const firstSeenMs = new Map()
    showing(world, (names) => {
      const nowMs = world.clock.monotonicMs()
      for (const name of names) if (!firstSeenMs.has(name)) firstSeenMs.set(name, nowMs)
      return names.filter((name) => nowMs - firstSeenMs.get(name) >= 10_000)
    })
    await world.start('a')
    expect(await world.read()).toBeUndefined()
  })

  test.each(['complete', 'empty'])(
    'replicas wait while another cluster ships, and restore its last write, if the first listing is %s',
    async (first) => {
      const world = await used(['a'])
      world.reader = 'b'
      showing(world, (names, count) => (count === 1 && first === 'empty' ? [] : names))
      const copy = await world.start('b', alone('b'))
      await expect(copy.ready({ timeoutMs: 60_000 })).rejects.toThrow('another cluster still writes to the archive')
      expect((await world.list()).filter((name) => name.startsWith('founding-'))).toHaveLength(2)
      await world.write('last')
      await world.wipe('a')
      expect(await world.read('b')).toBe('last')
    },
  )

  test('replicas also wait beside a cluster that ships only every five minutes', async () => {
    const world = new Shipping(alone('a'))
    world.backup.continuousMs = 300_000
    await world.start('a')
    await world.write('first')
    await world.pass(310_000)
    world.reader = 'b'
    showing(world, (names) => names)
    const copy = await world.start('b', alone('b'))
    await expect(copy.ready({ timeoutMs: 1_000_000 })).rejects.toThrow('another cluster still writes to the archive')
  })

  test('a copy that ships elsewhere starts from an archive that grows', async () => {
    const world = await used(['a'])
    const before = await world.list()
    world.reader = 'b'
    showing(world, (names) => names)
    world.backup.ship = new Bucket().optionsFor(world.disk('b'), world.time).ship
    await world.start('b', alone('b'))
    expect(await world.read('b')).toBe('first')
    expect((await world.list()).length).toBeGreaterThan(before.length)
    await world.pass(60_000)
    expect(world.at('b').status().backup.failure).toBeUndefined()
  })

  test('files that expire during a restore do not repeat it', async () => {
    const world = await lost()
    const [oldest] = (await world.list()).filter((name) => name.startsWith('changes-'))
    showing(world, (names, count) => names.filter((name) => count === 1 || name !== oldest))
    expect(await world.restored()).toBe('second')
    expect(logged(world, 'restored again')).toBe(false)
  })

  test('hidden files do not block an empty archive', async () => {
    const world = new Shipping(alone('a'))
    for (const name of ['.gitkeep', '.DS_Store', '.keep', 'Thumbs.db']) world.bucket.stored.set(name, new Uint8Array())
    showing(world, (names) => names)
    await world.start('a')
    expect(await world.read()).toBeUndefined()
  })

  test('with mustExist, replicas wait beside an expired archive until its files are back', async () => {
    const world = await lost()
    const { stored } = world.bucket
    const records = [...stored].filter(([name]) => name.startsWith('founding-'))
    world.bucket.stored = new Map(records)
    world.backup = { mustExist: true }
    showing(world, (names) => names)
    const node = await world.start('a')
    await expect(node.ready({ timeoutMs: 20_000 })).rejects.toThrow('no cluster is founded (NotFound)')
    expect(world.bucket.stored.size).toBe(records.length)
    world.bucket.stored = stored
    expect(await world.read()).toBe('second')
  })
})

test('of two groups that restore one archive at once, only one founds a cluster', async () => {
  const world = await used(['a'])
  await world.wipe('a')
  const nodes = await Promise.all(['b', 'c'].map((host) => world.start(host, alone(host))))
  await world.pass(90_000)
  expect(nodes.filter((node) => node.status().clusterId !== '')).toHaveLength(1)
})

test('an archive that has long been quiet is restored without watching it', async () => {
  const world = await used(['a'])
  await world.wipe('a')
  await world.pass(120_000)
  await world.start('a')
  expect(await world.read()).toBe('first')
  expect(logged(world, 'making sure that no other cluster writes')).toBe(false)
})
