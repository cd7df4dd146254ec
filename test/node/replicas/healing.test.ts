import { describe, expect, it } from 'vitest'
import { restoreSnapshot } from '../../../src/node/index.ts'
import { MemoryFiles, nodeCrypto, saveSnapshotFile } from '../../../src/disk/index.ts'
import { Replicas } from './world.ts'

async function withData(options = {}) {
  const world = new Replicas(options)
  await world.run('a', 'b', 'c')
  await world.at('a').store.put('key', 'value')
  return world
}

async function withCopy() {
  const world = new Replicas()
  // The member whose name sorts first dials all others.
  await Promise.all([world.start('a', { name: 'x' }), world.start('b', { name: 'y' }), world.start('c')])
  await world.ready('a', 'b', 'c')
  await world.at('a').store.put('key', 'value')
  world.disks.set('d', new MemoryFiles({ image: world.disk('c').image() }))
  for (const name of ['state', 'lock']) await world.disk('d').remove(`data/${name}`)
  return world
}

const hasData = async (world: Replicas, host: string) => (await world.at(host).store.get('key')) !== undefined

describe('discovered members', () => {
  it('keep their data when all of them change or exchange their addresses', async () => {
    const world = await withData()
    await world.kill('a', 'b', 'c')
    await Promise.all([world.start('x', {}, 'a'), world.start('c', {}, 'b'), world.start('b', {}, 'c')])
    await world.ready('x', 'b', 'c')
    expect(await hasData(world, 'x')).toBe(true)
  })

  it('keep their links to a replica that has the address of a dead one', async () => {
    const world = await withData()
    await world.wipe('c')
    // By the time it is ready, nobody dials the dead one any more.
    await world.start('c')
    await world.pass(4_000)
    for (let round = 0; round < 300; round++) {
      await world.pass(7)
      expect((await world.at('c').admin.members()).filter(({ connected }) => connected)).toHaveLength(3)
    }
  })

  it.each(['log', 'identity', 'keys'])('rejoin without their %s, and delete the old files only then', async (lost) => {
    const world = await withData()
    const disk = world.disk('c')
    await world.kill('a', 'b', 'c')
    await disk.remove(`data/${lost}`)
    await disk.makeDirectory('data/uploads')
    await world.start('c')
    await world.pass(10_000)
    expect(await disk.list('data/set-aside/1')).toContain('state')
    await world.run('a', 'b')
    await world.ready('c')
    await world.pass(5_000)
    expect(await hasData(world, 'c')).toBe(true)
    expect(await disk.list('data')).not.toContain('set-aside')
    expect(await disk.list('data')).toContain('uploads')
  })

  it('rebuild the lost state of founders with the same revisions', async () => {
    const world = await withData()
    const entry = await world.at('a').store.get('key')
    await world.kill('a', 'b', 'c')
    for (const host of ['a', 'b']) await world.disk(host).remove('data/state')
    for (const node of await world.run('a', 'b', 'c')) expect(await node.store.get('key')).toEqual(entry)
  })

  it('never take part from a copy of a running member, whatever their clock says, and then join as a new one', async () => {
    const world = await withCopy()
    const clock = { ...world.clock, wallMs: () => world.clock.wallMs() - 60_000 }
    world.dns = () => ['a', 'b', 'c']
    const resolve = () => world.pass(700).then(() => world.dns('d'))
    const copy = await world.start('d', { ports: { clock, resolve } })
    await world.pass(2_000)
    await expect(world.ready('d')).rejects.toThrow(/is a copy of that of c-\w+, which runs at c:1/)
    expect(copy.replica.links).toMatchObject({ sentBytes: 0, receivedBytes: 0 })
    await world.kill('d')
    await world.run('d')
    expect((await world.at('c').admin.members()).filter(({ connected }) => connected)).toHaveLength(4)
    expect(await hasData(world, 'd')).toBe(true)
  })

  it('stop if they notice only later that they are the copy', async () => {
    const world = await withCopy()
    const { dns } = world
    world.dns = (asker) => (asker === 'd' ? [] : ['a', 'b', 'c'])
    // An entry that the copy acknowledged would stop the original first.
    for (const host of ['a', 'b']) world.network.partition('d', host)
    await world.start('d')
    await world.pass(1_500)
    world.dns = dns
    await world.pass(35_000)
    await expect(world.ready('d')).rejects.toMatchObject({ code: 'IdentityLost' })
    expect(await hasData(world, 'c')).toBe(true)
  })

  it('go on as one process and lose no write if a copy and its original never find each other', async () => {
    const world = await withCopy()
    world.dns = (asker) => (asker === 'd' ? [] : ['a', 'b', 'c'])
    await world.start('d')
    await world.pass(15_000)
    await world.at('a').store.put('later', 'value')
    await world.pass(15_000)
    const hosts = ['c', 'd']
    const outcomes = await Promise.allSettled(hosts.map((host) => world.ready(host)))
    expect(outcomes.flatMap((one) => (one.status === 'rejected' ? one.reason.code : []))).toEqual(['LogDamaged'])
    const { store } = world.at(hosts[outcomes.findIndex(({ status }) => status === 'fulfilled')])
    for (const key of ['key', 'later']) expect(await store.get(key)).toBeDefined()
  })

  it('leave a folder called log alone that no member has made', async () => {
    const world = new Replicas()
    await world.disk('a').makeDirectory('data/log')
    await expect(world.start('a')).rejects.toMatchObject({ code: 'IdentityLost' })
    expect(await world.disk('a').list('data')).toContain('log')
  })

  it('found nothing while one keeps old files, until they are deleted', async () => {
    const world = await withData()
    await world.wipe('a', 'b')
    await world.kill('c')
    await world.disk('c').remove('data/log')
    await expect(world.run('a', 'b', 'c')).rejects.toThrow('delete the folder set-aside')
    await world.disk('c').remove('data/set-aside')
    await world.ready('a', 'b', 'c')
  })

  it('learn of their removal from replicas that they have never met, and join again', async () => {
    const world = await withData()
    const [sleeper] = await world.run('d')
    await world.kill('d')
    await world.at('a').admin.removeMember(sleeper.status().name)
    await world.run('e')
    for (const host of ['a', 'b', 'c']) world.network.partition('d', host)
    expect(await (await world.start('d')).stopped).toMatchObject({ code: 'Removed' })
    world.network.healAll()
    await world.run('d')
    expect(await hasData(world, 'd')).toBe(true)
  })

  it('wait after losing two of three disks, and recover from a snapshot of the survivor', async () => {
    const world = await withData()
    await world.wipe('b', 'c')
    for (const host of ['b', 'c']) await world.start(host)
    await world.pass(70_000)
    expect(world.at('a').status().waiting).toContain('recover the cluster from a snapshot')
    const files = world.disk('restored')
    await files.makeDirectory('backups')
    await saveSnapshotFile(files, 'backups/one', world.at('a').admin.snapshot(), nodeCrypto)
    await restoreSnapshot({ file: 'backups/one', dataDir: 'data', files })
    const restored = await world.start('r', {}, 'restored')
    await expect(restored.ready({ timeoutMs: 10_000 })).rejects.toThrow('was restored from a backup')
    await world.wipe('a')
    await world.ready('r', 'b', 'c')
    expect(await hasData(world, 'b')).toBe(true)
  })

  it('begin anew with higher revisions under reset, but not while a voter is only silent', async () => {
    const world = await withData({ onQuorumLoss: 'reset' })
    const { revision } = world.at('a').status()
    world.dns = () => ['a', 'b', 'c', 'd']
    await world.wipe('b', 'c')
    for (const host of ['b', 'd']) await world.start(host)
    await world.pass(70_000)
    expect(world.at('a').status().waiting).toContain('no greeting came from c:1')
    await world.start('c')
    expect(await world.at('a').stopped).toMatchObject({ code: 'QuorumLost' })
    await world.run('a')
    expect(await hasData(world, 'a')).toBe(false)
    expect(world.at('a').status().revision).toBeGreaterThan(revision)
  })
})
