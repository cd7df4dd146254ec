/** After an update, the new flags of a cluster stay off until a request, an operator or the time asks for them. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { latin1 } from '../../../base/index.ts'
import { findBuiltinCommand, findBuiltinQuery } from '../../../execution/dispatch/all.ts'
import { connect } from '../../../src/client/index.ts'
import { VerifiedCluster } from '../verify/cluster.ts'
import { World } from '../world.ts'
import { Deployment, isOn, old, threeDaysMs, updated } from './deployment.ts'

/** No request needs flag 24, so tests declare one, as a later feature would. */
function declare(row, columns) {
  const before = { flag: row.flag, flagOfArgs: row.flagOfArgs }
  Object.assign(row, columns)
  onTestFinished(() => void Object.assign(row, before))
}

const timedOut = { code: expect.stringMatching(/Timeout|Unavailable/) }
const flagOfArgs = (args) => (latin1(args.rest()).includes('novel') ? 24 : 0)
const declarePut = () => declare(findBuiltinCommand('kv', 'put'), { flagOfArgs })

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
    // The old member names the first flag that it lacks, and an updated one the last that it offers.
    for (const [at, flag] of [24, 27].entries())
      await expect(cluster.nodes[at].admin.finishUpgrade()).rejects.toThrow(`flag ${flag} is not offered by a:`)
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

  test('a need for a flag of the previous release leaves the newer flags off, until an operator asks', async () => {
    declarePut()
    const cluster = await Deployment.of(consensus)
    await cluster.deploy()
    const { admin, store } = cluster.follower
    await store.put('k', 'novel')
    await cluster.world.pass(5_000)
    const active = () => ['flag 26', 'flag 27'].map((flag) => cluster.follower.status().active.includes(flag))
    expect(active()).toEqual([true, false])
    expect(cluster.follower.status()).toHaveProperty('rollbackUntilMs')
    await admin.finishUpgrade()
    expect(active()).toEqual([true, true])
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
  await expect(eve.store.put('k', 'novel')).rejects.toMatchObject(timedOut)
  await expect(eve.admin.finishUpgrade()).rejects.toMatchObject({ code: 'PermissionDenied' })
  expect(cluster.flags).toBe('off')
  await using root = await as('root')
  await root.store.put('k', 'novel')
  expect(cluster.flags).toBe('on')
})

test.each([
  ['command', ({ store }) => store.put('k', 'novel')],
  ['read', ({ store }) => store.get('novel')],
])('a signed %s that needs a flag waits for it, unless its signature is wrong', async (_, request) => {
  declarePut()
  declare(findBuiltinQuery('kv', 'get'), { flagOfArgs })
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
  await expect(request(forger)).rejects.toMatchObject(timedOut)
  expect(cluster.nodes.some(isOn)).toBe(false)
  await using client = await cluster.connect()
  await request(client)
  expect(cluster.nodes.some(isOn)).toBe(true)
})
