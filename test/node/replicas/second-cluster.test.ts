import { describe, expect, it } from 'vitest'
import { silentMetrics } from '../../../base/index.ts'
import { defineProgram } from '../../../execution/index.ts'
import { Identity, connect, enter } from '../../../src/client/index.ts'
import { decodeInvite } from '../../../src/identity/index.ts'
import { rpcErrorOf } from '../../../src/platform/gateway/etcd/rpc/errors.ts'
import { put } from '../../../src/store/index.ts'
import { simulatedCertificates } from '../../../src/testing/ports/certificates.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { Replicas } from './world.ts'

const [first, second] = [
  ['a', 'b', 'c'],
  ['x', 'y', 'z'],
]
const soon = { timeoutMs: 2_000 }
const refusal = /has met a second one .* refuses writes .* Choose the cluster .*clear-alarm/

/** Founds two clusters, of which DNS shows each replica only its own. */
async function apart(options = {}, others = second, otherOptions = {}) {
  const world = new Replicas(options)
  world.dns = (asker) => (others.includes(asker) ? others : first)
  await Promise.all([
    ...first.map((host) => world.start(host)),
    ...others.map((host) => world.start(host, otherOptions)),
  ])
  await world.ready(...first, ...others)
  return world
}

async function meet(world: Replicas) {
  world.dns = () => [...world.nodes.keys()]
  await world.pass(13_000)
  return world
}

/** The first cluster has three members. The other has one, and is started with three `voters`. */
async function besideSingleNode() {
  const world = await apart({}, ['x'], { voters: 1, bootstrapExpect: 1 })
  await world.kill('x')
  await world.run('x')
  return meet(world)
}

async function writing(world: Replicas) {
  const writes = [...world.nodes].map(([host, { store }]) =>
    store.put('probe', '', soon).then(
      () => host,
      () => '',
    ),
  )
  return (await Promise.all(writes)).toSorted().join('')
}

const alarmed = (world: Replicas) =>
  [...world.nodes.keys()]
    .filter((host) => world.at(host).status().secondCluster !== undefined)
    .toSorted()
    .join('')

describe('two clusters behind one name', () => {
  it('refuse every kind of write with the cause and the step, and serve reads and operators', async () => {
    const counter = defineProgram({ name: 'counter', version: 1, methods: { count: () => 1 } })
    const world = await apart({ programs: [counter] })
    const { admin, draws, engine, store, sync } = world.at('b')
    await store.put('seat', 'sold')
    await meet(world)
    const writes = [
      () => store.put('seat', '', soon),
      () => store.put('seat', '', { ...soon, ttlMs: 5_000 }),
      () => store.putIfAbsent('other', '', soon),
      () => store.add('count', 1, soon),
      () => store.delete('seat', soon),
      () => store.deleteRange({ start: '\0n_backups/progress/', end: 'z' }, soon),
      () => store.txn().else(put('seat', '')).commit(soon),
      () => sync.tryLock('job', soon),
      () => draws.draw('lot', soon),
      () => engine.command('nitro queues', 'exchange', new Uint8Array(), soon),
      () => engine.command('counter', 'count', new Uint8Array(), soon),
    ]
    for (const write of writes) await expect(write(), String(write)).rejects.toThrow(refusal)
    expect(rpcErrorOf(await writes[0]().catch((error) => error)).message).toMatch(refusal)
    expect(await writing(world)).toBe('')
    expect((await store.get('seat'))?.text()).toBe('sold')
    expect((await store.txn().commit()).succeeded).toBe(true)
    expect(await admin.status()).toMatchObject({ ready: true, secondCluster: { refusesWrites: true } })
    await expect(admin.clearAlarm()).rejects.toThrow(/can be cleared in \d+ s/)
  })

  it('let a new user in, whose client reads, and is told why it cannot write', async () => {
    const world = await meet(await apart())
    const certificates = simulatedCertificates(new SeededRandom(2))
    const ports = { ...world.clientPorts, resolve: async (host: string) => (host === 'peers' ? first : [host]) }
    const invite = decodeInvite((await world.at('a').trust.invite({ user: 'ada', role: 'root' })).invite)
    const content = await enter(invite, certificates, ports)
    const identity = new Identity(content, { certificates, wallMs: () => world.clock.wallMs() })
    await using client = await connect({ endpoints: content.endpoints, identity, ports })
    expect(await client.store.get('seat')).toBeUndefined()
    await expect(client.store.put('seat', 'sold', soon)).rejects.toThrow(refusal)
  })

  it('keep the edits of a document, and store them when writes resume', async () => {
    const world = await apart()
    await using doc = await world.at('a').store.doc('notes')
    await meet(world)
    const receipt = doc.change((draft) => draft.text('title').insert(0, 'hello'))
    await world.pass(15_000)
    expect(await Array.fromAsync(world.at('b').store.docs())).toEqual([])
    await world.kill(...second)
    await world.pass(70_000)
    await receipt.anchored()
    expect(await Array.fromAsync(world.at('b').store.docs())).toHaveLength(1)
  })

  it('take the locks from their holders, and keep the keys of other leases', async () => {
    const world = await apart()
    const { leases, store, sync } = world.at('a')
    const session = await world.at('a').session({ ttlMs: 6_000 })
    const holder = await world.at('a').session({ ttlMs: 6_000 })
    await store.put('present', '', { lease: session.lease })
    const locks = [await sync.lock('job', { session: holder }), await world.at('x').sync.lock('job')]
    await meet(world)
    const renewals = await Promise.allSettled([holder, session].map(({ lease }) => leases.keepAlive(lease)))
    await world.pass(20_000)
    for (const { signal } of locks) expect(signal.aborted).toBe(true)
    expect(holder.signal.reason.message).toMatch(refusal)
    expect(renewals.map(({ status }) => status)).toEqual(['rejected', 'fulfilled'])
    expect(await store.get('present')).toBeDefined()
  })

  it('go on making scheduled backups', async () => {
    const world = await meet(await apart({ backup: { dir: 'backups', everyMs: 60_000 } }))
    const last = () => world.at('a').status().backup?.last?.timeMs ?? 0
    const before = last()
    await world.pass(70_000)
    expect(last()).toBeGreaterThan(before)
  })

  it('both refuse if only one follower of each reaches the other, and only one DNS answer names it', async () => {
    const world = await apart()
    const [one, other] = [first, second].map((hosts) => hosts.find((host) => world.at(host).status().role !== 'leader'))
    for (const a of first) for (const b of second) if (a !== one || b !== other) world.network.partition(a, b)
    const { dns } = world
    world.dns = (asker) => (asker === one ? [...first, other] : dns(asker))
    await world.pass(13_000)
    expect(await writing(world)).toBe('')
    await world.pass(90_000)
    expect(await writing(world)).toBe('')
  })

  it('resume a minute after DNS has stopped leading from one to the other', async () => {
    const world = await apart()
    const { dns } = world
    await meet(world)
    world.dns = dns
    await world.pass(50_000)
    expect(await writing(world)).toBe('')
    await world.pass(15_000)
    expect(await writing(world)).toBe('abcxyz')
    expect(alarmed(world)).toBe('abcxyz')
  })

  it('still refuse after a restart of all members', async () => {
    const world = await meet(await apart())
    await world.kill(...first, ...second)
    await world.run(...first)
    expect(await writing(world)).toBe('')
    await world.pass(60_000)
    expect(await writing(world)).toBe('abc')
  })

  it('resume together although a member has restarted during the last minute', async () => {
    const world = await meet(await apart())
    await world.pass(10_000)
    await world.kill(...second)
    await world.pass(40_000)
    await world.kill('c')
    await world.run('c')
    await world.pass(22_000)
    expect(await writing(world)).toBe('abc')
    await world.at('c').admin.clearAlarm()
  })

  it('keep the alarm through restarts and replacements of the chosen one, until it is cleared', async () => {
    const gauges = new Map<string, number>()
    const world = await meet(await apart())
    await world.wipe(...second)
    await world.pass(30_000)
    await world.run(...second)
    await world.kill('c')
    await world.pass(32_000)
    expect(await writing(world)).toBe('abxyz')
    await world.kill('a', 'b', ...second)
    await world.start('a', { metrics: { ...silentMetrics, set: (name, value) => void gauges.set(name, value) } })
    await world.run('b', ...second, 'n')
    await world.pass(2_000)
    expect(alarmed(world)).toBe('abnxyz')
    expect(gauges.get('nitrostate_replicas_other_cluster')).toBe(1)
    await world.at('n').admin.clearAlarm()
    // This member was stopped during the pause.
    await world.run('c')
    await world.pass(2_000)
    expect(alarmed(world)).toBe('')
    expect(await writing(world)).toBe('abcnxyz')
    expect(gauges.get('nitrostate_replicas_other_cluster')).toBe(0)
  })
})

describe('a cluster behind a name', () => {
  it('goes on beside one with too few members, which stops itself until it is alone', async () => {
    const world = await besideSingleNode()
    expect(await writing(world)).toBe('abc')
    expect(alarmed(world)).toBe('x')
    expect(world.at('x').status()).toMatchObject({ ready: false, waiting: expect.stringMatching(refusal) })
    await world.kill(...first)
    await world.pass(63_000)
    expect(await writing(world)).toBe('x')
  })

  it('goes on beside the leftovers of one that has lost its majority', async () => {
    const world = await apart()
    await world.kill('y', 'z')
    await world.pass(5_000)
    await meet(world)
    expect(await writing(world)).toBe('abc')
  })

  it('goes on after a recovery into one replica, when a leftover of the old cluster comes back', async () => {
    const world = await besideSingleNode()
    await world.kill('a', 'b')
    await world.pass(66_000)
    expect(await writing(world)).toBe('x')
  })

  it('goes on beside one with another secret', async () => {
    const world = await meet(await apart({}, second, { joinSecret: 'x'.repeat(32) }))
    expect(await writing(world)).toBe('abcxyz')
  })
})
