import { describe, expect, it } from 'vitest'
import { Replicas, joinSecret } from './world.ts'

const list = { discover: ['a:1', 'b:1', 'c:1'] }
const clustersOf = (world: Replicas) => new Set([...world.nodes.values()].map((node) => node.status().clusterId))
const waitingOf = (world: Replicas, host: string) =>
  world
    .at(host)
    .ready({ timeoutMs: 15_000 })
    .then(
      () => 'ready',
      (error: Error) => error.message,
    )

describe('empty replicas', () => {
  it('found one cluster although each sees only its neighbour in DNS', async () => {
    const world = new Replicas()
    const hosts = ['a', 'b', 'c', 'd', 'e', 'f']
    world.dns = (asker) => hosts.slice(hosts.indexOf(asker), hosts.indexOf(asker) + 2)
    const startMs = world.clock.wallMs()
    await world.run(...hosts)
    expect(clustersOf(world).size).toBe(1)
    expect(world.at('a').status().name).toBe(`a-${world.at('a').status().incarnation.slice(0, 8)}`)
    expect(world.at('f').status().revision).toBeGreaterThan(startMs * 1_000)
  })

  it('wait for every listed address, and an unlisted replica joins afterwards', async () => {
    const world = new Replicas(list)
    for (const host of ['a', 'b', 'd']) await world.start(host)
    expect(await waitingOf(world, 'a')).toContain('waiting for c:1')
    expect(world.lines.join()).toContain('a waiting for other replicas {"reason":"waiting for c:1')
    await world.run('c')
    await world.ready('d')
    expect(world.at('d').status()).toMatchObject({ id: 4, role: 'learner' })
  })

  it('found nothing while a discovered address is silent', async () => {
    const world = new Replicas()
    world.dns = () => ['a', 'b', 'c', 'frozen']
    for (const host of ['a', 'b', 'c']) await world.start(host)
    expect(await waitingOf(world, 'a')).toContain('waiting for frozen:1')
    expect(clustersOf(world)).toEqual(new Set(['']))
  })

  it('found nothing beside a member without a leader, even one that the list does not name', async () => {
    const world = new Replicas(list)
    await world.run('a', 'b', 'c', 'd')
    await world.wipe('a', 'b', 'c')
    for (const host of ['a', 'b', 'c']) await world.start(host)
    expect(await waitingOf(world, 'a')).toContain('waiting for a leader in the cluster of d-')
    expect(await waitingOf(world, 'd')).toContain('waiting for the voters a-')
  })

  describe('on one machine', () => {
    const ports = [7411, 7412, 7413]
    const local = { discover: ports.map((port) => `localhost:${port}`), tickMs: 100, electionTimeoutMs: undefined }
    const startAt = (world: Replicas, port: number) =>
      world.start(`r${port}`, {
        listen: `localhost:${port}`,
        ports: { transport: world.network.transport('localhost') },
      })

    it('are ready within a second and a half of the last start', async () => {
      const world = new Replicas(local)
      for (const port of ports) {
        await world.pass(4_000)
        await startAt(world, port)
      }
      const startMs = world.clock.monotonicMs()
      await world.ready(...world.nodes.keys())
      expect(world.clock.monotonicMs() - startMs).toBeLessThan(1_500)
    })

    it.each([0, 1_000])('found nothing beside an unlisted member, whenever it surveys: %i', async (offsetMs) => {
      const world = new Replicas(local)
      for (const port of [...ports, 7414]) await startAt(world, port)
      await world.ready(...world.nodes.keys())
      await world.pass(offsetMs)
      await world.wipe('r7411', 'r7412', 'r7413')
      for (const port of ports) await startAt(world, port)
      expect(await waitingOf(world, 'r7411')).toContain('waiting for a leader in the cluster of r7414-')
    })
  })

  it.each(['bootstrap:intent-saved', 'bootstrap:before-form'])(
    'go on when a founder is replaced at %s',
    async (point) => {
      const world = new Replicas(list)
      const hooks = (at: string) => {
        if (at === point) throw new Error('crash')
      }
      for (const host of ['a', 'b']) await world.start(host)
      await (
        await world.start('c', { ports: { hooks } })
      ).stopped
      await world.wipe('c')
      await world.run('c')
      await world.ready('a', 'b')
      expect(clustersOf(world).size).toBe(1)
    },
  )

  it('are ready only with their first flags, which wait for a founder that has died', async () => {
    const world = new Replicas()
    const hosts = ['a', 'b', 'c', 'd']
    world.dns = () => hosts
    for (const host of hosts) await world.start(host)
    await world.until(() => hosts.every((host) => world.at(host).status().clusterId !== ''))
    await world.wipe('d')
    await world.ready('a')
    expect(world.at('a').status().active).toContain('flag 20')
  })

  it('name a wrong secret, and accept any secret that they share', async () => {
    const world = new Replicas()
    const next = 'x'.repeat(32)
    await world.run('a', 'b', 'c')
    await world.start('d', { joinSecret: next })
    expect(await waitingOf(world, 'd')).toContain('a:1 (it has another joinSecret)')
    expect(world.lines.filter((line) => line.startsWith('a refused a replica'))).toHaveLength(1)
    expect(await world.at('a').admin.members()).toHaveLength(3)
    await world.start('e', { joinSecret: [next, `\uFEFF${joinSecret}\r\n`] })
    expect(await waitingOf(world, 'e')).toBe('ready')
  })

  it('wait for a clock whose time would be too large a revision', async () => {
    const world = new Replicas({ discover: 'a:1', voters: 1 })
    let aheadMs = 1e13
    const clock = { ...world.clock, wallMs: () => world.clock.wallMs() + aheadMs }
    const node = await world.start('a', { ports: { clock } })
    await expect(node.ready({ timeoutMs: 7_000 })).rejects.toThrow('waiting for the clock to be set')
    aheadMs = 0
    await world.ready('a')
  })

  it('name a name that does not resolve', async () => {
    const world = new Replicas()
    world.dns = () => {
      throw new Error('ENOTFOUND')
    }
    await world.start('a')
    expect(await waitingOf(world, 'a')).toContain('the name peers, which does not resolve (ENOTFOUND)')
  })

  it('join neither of two clusters behind one name', async () => {
    const world = new Replicas({ voters: 1, bootstrapExpect: 1 })
    world.dns = (asker) => [asker]
    await world.run('a', 'b')
    world.dns = () => ['a', 'b', 'c']
    await world.start('c')
    expect(await waitingOf(world, 'c')).toContain('discover leads to 2 clusters')
    await world.pass(30_000)
    expect(world.lines.join()).toContain('a found another cluster')
  })

  it('learn their addresses if they listen on all interfaces', async () => {
    const world = new Replicas(list)
    for (const host of ['a', 'b', 'c', 'd']) await world.start(host, { advertise: '0.0.0.0:1' })
    await world.ready('a', 'b', 'c', 'd')
    expect((await world.at('d').admin.members()).map(({ address }) => address)).toEqual(['a:1', 'b:1', 'c:1', 'd:1'])
  })

  it('take the first free port of a list and its directory, and wait while there is none', async () => {
    const world = new Replicas({ discover: 'localhost:1, LOCALHOST:2,', voters: 1, listen: undefined })
    const worker = (name: string) =>
      world.start(name, { ports: { transport: world.network.transport('localhost') } }, 'disk')
    await Promise.all([worker('a'), worker('b')])
    await world.ready('a', 'b')
    expect(await world.disk('disk').list('data')).toEqual(['1', '2'])
    const { name, address } = world.at('b').status()
    const surplus = worker('c')
    await world.pass(1_000)
    expect(world.lines.join()).toContain('c waiting for a free port')
    await world.kill('b')
    expect((await surplus).status()).toMatchObject({ name, address })
  })

  it.each([
    [{ peers: { a: 'a:1' } }, 'discover and peers exclude each other'],
    [{ join: ['b:1'] }, 'discover and join exclude each other'],
    [{ invite: 'x' }, 'discover and invite exclude each other'],
    [{ consensus: 'bft' }, 'discover and consensus bft exclude each other'],
    [{ tls: 'off' }, 'discover and tls off exclude each other'],
    [{ discover: undefined }, 'joinSecret: has no use without discover'],
    [{ discover: '' }, 'discover: is empty'],
    [{ discover: 'dns:peers' }, '"dns:peers" is neither HOST:PORT nor dns:NAME:PORT'],
    [{ discover: 'peers:1' }, 'or write dns:NAME:PORT'],
    [{ discover: 'a:1,b:1,A:1' }, 'lists a:1 twice'],
    [list, 'bootstrapExpect: has no use with a list'],
    [{ joinSecret: undefined }, 'joinSecret: is missing'],
    [{ joinSecret: 'short' }, 'joinSecret: has 5 characters'],
    [{ voters: 2.5 }, 'voters: must be a whole number'],
    [{ voters: null }, 'from 1 to 9, not null'],
    [{ advertise: 'a:0' }, 'advertise: port 0 cannot be dialed'],
    [{ bootstrapExpect: 2 }, 'must be at least voters'],
    [{ onQuorumLoss: 'restart' }, 'must be wait or reset'],
    [{ onQuorumLoss: 'reset', bootstrapExpect: undefined }, 'reset needs bootstrapExpect or a list'],
    [{ listen: undefined }, 'a replica needs an address to listen on'],
  ] as const)('refuse the options %j', async (options, message) => {
    await expect(new Replicas().start('a', options as object)).rejects.toThrow(message)
  })
})
