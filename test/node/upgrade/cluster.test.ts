/** After an update, the new flags of a cluster stay off until a request, an operator or the time asks for them. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { findBuiltinCommand } from '../../../execution/dispatch/all.ts'
import { connect } from '../../../src/client/index.ts'
import { createClusterAdmin } from '../../../src/wire/calls/methods.ts'
import { VerifiedCluster } from '../verify/cluster.ts'
import { World } from '../world.ts'
import { Deployment, isOn, old, threeDaysMs, updated } from './deployment.ts'

/** Makes a compaction need the newest flag, as the command of a later feature would. */
function declareCompaction() {
  const row = findBuiltinCommand('kv', 'compact')
  const { flag } = row
  Object.assign(row, { flag: 27 })
  onTestFinished(() => void Object.assign(row, { flag }))
}

const timedOut = { code: expect.stringMatching(/Timeout|Unavailable/) }
const compact = async ({ store }) => store.compact((await store.put('k', 'v')).revision)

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
    for (const at of [0, 1])
      await expect(cluster.nodes[at].admin.finishUpgrade()).rejects.toThrow('flag 27 is not offered by a:')
    await cluster.restart(0)
    expect(cluster.flags).toBe('off')
    const { follower } = cluster
    await follower.admin.finishUpgrade()
    expect(isOn(follower)).toBe(true)
    await follower.admin.finishUpgrade()
  })

  test('a command that needs a flag fails while a member lacks it, and otherwise waits for it', async () => {
    declareCompaction()
    const cluster = await Deployment.of(consensus)
    for (let at = 1; at < cluster.nodes.length; at++) await cluster.restart(at)
    await expect(compact(cluster.nodes[1])).rejects.toMatchObject({ code: 'UnknownProgram' })
    await cluster.restart(0)
    await cluster.follower.store.put('k', 'usual')
    expect(cluster.flags).toBe('off')
    await compact(cluster.follower)
    await cluster.world.pass(1_000)
    expect(cluster.flags).toBe('on')
  })
})

test('an upgrade is not called finished because a member of the old release has all the flags that it knows', async () => {
  const answering = (value) => createClusterAdmin({ change: async () => value }).finishUpgrade()
  const refusal = { code: 'UnsupportedVersion', message: expect.stringContaining('upgrade every member first') }
  for (const older of [undefined, null, 26]) await expect(answering(older)).rejects.toMatchObject(refusal)
  await expect(answering(1_000)).resolves.toBeUndefined()
})

test('a request without the permission switches no flag on', async () => {
  declareCompaction()
  const cluster = await Deployment.of('raft', old, 1)
  const { auth } = cluster.follower
  for (const user of ['root', 'eve']) await auth.userAdd(user, { password: user })
  await auth.userGrantRole('root', 'root')
  await auth.enable()
  await cluster.deploy()
  const as = (user) => connect({ endpoints: ['a:1'], user, password: user, ports: cluster.world.clientPorts })
  await using eve = await as('eve')
  await expect(eve.store.compact(1)).rejects.toMatchObject(timedOut)
  await expect(eve.admin.finishUpgrade()).rejects.toMatchObject({ code: 'PermissionDenied' })
  expect(cluster.flags).toBe('off')
  await using root = await as('root')
  await compact(root)
  expect(cluster.flags).toBe('on')
})

test('a signed command that needs a flag waits for it, unless its signature is wrong', async () => {
  declareCompaction()
  const cluster = new VerifiedCluster(new World(50))
  onTestFinished(() => cluster.stop())
  await cluster.form(old)
  for (const [at, node] of cluster.nodes.entries()) {
    await node.close()
    cluster.nodes[at] = await cluster.world.open(node.status().name, updated)
    await cluster.nodes[at].ready()
  }
  const signer = { ...cluster.signer }
  let isForging = false
  signer.sign = async (message) => (isForging ? new Uint8Array(64) : cluster.signer.sign(message))
  await using forger = await cluster.connect({ signer })
  isForging = true
  await expect(forger.store.compact(1)).rejects.toMatchObject(timedOut)
  expect(cluster.nodes.some(isOn)).toBe(false)
  await using client = await cluster.connect()
  await compact(client)
  expect(cluster.nodes.some(isOn)).toBe(true)
})

test('a request that waits for a flag while a member is away names the flag when it times out', async () => {
  const cluster = await Deployment.of('raft')
  await cluster.deploy()
  await cluster.nodes[0].close()
  await cluster.world.pass(5_000)
  const { streams } = cluster.nodes[1]
  const timeout = { code: 'Timeout', message: expect.stringContaining('flag 27') }
  for (const method of ['retryLetter', 'discardLetter'])
    await expect(streams[method]('default/s', 'g', 1, { timeoutMs: 1_000 })).rejects.toMatchObject(timeout)
})
