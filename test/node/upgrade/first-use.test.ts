/** The first use of an included program in clusters: new ones, updated ones, and ones with a member that is old or away. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { NitroError, fromLatin1, silentLogger } from '../../../base/index.ts'
import { bullmqKeyPrefix, bullmqProgramName, programPermissionKey } from '../../../execution/index.ts'
import { connect } from '../../../src/client/index.ts'
import { saveSnapshotFile } from '../../../src/disk/index.ts'
import { restoreSnapshot } from '../../../src/node/index.ts'
import { createPrograms } from '../../../src/store/programs.ts'
import { SimulatedInterrupter } from '../../../src/testing/ports/interrupter.ts'
import { counterKey, includedCounter } from '../../support/included-program.ts'
import { withoutClock } from '../../support/restoring.ts'
import { VerifiedCluster } from '../verify/cluster.ts'
import { World } from '../world.ts'
import { Deployment, isOn, old, updated } from './deployment.ts'

const ports = { includedPrograms: [includedCounter] }
const formed = (consensus, options, size?) => Deployment.of(consensus, options, size, ports)
const add = ({ programs }, options?) => programs.call(bullmqProgramName, 'add', null, options)
const read = ({ programs }) => programs.query(bullmqProgramName, 'read', null)
const isActive = (node) => node.status().active.includes('nitro bullmq 1')

/** A cluster in the three days after its update. */
async function justUpdated(consensus, size?, options = {}) {
  const cluster = await formed(consensus, old, size)
  await cluster.deploy({ ...updated, ...options })
  return cluster
}

describe.each(['raft', 'bft'])('on %s', (consensus) => {
  test('a new cluster activates the program only at its first call, even while a member is away', async () => {
    const cluster = await formed(consensus, updated)
    expect(await read(cluster.follower)).toBe(0)
    expect(cluster.nodes.some(isActive)).toBe(false)
    await cluster.restart(0, updated, async () => expect(await add(cluster.nodes[1])).toBe(1))
    expect(cluster.nodes.every(isActive)).toBe(true)
    expect(await add(cluster.nodes[0])).toBe(2)
  })

  test('after an update, reads keep the way back, and the first call ends it in the log of every member', async () => {
    const lines = []
    const cluster = await justUpdated(consensus, undefined, {
      logger: { ...silentLogger, info: (_, line) => lines.push(line) },
    })
    const watch = cluster.follower.store.watch({ prefix: bullmqKeyPrefix })
    const firstEvent = watch[Symbol.asyncIterator]().next()
    expect(await read(cluster.follower)).toBe(0)
    await expect(cluster.follower.programs.call(bullmqProgramName, 'ad', null)).rejects.toThrow('has no method ad')
    await cluster.world.pass(5_000)
    expect(cluster.flags).toBe('off')
    expect((await Promise.all(cluster.nodes.map((node) => add(node)))).sort()).toEqual(
      cluster.nodes.map((_, at) => at + 1),
    )
    await cluster.world.pass(1_000)
    expect(cluster.flags).toBe('on')
    expect(lines.filter((line) => line.includes('the way back to 0.5.0 has ended'))).toHaveLength(cluster.nodes.length)
    expect((await firstEvent).done).toBe(false)
    await watch.close()
  })

  test('beside a member of the old release, calls fail at once, and pass after its update', async () => {
    const cluster = await formed(consensus, old)
    for (let at = 1; at < cluster.nodes.length; at++) await cluster.restart(at)
    const beganMs = cluster.world.time.monotonicMs()
    const message = expect.stringContaining('nitro bullmq is not offered by a: update every member')
    for (const node of cluster.nodes)
      await expect(add(node)).rejects.toMatchObject({ code: 'UnsupportedVersion', executed: 'no', message })
    expect(cluster.world.time.monotonicMs() - beganMs).toBeLessThan(100)
    await cluster.restart(0)
    expect(cluster.flags).toBe('off')
    expect(await add(cluster.nodes[0])).toBe(1)
  })

  test('while a member is away the error names it, and a patient call passes when it returns', async () => {
    const cluster = await justUpdated(consensus)
    let patient: Promise<unknown> | undefined
    await cluster.restart(0, updated, async () => {
      await cluster.world.pass(3_000)
      const timeout = { code: 'Timeout', executed: 'no', message: expect.stringContaining('a is away') }
      await expect(add(cluster.nodes[1], { timeoutMs: 5_000 })).rejects.toMatchObject(timeout)
      expect(isOn(cluster.nodes[1])).toBe(false)
      patient = add(cluster.nodes[2], { timeoutMs: 60_000 })
    })
    expect(await patient).toBe(1)
  })

  test('an application that calls it at its start does not block its own rolling deploy', async () => {
    const cluster = await justUpdated(consensus)
    for (const [at, node] of cluster.nodes.entries()) {
      await node.close()
      cluster.nodes[at] = await cluster.world.open(node.status().name, updated)
      expect(await add(cluster.nodes[at])).toBe(at + 1)
    }
  })

  test('keys under the prefix refuse the first use, which then keeps the way back', async () => {
    const cluster = await justUpdated(consensus)
    await cluster.follower.store.put(counterKey, 'mine')
    await expect(add(cluster.follower)).rejects.toMatchObject({
      code: 'Conflict',
      message: expect.stringContaining('move or delete'),
    })
    await cluster.world.pass(3_000)
    expect(cluster.flags).toBe('off')
  })

  test('a member of the old release that returns afterwards is refused', async () => {
    const cluster = await justUpdated(consensus)
    await add(cluster.nodes[0])
    await cluster.nodes[0].close()
    const message = expect.stringMatching(/runs nitro bullmq 1, flag 27, .* needs a newer release/)
    await expect(cluster.world.open('a', old)).rejects.toMatchObject({ code: 'UnsupportedVersion', message })
  })

  test('a restored cluster has the program, and protects its keys', async () => {
    const { follower, nodes, world } = await formed(consensus, updated, 1)
    await add(follower)
    const files = world.disk('new')
    await files.makeDirectory('backups')
    await saveSnapshotFile(files, 'backups/one', follower.admin.snapshot())
    await restoreSnapshot({
      ...withoutClock,
      file: 'backups/one',
      files,
      name: 'new',
      dataDir: 'data',
      listen: 'new:1',
    })
    const restored = await world.open('new')
    nodes.push(restored)
    await expect(restored.store.delete(counterKey)).rejects.toMatchObject({ code: 'InvalidArgument' })
    expect(await add(restored)).toBe(2)
  })
})

test('a new member takes the program with a snapshot', async () => {
  const sizes = { logRetainEntries: 4, logSegmentBytes: 4096, flushIntervalMs: 40 }
  const { follower, nodes, world } = await formed('raft', { ...updated, sizes }, 1)
  for (let i = 0; i < 100; i++) await add(follower)
  await world.until(() => follower.status().firstIndex > 20)
  await follower.admin.addMember('b', 'b:1')
  const joined = await world.open('b', { join: ['a:1'] })
  nodes.push(joined)
  await joined.ready()
  expect([await add(joined), isActive(joined)]).toEqual([101, true])
})

test('a member that still replays its log does not judge the first use by an outdated state', async () => {
  const cluster = await justUpdated('raft')
  await cluster.nodes[0].store.put(counterKey, 'mine')
  await cluster.nodes[0].close()
  await cluster.nodes[1].store.delete(counterKey)
  cluster.nodes[0] = await cluster.world.open('a', updated)
  expect(await add(cluster.nodes[0])).toBe(1)
})

test('the answer of a real member of the old release says to update first', async () => {
  const unknown = (program) => Promise.reject(new NitroError('UnknownProgram', '', { details: { program } }))
  const programs = createPrograms({ command: unknown, query: unknown })
  for (const asked of [add({ programs }), read({ programs })])
    await expect(asked).rejects.toMatchObject({
      code: 'UnsupportedVersion',
      message: expect.stringContaining('update every member'),
    })
  await expect(programs.call('bank', 'add', null)).rejects.toMatchObject({ code: 'UnknownProgram' })
})

test.each([
  ['before', old],
  ['after', updated],
])('%s the flag is on, only a user who may write the program activates it', async (_, founding) => {
  const cluster = await formed('raft', founding, 1)
  const { auth } = cluster.follower
  const program = { key: fromLatin1(programPermissionKey(bullmqProgramName)) }
  for (const user of ['root', 'reader', 'app']) {
    await auth.userAdd(user, { password: user })
    if (user !== 'root') await auth.roleAdd(user)
    await auth.userGrantRole(user, user)
  }
  await auth.roleGrantPermission('reader', { ...program, access: 'read' })
  await auth.roleGrantPermission('app', { ...program, access: 'readwrite' })
  await auth.roleGrantPermission('app', { key: bullmqKeyPrefix, rangeEnd: 'nitro/bullmq0', access: 'read' })
  await auth.enable()
  await cluster.deploy()
  const as = (user) => connect({ endpoints: ['a:1'], user, password: user, ports: cluster.world.clientPorts })
  await using reader = await as('reader')
  await expect(add(reader)).rejects.toThrow('reader has no role that may write the program "nitro bullmq"')
  expect(await read(reader)).toBe(0)
  await cluster.world.pass(3_000)
  expect([isOn(cluster.follower), isActive(cluster.follower)]).toEqual([founding === updated, false])
  await using app = await as('app')
  const watch = app.store.watch({ prefix: bullmqKeyPrefix })
  const firstEvent = watch[Symbol.asyncIterator]().next()
  await cluster.world.pass(500)
  expect([await add(app), await read(app)]).toEqual([1, 1])
  expect((await firstEvent).done).toBe(false)
  watch.close()
})

test('a signed call activates it, but neither a forged one nor a verified read', async () => {
  const world = new World(50)
  world.code = { ...world.code, ...ports }
  const cluster = new VerifiedCluster(world)
  onTestFinished(() => cluster.stop())
  await cluster.form(old)
  for (const [at, node] of cluster.nodes.entries()) {
    await node.close()
    cluster.nodes[at] = await world.open(node.status().name, updated)
    await cluster.nodes[at].ready()
  }
  const signer = { ...cluster.signer }
  let isForging = false
  signer.sign = async (message) => (isForging ? new Uint8Array(64) : cluster.signer.sign(message))
  await using forger = await cluster.connect({ signer })
  isForging = true
  await expect(add(forger)).rejects.toThrow('signature')
  await using client = await cluster.connect()
  await expect(read(client)).rejects.toMatchObject({ code: 'UnsupportedVersion' })
  expect(cluster.nodes.some(isOn)).toBe(false)
  expect([await add(client), await read(client)]).toEqual([1, 1])
})

test('calls have a time limit only once it is active, and a skip outlasts a restart', async () => {
  const interrupter = new SimulatedInterrupter()
  const run = interrupter.run.bind(interrupter)
  let runs = 0
  interrupter.run = (...args) => (runs++, run(...args))
  const endless = (tx) => (tx.put(counterKey, '99'), interrupter.spend(Infinity))
  const includedPrograms = [{ ...includedCounter, methods: { ...includedCounter.methods, endless } }]
  const cluster = await Deployment.of('raft', updated, 1, { includedPrograms, interrupter })
  const { follower: node, world } = cluster
  await read(node)
  await node.programs.call('unknown', 'add', null).catch(() => {})
  expect(runs).toBe(0)
  await add(node)
  await expect(node.programs.call(bullmqProgramName, 'endless', null, { timeoutMs: 60_000 })).rejects.toMatchObject({
    code: 'CallInterrupted',
  })
  await node.close()
  await world.disk('a').remove('data/state')
  cluster.nodes[0] = await world.open('a')
  expect(await add(cluster.nodes[0])).toBe(2)
})
