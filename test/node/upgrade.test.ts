/** After an update, the new flags stay off until they are needed. A member with `flagsUpTo` stands for the old release. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { latin1, replaceFile } from '../../base/index.ts'
import { findBuiltinCommand, findBuiltinQuery } from '../../execution/dispatch/all.ts'
import { connect } from '../../src/client/index.ts'
import { restoreSnapshot } from '../../src/node/index.ts'
import { encodeSaved } from '../../src/replica/upgrade/progress.ts'
import { saveBackup } from '../../src/storage/index.ts'
import { VerifiedCluster } from './verify/cluster.ts'
import { World } from './world.ts'

const threeDaysMs = 3 * 86_400_000
const old = { flagsUpTo: 23 }
const updated = { flagsUpTo: undefined }
const isOn = (node) => node.status().active.includes('flag 24')

class Deployment {
  world = new World(50)
  nodes = []

  static async of(consensus, options = old, size = consensus === 'bft' ? 4 : 3) {
    const made = new Deployment()
    made.world.usual = { consensus, ...options }
    made.nodes = await made.world.form(...['a', 'b', 'c', 'd'].slice(0, size))
    onTestFinished(() => Promise.all(made.nodes.map((node) => node.close())).then(() => made.world.stop()))
    await made.world.pass(2_000)
    return made
  }

  /** A member that has to tell the leader what it needs. On BFT any member will do. */
  get follower() {
    return this.nodes.find((node) => node.status().role !== 'leader') ?? this.nodes[0]
  }

  get flags() {
    return [...new Set(this.nodes.map((node) => (isOn(node) ? 'on' : 'off')))].join()
  }

  /** How long each member says that the cluster has run since its update, in seconds. */
  get seconds() {
    const wallMs = this.world.time.wallMs()
    return this.nodes.map((node) => (threeDaysMs - (node.status().rollbackUntilMs - wallMs)) / 1000)
  }

  async restart(at, options = updated, whileDown = async (_disk) => {}) {
    const { name } = this.nodes[at].status()
    await this.nodes[at].close()
    await whileDown(this.world.disk(name))
    this.nodes[at] = await this.world.open(name, options)
    await this.nodes[at].ready()
    await this.world.pass(2_000)
  }

  async deploy(options = updated, whileDown = undefined) {
    for (const at of this.nodes.keys()) await this.restart(at, options, whileDown)
  }

  /** Leaves the file of a member that has so little time left. */
  leaving(leftMs, ageMs = 0) {
    const saved = { flag: 24, ranMs: threeDaysMs - leftMs, savedAtMs: this.world.time.wallMs() - ageMs }
    return (disk) => replaceFile(disk, 'data', 'upgrade', encodeSaved(saved))
  }
}

/** No request needs flag 24, so tests declare one, as a later feature would. */
function declare(row, columns) {
  const before = { flag: row.flag, flagOfArgs: row.flagOfArgs }
  Object.assign(row, columns)
  onTestFinished(() => void Object.assign(row, before))
}

const declarePut = () =>
  declare(findBuiltinCommand('kv', 'put'), { flagOfArgs: (args) => (latin1(args.rest()).includes('novel') ? 24 : 0) })

describe.each(['raft', 'bft'])('on %s', (consensus) => {
  test('a new cluster has all flags at once', async () => {
    const cluster = await Deployment.of(consensus, updated)
    expect(cluster.flags).toBe('on')
    expect(cluster.follower.status()).not.toHaveProperty('rollbackUntilMs')
  })

  test('an update can be rolled back, and the next one has three days again', async () => {
    const cluster = await Deployment.of(consensus)
    await cluster.deploy()
    await cluster.follower.store.put('k', 'v', { ttlMs: 1_000 })
    await cluster.world.pass(30_000)
    expect(cluster.flags).toBe('off')
    expect(Math.min(...cluster.seconds)).toBeGreaterThan(30)
    expect(Math.max(...cluster.seconds)).toBeLessThan(40)
    await cluster.restart(0, old)
    expect(cluster.nodes.filter((node) => 'rollbackUntilMs' in node.status())).toEqual([])
    await cluster.restart(0)
    expect(Math.max(...cluster.seconds)).toBeLessThan(10)
  })

  test('the flags come on after three days, whichever members have restarted or lost their count', async () => {
    const cluster = await Deployment.of(consensus)
    await cluster.deploy()
    await cluster.restart(1, updated, cluster.leaving(60_000))
    await cluster.deploy(updated, (disk) => disk.remove('data/upgrade'))
    const leftMs = threeDaysMs - 1000 * Math.max(...cluster.seconds)
    expect(leftMs).toBeGreaterThan(10_000)
    expect(leftMs).toBeLessThan(55_000)
    await cluster.world.pass(leftMs - 1_000)
    expect(cluster.flags).toBe('off')
    await cluster.world.pass(12_000)
    expect(cluster.flags).toBe('on')
    expect(cluster.follower.status()).not.toHaveProperty('rollbackUntilMs')
  })

  test('while a member is away, no time counts and the command fails for good', async () => {
    const cluster = await Deployment.of(consensus)
    await cluster.deploy()
    await cluster.restart(0, updated, async () => {
      await cluster.world.pass(20_000)
      await expect(cluster.nodes[1].admin.finishUpgrade()).rejects.toMatchObject({ code: 'Unavailable' })
    })
    expect(cluster.flags).toBe('off')
    expect(Math.max(...cluster.seconds)).toBeLessThan(15)
  })

  test('the command names a member that lacks the flags, and otherwise switches them on', async () => {
    const cluster = await Deployment.of(consensus)
    for (let at = 1; at < cluster.nodes.length; at++) await cluster.restart(at)
    for (const node of cluster.nodes.slice(0, 2))
      await expect(node.admin.finishUpgrade()).rejects.toThrow('flag 24 is not offered by a:')
    await cluster.restart(0)
    expect(cluster.flags).toBe('off')
    const { follower } = cluster
    await follower.admin.finishUpgrade()
    expect(isOn(follower)).toBe(true)
    await follower.admin.finishUpgrade()
  })

  test('a command that needs a flag fails while a member lacks it, and otherwise waits for it', async () => {
    declarePut()
    const cluster = await Deployment.of(consensus)
    for (let at = 1; at < cluster.nodes.length; at++) await cluster.restart(at)
    await expect(cluster.nodes[1].store.put('k', 'novel')).rejects.toMatchObject({ code: 'UnknownProgram' })
    await cluster.restart(0)
    await cluster.follower.store.put('k', 'usual')
    expect(cluster.flags).toBe('off')
    await cluster.follower.store.put('k', 'novel')
    await cluster.world.pass(1_000)
    expect([cluster.flags, (await cluster.follower.store.get('k')).version]).toEqual(['on', 2])
  })
})

test('a query that needs a flag waits for it', async () => {
  const cluster = await Deployment.of('raft')
  await cluster.deploy()
  declare(findBuiltinQuery('nitro cluster', 'usage'), { flag: 24 })
  const { follower } = cluster
  expect(await follower.admin.usage()).toHaveProperty('bytes')
  expect(isOn(follower)).toBe(true)
})

test('a request without the permission switches no flag on', async () => {
  declarePut()
  const cluster = await Deployment.of('raft', old, 1)
  const { auth } = cluster.follower
  for (const user of ['root', 'eve']) await auth.userAdd(user, { password: user })
  await auth.userGrantRole('root', 'root')
  await auth.enable()
  await cluster.deploy()
  const as = (user) => connect({ endpoints: ['a:1'], user, password: user, ports: cluster.world.clientPorts })
  await using eve = await as('eve')
  await expect(eve.store.put('k', 'novel')).rejects.toThrow()
  await expect(eve.admin.finishUpgrade()).rejects.toMatchObject({ code: 'PermissionDenied' })
  expect(cluster.flags).toBe('off')
  await using root = await as('root')
  await root.store.put('k', 'novel')
  expect(cluster.flags).toBe('on')
})

test('a signed command that needs a flag waits for it, unless its signature is wrong', async () => {
  declarePut()
  const cluster = new VerifiedCluster(new World(50))
  onTestFinished(() => cluster.stop())
  await cluster.form(old)
  for (const [at, node] of cluster.nodes.entries()) {
    await node.close()
    cluster.nodes[at] = await cluster.world.open(node.status().name, updated)
    await cluster.nodes[at].ready()
  }
  await using forger = await cluster.connect({ signer: { ...cluster.signer, sign: () => new Uint8Array(64) } })
  await expect(forger.store.put('k', 'novel')).rejects.toThrow()
  expect(cluster.nodes.some(isOn)).toBe(false)
  await using client = await cluster.connect()
  await client.store.put('k', 'novel')
  expect(cluster.nodes.some(isOn)).toBe(true)
})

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
    await cluster.follower.store.put('k', 'v')
    await cluster.restart(0, updated, cluster.leaving(0, 600_000))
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

  test('refuses a write at its quota as the old release does, and names the command that makes room', async () => {
    const cluster = await afterUpdate()
    const { admin, store } = cluster.follower
    await admin.configure({ quotaKeys: (await admin.usage()).keys + 2 })
    await store.put('a', '', { ttlMs: 3_600_000 })
    await store.delete('a')
    await expect(store.put('b', '', { ttlMs: 3_600_000 })).rejects.toThrow('member finish-upgrade')
    expect(cluster.flags).toBe('off')
    await admin.finishUpgrade()
    await store.put('b', '', { ttlMs: 3_600_000 })
  })
})
