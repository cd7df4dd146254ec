/** How a node without peers counts the time since its update, and tells an old cluster from a new one. */
import { describe, expect, test } from 'vitest'
import { replaceFile } from '../../../base/index.ts'
import { restoreSnapshot } from '../../../src/node/index.ts'
import { DeferredFlags } from '../../../src/replica/upgrade/deferred-flags.ts'
import { saveBackup } from '../../../src/disk/index.ts'
import { Deployment, old, updated } from './deployment.ts'

describe('a single node', () => {
  async function afterUpdate() {
    const cluster = await Deployment.of('raft', old, 1)
    await cluster.deploy()
    return cluster
  }

  test('counts its time across restarts, but not while it is down', async () => {
    const cluster = await afterUpdate()
    await cluster.world.pass(20_000)
    await cluster.restart(0, updated, () => cluster.world.pass(20_000))
    expect(Math.abs(cluster.seconds[0] - 24)).toBeLessThan(2)
  })

  test('loses at most a minute of its count in a crash', async () => {
    const cluster = await afterUpdate()
    await cluster.world.pass(130_000)
    const beforeStop = await cluster.world.disk('a').readFile('data/upgrade')
    await cluster.restart(0, updated, (disk) => replaceFile(disk, 'data', 'upgrade', beforeStop))
    expect(cluster.seconds[0]).toBeGreaterThan(120)
  })

  test('switches the flags on when its time is over', async () => {
    const cluster = await afterUpdate()
    await cluster.restart(0, updated, cluster.leaving(10_000))
    expect(cluster.flags).toBe('off')
    await cluster.world.pass(15_000)
    expect(cluster.flags).toBe('on')
  })

  test('counts anew if the old release has run in its directory since', async () => {
    const cluster = await afterUpdate()
    await cluster.world.pass(130_000)
    await cluster.follower.store.put('k', 'v')
    await cluster.restart(0, updated, cluster.leaving(0, 130_000))
    expect(cluster.flags).toBe('off')
    expect(cluster.seconds[0]).toBeLessThan(5)
  })

  test('is not taken for new while it rebuilds its state from the log', async () => {
    const cluster = await Deployment.of('raft', old, 1)
    await cluster.follower.store.put('k', 'v')
    await cluster.restart(0, updated, (disk) => disk.remove('data/state'))
    expect([cluster.flags, (await cluster.follower.store.get('k')).text()]).toEqual(['off', 'v'])
  })

  test.each([
    ['off', old],
    ['on', updated],
  ])('that is restored from a backup with the flags %s has them so too', async (flags, options) => {
    const cluster = await Deployment.of('raft', options, 1)
    const files = cluster.world.disk('restored')
    await files.makeDirectory('backups')
    await saveBackup(files, 'backups/1', cluster.follower.admin.snapshot(), {})
    await cluster.follower.close()
    await restoreSnapshot({ files, file: 'backups/1', dataDir: 'data', name: 'restored', listen: 'restored:1' })
    cluster.nodes = [await cluster.world.open('restored', updated)]
    await cluster.world.pass(5_000)
    expect([cluster.flags, 'rollbackUntilMs' in cluster.follower.status()]).toEqual([flags, flags === 'off'])
  })
})

test('a member whose state looks new proposes the flags only when it has caught up', () => {
  const changes = { programs: [], flags: [26, 27] }
  const memberStatus = { machine: { isNewCluster: true } }
  const due = (isDone) => new DeferredFlags({ memberStatus, catchUp: { isDone } } as never).due(changes)
  expect([due(false), due(true)]).toEqual([undefined, changes])
})
