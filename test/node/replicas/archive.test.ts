import { describe, expect, test } from 'vitest'
import { NitroError, utf8 } from '../../../base/index.ts'
import { restoreSnapshot } from '../../../src/node/index.ts'
import { nodeCrypto, saveSnapshotFile } from '../../../src/disk/index.ts'
import { Shipping, all, used } from './shipping.ts'

test('one replica restores after each loss, all know the origin, and replicas with data fetch nothing', async () => {
  const world = await used()
  for (const value of ['second', 'third']) {
    const revision = await world.write(value)
    await world.wipe(...all)
    await world.run(...all)
    expect(await world.read()).toBe(value)
    expect(world.at('a').status().revision).toBeGreaterThan(revision)
    for (const host of all)
      expect((await world.disk(host).list('data')).filter((name) => /origin|seed|fetched/.test(name))).toEqual([
        'origin',
      ])
  }
  await world.kill('a', 'b')
  await world.wipe('c')
  await world.run(...all)
  // Each of the three foundings looks at the archive before and after it ships its record.
  expect(world.bucket.fetches).toBe(6)
})

const without = (pattern: RegExp) => (world: Shipping) => {
  for (const name of world.bucket.stored.keys()) if (pattern.test(name)) world.bucket.stored.delete(name)
}

test.each([
  ['is down', 'Unavailable', (world) => (world.bucket.isDown = true)],
  ['hangs', 'Timeout', (world) => (world.backup = { timeoutMs: 1_000, fetch: () => new Promise(() => {}) })],
  ['is of another environment', 'WrongCluster', (world) => (world.backup = { environment: 'staging' })],
  ['has a gap', 'SnapshotInvalid', without(/-00000001-/)],
  ['has lost all but the beginning of a chain', 'SnapshotInvalid', without(/founding|snap|-0{7}[1-9]-/)],
  ['has only a full backup', 'NotFound', without(/nsc/)],
  ['has only other names', 'SnapshotInvalid', (world) => (world.bucket.stored = new Map([['all.tar', utf8('x')]]))],
  ['cannot be listed', 'Unavailable', (world) => (world.backup = { list: () => Promise.reject(new Error('no')) })],
  ['is listed with folders', 'SnapshotInvalid', (world) => (world.backup = { list: async () => ['a/b'] })],
  ['is listed as an object', 'SnapshotInvalid', (world) => (world.backup = { list: async () => ({}) })],
  [
    'is listed, but not fetched',
    'Unavailable',
    (world) => (world.backup = { list: world.list, fetch: async () => {} }),
  ],
  ['leaves no folder', 'SnapshotInvalid', (world) => (world.backup = { fetch: (to) => world.disk('a').remove(to) })],
])('an archive that %s leads to no cluster', async (_, code, spoil) => {
  const world = await used(['a'])
  await world.write('second')
  await world.wipe('a')
  spoil(world)
  const node = await world.start('a')
  await expect(node.ready({ timeoutMs: 20_000 })).rejects.toThrow(`no cluster is founded (${code})`)
})

test('a return to an earlier point is a fork, until the files of the other history are moved away', async () => {
  const world = await used(['a'])
  const files = world.disk('a')
  await saveSnapshotFile(files, 'backups/early', world.at('a').admin.snapshot(), nodeCrypto)
  for (const value of ['mistake', 'worse']) await world.write(value)
  await world.kill('a')
  const old = [...world.bucket.stored.keys()]
  await files.remove('data')
  await restoreSnapshot({ files, file: 'backups/early', dataDir: 'data' })
  await world.start('a')
  expect(await world.read()).toBe('first')
  await world.write('mended')
  await world.wipe('a')
  await world.start('a')
  await world.logs('more than one history')
  for (const name of old) world.bucket.stored.delete(name)
  expect(await world.read()).toBe('mended')
})

test('a replica that ends just before it founds the cluster fetches again', async () => {
  const world = await used(['a'])
  const earlier = new Map(world.bucket.stored)
  await world.write('second')
  await world.wipe('a')
  const { stored } = world.bucket
  world.bucket.stored = earlier
  await world.start('a')
  await world.logs('agreeing on the founding list')
  await world.kill('a')
  world.bucket.stored = stored
  await world.start('a')
  expect(await world.read()).toBe('second')
})

test('old members that come back during a restore keep their newer data', async () => {
  const world = await used()
  world.bucket.isDown = true
  await world.at('a').store.put('key', 'unshipped')
  const disks = new Map(world.disks)
  await world.wipe(...all)
  Object.assign(world.bucket, { isDown: false, fetchMs: 600_000 })
  for (const host of all) await world.start(host)
  const restoring = await world.logs('fetching the archive')
  for (const host of all.filter((one) => one !== restoring)) {
    await world.kill(host)
    world.disks.set(host, disks.get(host))
    await world.start(host)
  }
  expect(await world.read(restoring)).toBe('unshipped')
})

test('the others wait for a long restore, and an old member that comes back afterwards serves and ships nothing', async () => {
  const world = await used()
  const disk = world.disk('c')
  await world.wipe(...all)
  world.bucket.fetchMs = 100_000
  for (const host of all) await world.start(host, { onQuorumLoss: 'reset' })
  await world.pass(90_000)
  expect(all.filter((host) => world.at(host).status().waiting.includes('to restore the archive'))).toHaveLength(2)
  // Without a list, the second listing is a whole fetch too.
  await world.pass(world.bucket.fetchMs)
  await world.ready(...all)
  await world.kill('c')
  world.disks.set('c', disk)
  await expect((await world.start('c')).ready({ timeoutMs: 10_000 })).rejects.toThrow('not ready')
  await world.write('second')
  await world.wipe(...all)
  world.bucket.fetchMs = 0
  await world.run(...all)
  expect(await world.read()).toBe('second')
})

test('a replica that was cut off while another cluster came and went fetches again', async () => {
  const world = new Shipping()
  await world.run(...all)
  await world.write('first')
  await world.wipe(...all)
  for (const host of all) await world.start(host)
  const hidden = await world.logs('fetching the archive')
  world.dns = (asker) => [...world.nodes.keys()].filter((host) => (host === hidden) === (asker === hidden))
  await world.wipe(...all.filter((host) => host !== hidden))
  await world.run('d', 'e', 'f')
  await world.write('second', 'd')
  await world.wipe('d', 'e', 'f')
  world.dns = () => [...world.nodes.keys()]
  await world.run('d', 'e')
  expect(await world.read('d')).toBe('second')
})

test('a replica without the option founds nothing with those that have it', async () => {
  const world = new Shipping()
  for (const host of ['a', 'b']) await world.start(host)
  const node = await world.start('c', { backup: undefined })
  await expect(node.ready({ timeoutMs: 15_000 })).rejects.toThrow('the archive that they fetch')
})

describe.each(['whole', 'by a list'])('an archive that is fetched %s', (mode) => {
  async function begin() {
    const world = await used(['a'])
    if (mode !== 'whole') world.backup = { list: world.list }
    const { stored } = world.bucket
    const cut = (name) => stored.set(name, stored.get(name).slice(0, -20))
    const remove = (names) => names.forEach((name) => stored.delete(name))
    const expectRefusal = async (why) => {
      await world.takeDown('wipe')
      await world.start('a')
      await world.logs(why)
      await expect(world.at('a').ready({ timeoutMs: 20_000 })).rejects.toThrow('no cluster is founded')
    }
    return { world, stored, cut, remove, expectRefusal }
  }

  test.each([0, 1, -1])('is restored with a warning, and again later, if upload %i of a chain was cut', async (at) => {
    const { world, cut, remove } = await begin()
    const names = await world.again('kill', 'second')
    cut(names.at(at))
    remove(names.slice(at).slice(1))
    expect(await world.restored()).toBe(at < 0 ? 'second' : 'first')
    expect(world.lines.find((line) => line.includes('has a flaw'))).toContain(names.at(at))
    await world.write('third')
    expect(await world.restored()).toBe('third')
  })

  test.each(['two cut files', 'a cut base', 'no file 0', 'only cut files'])(
    'is refused with %s in its last chain',
    async (flaw) => {
      const { world, cut, remove, expectRefusal } = await begin()
      const names = await world.again('kill', 'second')
      if (flaw === 'no file 0') remove([names[0]])
      else ({ 'two cut files': names.slice(-2), 'a cut base': [names[1]] }[flaw] ?? names).forEach(cut)
      await expectRefusal('could not be restored')
    },
  )

  test.each([2, 3])(
    'has a fork only if a cluster that was passed over has shipped changes: %i files',
    async (count) => {
      const { world, stored, remove, expectRefusal } = await begin()
      const names = await world.again('wipe', 'lost')
      const late = names.slice(1, count).map((name) => [name, stored.get(name)])
      remove(names.slice(1))
      for (const value of ['second', 'third', 'fourth']) await world.again('wipe', value)
      for (const [name, bytes] of late) stored.set(name, bytes)
      if (count === 3) await expectRefusal('more than one history')
      else expect(await world.restored()).toBe('fourth')
    },
  )

  test('is restored although an old chain cannot be read at all, as after a change of the key', async () => {
    const { world, stored } = await begin()
    await world.kill('a')
    const old = await world.list()
    await world.again('kill', 'second')
    for (const name of old) stored.set(name, utf8('age-encryption.org/v1'))
    expect(await world.restored()).toBe('second')
  })

  test('is restored wherever a rule of the bucket has cut off its old files', async () => {
    const { world } = await begin()
    await world.again('wipe', 'second')
    const { length } = await world.again('wipe', 'third')
    const files = [...world.bucket.stored]
    for (let count = 1; count <= files.length - length; count++) {
      await world.takeDown('wipe')
      world.bucket.stored = new Map(files.slice(count))
      await world.start('a')
      expect(await world.read()).toBe('third')
    }
  })
})

test('with a list, only the chain that reaches furthest is fetched', async () => {
  const world = await used(['a'])
  const bases = []
  for (const how of ['wipe', 'kill', 'kill', 'wipe', 'kill', 'kill'])
    bases.push((await world.again(how, `${bases.length}`))[1])
  world.backup = { list: world.list }
  world.bucket.fetched.length = 0
  expect(await world.restored()).toBe('5')
  expect(world.bucket.fetched.filter((name) => name.endsWith('.snap'))).toEqual([bases[5]])
  expect(world.lines.filter((line) => line.includes('has a flaw'))).toEqual([])
})

test.each(['archive/', 'merged', 'seed'])('a fetched restore goes on once the disk has room for %s', async (name) => {
  const world = await used(['a'])
  await world.wipe('a')
  const disk = world.disk('a')
  const open = disk.open.bind(disk)
  disk.open = async (path, options) => {
    const file = await open(path, options)
    if (path.includes(`/${name}`)) file.write = () => Promise.reject(new NitroError('DiskFull', 'no room'))
    return file
  }
  await world.start('a')
  await world.logs('no room')
  expect(await disk.list('data/fetched')).toEqual([])
  disk.open = open
  expect(await world.read()).toBe('first')
})

test('a replica that fetches backups warns only if it ships none', async () => {
  const world = await used(['a'])
  expect(world.lines.join()).not.toContain('fetched but not shipped')
  await world.kill('a')
  world.backup = { ship: undefined }
  await world.run('a')
  expect(world.lines.join()).toContain('fetched but not shipped')
})
