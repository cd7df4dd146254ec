/** A member serves applications only once the flags up to 26 are on, and switches them on itself. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { backupKeyPrefix, oidcKeyPrefix, silentLogger } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import { nodeCrypto, saveBackup } from '../../../src/disk/index.ts'
import { backupPlanOf } from '../../../src/node/backups/options.ts'
import { openNode, restoreSnapshot, saveSnapshot } from '../../../src/node/index.ts'
import { Backend } from '../../../src/platform/gateway/etcd/node/backend.ts'
import { Renewals } from '../../../src/platform/gateway/etcd/services/renewals.ts'
import { Handshakes } from '../../../src/replica/members/handshakes.ts'
import { Baseline } from '../../../src/replica/upgrade/baseline.ts'
import { cluster as virtualCluster } from '../../../src/testing/index.ts'
import { started } from '../interruptions/world.ts'
import { VerifiedCluster } from '../verify/cluster.ts'
import { World } from '../world.ts'
import { Deployment, updated } from './deployment.ts'

const ancient = { flagsUpTo: 11 }
const holding = { flagsUpTo: 23 }
const has = (node, ...flags) => flags.map((flag) => node.status().active.includes(`flag ${flag}`))
const heldBy = (text) => ({ code: 'Timeout', executed: 'no', message: expect.stringContaining(text) })

/** Stops all members, and starts the first ones with these options. */
async function reopen(cluster, ...options) {
  await Promise.all(cluster.nodes.map((node) => node.close({ transfer: false })))
  cluster.nodes = await Promise.all(options.map((one, at) => cluster.world.open('abcd'[at], one)))
  return cluster.nodes
}

/** Makes a member introduce itself as one of a release before 0.5.0. */
function makeTooOld(name) {
  const { hello } = Handshakes.prototype
  const spy = vi.spyOn(Handshakes.prototype, 'hello').mockImplementation(function (this: Handshakes, ...args) {
    const made = hello.apply(this, args)
    return made.name === name ? { ...made, release: undefined, capabilities: [] } : made
  })
  onTestFinished(() => spy.mockRestore())
}

/** Makes a member wait for absent members, as one of 0.5.0 does. */
function makeWaitForAbsent(name) {
  const { assumedOffer } = Baseline.prototype
  const spy = vi.spyOn(Baseline.prototype, 'assumedOffer').mockImplementation(function (this: Baseline, id) {
    return this['options'].settings.name === name ? undefined : assumedOffer.call(this, id)
  })
  onTestFinished(() => spy.mockRestore())
}

describe.each([
  ['raft', [updated, updated]],
  ['bft', [updated, updated, updated]],
])('on %s', (consensus, quorum) => {
  const last = 'abcd'[quorum.length]

  test('a quorum of old members serves without an absent member, which then joins', async () => {
    const cluster = await Deployment.of(consensus, { flagsUpTo: 7 })
    await cluster.follower.store.put('k', 'old')
    const [a] = await reopen(cluster, ...quorum)
    await a.store.put('other', 'new', { ttlMs: 60_000 })
    expect(has(a, 26, 8, 27)).toEqual([true, false, false])
    const late = await cluster.world.open(last, updated)
    cluster.nodes.push(late)
    await late.ready()
    await cluster.world.pass(6_000)
    expect([(await late.store.get('k')).text(), ...has(late, 8, 27)]).toEqual(['old', true, false])
  })

  test('the baseline comes on at once when all members are there, and flag 27 stays off', async () => {
    const cluster = await Deployment.of(consensus, holding)
    const [a] = await reopen(cluster, ...quorum, updated)
    await a.ready({ timeoutMs: 3_000 })
    await cluster.world.pass(10_000)
    expect(has(a, 24, 26, 27)).toEqual([true, true, false])
    expect(a.status()).toHaveProperty('rollbackUntilMs')
  })

  test('a member that holds flags back is named by the log, the status, ready and every request', async () => {
    const cluster = await Deployment.of(consensus, holding)
    const warnings = []
    const logger = { ...silentLogger, child: () => logger, warn: (fields) => warnings.push(fields.reason) }
    const [a, b] = await reopen(cluster, holding, ...quorum.map((one) => ({ ...one, logger })))
    await cluster.world.pass(10_000)
    const step = 'held back by a (a limit on flags: restart it without --flags-up-to'
    const events = []
    const watch = b.store.watch({ key: 'k', fromRevision: 1 })
    void watch.next().then((event) => events.push(event))
    await a.store.put('k', 'v')
    const limit = { timeoutMs: 500 }
    await expect(b.ready(limit)).rejects.toMatchObject(heldBy(step))
    await expect(b.store.put('k', 'w', limit)).rejects.toMatchObject({ message: expect.stringContaining(step) })
    for (const consistency of ['linearizable', 'committed'])
      await expect(b.store.get('k', { consistency, ...limit })).rejects.toMatchObject(heldBy(step))
    expect(b.status()).toMatchObject({ ready: false, waiting: expect.stringContaining(step) })
    expect(warnings).toContainEqual(expect.stringContaining(step))
    expect([...has(b, 24), events.length]).toEqual([false, 0])
    await cluster.restart(0)
    expect([(await b.store.get('k')).text(), events.length]).toEqual(['v', 1])
  })

  test.each([0, quorum.length])('running member %i of a release that is too old is not absent', async (at) => {
    const cluster = await Deployment.of(consensus, ancient)
    const name = 'abcd'[at]
    makeTooOld(name)
    const nodes = await reopen(cluster, ...quorum.toSpliced(at, 0, ancient))
    await cluster.world.pass(20_000)
    expect(has(nodes[1], 13)).toEqual([false])
    expect(nodes[1].status().waiting).toContain(`held back by ${name} (a release before 0.5.0`)
    await nodes[at].close({ transfer: false })
    await nodes[1].ready({ timeoutMs: 20_000 })
  })

  test('a member whose link comes up late is not absent', async () => {
    const cluster = await Deployment.of(consensus, holding)
    const [a] = await reopen(cluster, ...quorum)
    await cluster.world.pass(3_500)
    cluster.nodes.push(await cluster.world.open(last, holding))
    await cluster.world.pass(10_000)
    expect(has(a, 24)).toEqual([false])
  })

  test('a client of a holding member moves on to one that serves', async () => {
    const cluster = await Deployment.of(consensus, holding)
    await reopen(cluster, ...quorum, holding)
    await using client = await cluster.world.connect('a', 'b', last)
    await client.store.put('k', 'v', { timeoutMs: 20_000 })
    expect(has(cluster.nodes[0], 24)).toEqual([false])
  })

  test.each([
    ['scheduled', { everyMs: 5_000 }],
    ['continuous', { continuousMs: 1_000 }],
  ])('a holding member makes %s backups', async (_, schedule) => {
    const cluster = await Deployment.of(consensus, holding)
    const backup = { dir: 'backups', ...schedule }
    // Virtual time would not wait for its imports.
    await backupPlanOf(backup, 0)
    await reopen(cluster, { ...updated, backup }, ...quorum.slice(1), holding)
    await cluster.world.pass(8_000)
    expect(cluster.nodes[0].status()).toMatchObject({ ready: false, backup: { last: { member: 'a' } } })
  })

  test('no write of a client overtakes one that was held', async () => {
    const cluster = await Deployment.of(consensus, holding)
    const [a] = await reopen(cluster, ...quorum)
    await using client = await cluster.world.connect('a')
    const first = client.store.put('k', 'first')
    await a.ready()
    await Promise.all([first, client.store.put('k', 'second')])
    expect((await client.store.get('k')).text()).toBe('second')
  })

  test('a member without WebAssembly serves, and keeps only that flag off', async () => {
    const cluster = await Deployment.of(consensus, { webAssembly: false })
    await cluster.follower.store.put('k', 'v')
    expect(has(cluster.follower, 8, 26, 27)).toEqual([false, true, true])
  })

  test('an old backup of the other protocol is restored with the baseline', async () => {
    const cluster = await Deployment.of(consensus === 'bft' ? 'raft' : 'bft', { flagsUpTo: 17 }, 1)
    await cluster.follower.store.put('k', 'v')
    const files = cluster.world.disk('restored')
    await files.makeDirectory('backups')
    await saveBackup(files, 'backups/1', cluster.follower.admin.snapshot(), {})
    await restoreSnapshot({ files, file: 'backups/1', dataDir: 'data', name: 'restored', listen: 'restored:1' })
    await using node = await cluster.world.open('restored', { ...updated, consensus })
    expect([(await node.store.get('k')).text(), ...has(node, 26, 27)]).toEqual(['v', true, false])
  })
})

test('a client of a member that waits for its first state moves on', async () => {
  const { follower, nodes, world } = await Deployment.of('raft', updated)
  await follower.admin.addMember('d', 'd:1', { learner: true })
  for (const name of 'abc') world.network.delay(name, 'd', 100)
  const joiner = await world.open('d', { join: ['a:1'] })
  nodes.push(joiner)
  await world.until(() => joiner.status().leader !== '')
  for (const name of 'abc') world.network.block(name, 'd', 'blackhole')
  world.network.block('client', 'a', 'blackhole')
  await using client = await connect({ endpoints: ['d:1', 'a:1'], followLeader: false, ports: world.clientPorts })
  world.network.heal('client', 'a')
  await client.store.put('k', 'v')
  expect(joiner.status().appliedIndex).toBe(0)
})

test('a holding leader hands over to the member that serves', async () => {
  const cluster = await Deployment.of('raft', holding)
  const [a, , c] = await reopen(cluster, updated, updated, holding)
  await cluster.world.until(() => c.status().role === 'leader')
  await c.admin.transferLeadership('a')
  await cluster.world.pass(3_000)
  expect(a.status().leader).toBe('c')
})

test('a member takes over from a leader that would wait for an absent member', async () => {
  const cluster = await Deployment.of('raft', holding)
  makeWaitForAbsent('a')
  const [a, b] = await reopen(cluster, { flagsUpTo: 26 }, updated)
  await cluster.world.until(() => a.status().leader !== '')
  await a.admin.transferLeadership('a')
  await b.ready({ timeoutMs: 8_000 })
  expect(b.status().role).toBe('leader')
})

test('on BFT, a member names the absent member for which an older voter waits', async () => {
  const cluster = await Deployment.of('bft', holding)
  makeWaitForAbsent('a')
  const [, b] = await reopen(cluster, { flagsUpTo: 26 }, updated, updated)
  await expect(b.ready({ timeoutMs: 10_000 })).rejects.toMatchObject(heldBy('held back by d (away'))
})

test('logins, backups and changes of members pass the gate', async () => {
  const cluster = await Deployment.of('raft', holding)
  const { auth } = cluster.follower
  await auth.userAdd('root', { password: 'secret' })
  await auth.userGrantRole('root', 'root')
  await auth.enable()
  await reopen(cluster, updated, updated, holding)
  await cluster.world.pass(3_000)
  const ports = cluster.world.clientPorts
  await using root = await connect({ endpoints: ['a:1'], user: 'root', password: 'secret', followLeader: false, ports })
  expect(await root.admin.status()).toMatchObject({ name: 'a', ready: false })
  const folder = mkdtempSync(join(tmpdir(), 'nitrostate-baseline-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  expect(await saveSnapshot(cluster.nodes[0], join(folder, 'backup'))).not.toHaveProperty('warning')
  const { session, store } = cluster.nodes[0]
  await using claim = await session()
  for (const key of [`${backupKeyPrefix}maker`, `${oidcKeyPrefix}ada`]) {
    await store.putIfAbsent(key, 'a', { lease: claim.lease })
    await store.update(key, () => 'b')
    await store.delete(key)
  }
  await root.admin.removeMember('c')
  await root.store.put('k', 'v')
})

test('the etcd gateway of a holding member can renew leases', async () => {
  const cluster = await Deployment.of('raft', holding)
  const { id } = await cluster.follower.leases.grant({ ttlMs: 60_000 })
  const [a] = await reopen(cluster, updated, updated, holding)
  const { time } = cluster.world
  const backend = new Backend({ node: () => a, clock: time, scheduler: time, crypto: nodeCrypto }, () => undefined)
  await backend.loadLeaseIds(5_000)
  const renewals = new Renewals(backend)
  expect([await renewals.renew(a.leases, id, 5_000), a.status().ready]).toEqual([expect.closeTo(60, -1), false])
  expect(await backend.leaseRemainingMs(id, 5_000)).toBeGreaterThan(59_000)
})

test('a held request is answered as soon as the gate opens', async () => {
  const cluster = await Deployment.of('raft', holding)
  const [a] = await reopen(cluster, updated, updated)
  const { time } = cluster.world
  const timeOf = (request) => request.then(() => time.monotonicMs())
  const [readyMs, readMs] = await Promise.all([timeOf(a.ready()), timeOf(a.store.get('k'))])
  expect(readMs - readyMs).toBeLessThan(20)
})

test('a signed request is held', async () => {
  const cluster = new VerifiedCluster(new World(50))
  onTestFinished(() => cluster.stop())
  await cluster.form(holding)
  await using client = await cluster.connect()
  await client.store.put('k', 'v')
  await Promise.all(cluster.nodes.map((node) => node.close()))
  cluster.nodes = await Promise.all(['a', 'b', 'c'].map((name) => cluster.world.open(name, updated)))
  await expect(client.store.put('k', 'w', { timeoutMs: 3_000 })).rejects.toThrow('flags up to 26')
  await client.store.put('k', 'x')
})

test('an endless call at the end of an old log is skipped behind the gate', async () => {
  const { all, blockedAt, call, isCounted, node } = await started('raft', 3, 10)
  void call()
  const place = await blockedAt()
  all.lastFlags.clear()
  for (const name of all.names) all.member(name).kill()
  all.startAll()
  await blockedAt()
  expect(node().status().active).not.toContain('flag 26')
  expect(await all.answer(node().admin.skipCall(...place))).toBe(true)
  expect([await isCounted(), ...has(node(), 26)]).toEqual([false, true])
})

test('a limit below the baseline is refused with the upgrade step', async () => {
  const step = /flagsUpTo is 25, but this release needs the flags up to 26: remove it.*webAssembly: false/
  await expect(openNode({ flagsUpTo: 25 })).rejects.toThrow(step)
  const all = virtualCluster(1, { seed: 1 })
  all.member('n1').flagsUpTo = 25
  expect(() => all.startAll()).toThrow(step)
})
