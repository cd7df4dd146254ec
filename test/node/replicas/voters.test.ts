/** How the votes follow replicas that come and go. */
import { describe, expect, test } from 'vitest'
import { silentMetrics } from '../../../base/index.ts'
import { runInHarness } from '../../cli/harness.ts'
import type { Program } from '../../../execution/index.ts'
import type { NodeOptions } from '../../../src/node/index.ts'
import { SimulatedInterrupter } from '../../../src/testing/ports/interrupter.ts'
import { simulatedSharing } from '../../../src/testing/ports/secret-sharing.ts'
import { Replicas } from './world.ts'

class Fleet extends Replicas {
  get hosts(): string[] {
    return [...this.nodes.keys()]
  }

  withRole(...roles: string[]): string[] {
    return this.hosts.filter((host) => roles.includes(this.at(host).status().role)).toSorted()
  }

  get leader(): string {
    return this.withRole('leader')[0]!
  }

  get follower(): string {
    return this.withRole('follower')[0]!
  }

  /** The hosts of the members in the leader's table. */
  async listed(role?: string): Promise<string[]> {
    const members = await this.at(this.leader).admin.members()
    return members
      .filter((one) => one.role === (role ?? one.role))
      .map(({ name }) => name.split('-')[0]!)
      .toSorted()
  }

  async timed(work: Promise<unknown>): Promise<number> {
    const startedMs = this.time.monotonicMs()
    await work
    return this.time.monotonicMs() - startedMs
  }

  /** Closes replicas together, and returns how long that took. */
  close(...hosts: string[]): Promise<number> {
    return this.timed(
      Promise.all(
        hosts.map((host) =>
          this.at(host)
            .close()
            .then(() => this.nodes.delete(host)),
        ),
      ),
    )
  }

  /** Writes through a replica until `work` ends. Rejects if a write fails. */
  async underLoad<T>(host: string, work: Promise<T>): Promise<T> {
    const state = { isDone: false }
    const done = work.finally(() => (state.isDone = true))
    do await this.pass(50).then(() => this.at(host).store.put('k', 'v', { timeoutMs: 1_000 }))
    while (!state.isDone)
    return done
  }
}

async function expectKey(world: Fleet, key: string): Promise<void> {
  const { draws } = world.at(world.hosts[0]!)
  await draws.draw(`at ${world.time.monotonicMs()}`)
  expect(await draws.key()).toBe(key)
  expect(world.lines.filter((line) => /before the handover|new authority/.test(line))).toEqual([])
}

/** The voters a, b and c, and some learners. */
async function fleet(learners = '', options: NodeOptions = {}): Promise<Fleet> {
  const world = new Fleet(options)
  await world.run('a', 'b', 'c')
  await world.run(...learners.split(''))
  return world
}

describe('stopping in order', () => {
  test.each([0, 130, 450])(
    'all voters and a learner stop %i ms apart, and nothing is lost (hashicorp/consul#3472)',
    async (gapMs) => {
      const world = await fleet('defg')
      const key = await world.at('a').draws.key()
      const closing = ['a', 'g', 'b', 'c'].map((host, at) => world.pass(at * gapMs).then(() => world.close(host)))
      await world.underLoad('d', Promise.all(closing))
      expect(await world.listed('voter')).toEqual(['d', 'e', 'f'])
      await world.kill(world.leader)
      await expectKey(world, key)
      await world.run('h')
    },
  )

  test.each([1, 3])('a rollout with %i voters keeps the key of draws', async (voters) => {
    const world = await fleet('', { voters })
    const key = await world.at('a').draws.key()
    for (const next of ['d', 'e', 'f', 'g']) {
      await world.run(next)
      await world.underLoad(next, world.close(world.hosts[0]!))
      expect(world.withRole('leader', 'follower')).toHaveLength(voters)
    }
    await expectKey(world, key)
  })

  test('demoted voters stay until they have dealt the key of draws, even if that is slow', async () => {
    const world = new Fleet()
    const quick = simulatedSharing()
    let dealMs = 2_000
    const slow: typeof quick = { ...quick, deal: (task) => world.pass(dealMs).then(() => quick.deal(task)) }
    for (const host of ['a', 'b', 'c']) await world.start(host, { ports: { sharing: async () => slow } })
    await world.ready('a', 'b', 'c')
    const key = await world.at('a').draws.key()
    dealMs = 8_000
    await world.run('d', 'e', 'f')
    await world.close('a', 'b', 'c')
    await expectKey(world, key)
  })

  test('the last holders stay beyond their usual deadline while every phase of the dealing is slow', async () => {
    const world = await fleet()
    const key = await world.at('a').draws.key()
    const quick = simulatedSharing()
    let stepMs = 0
    const late = <T>(run: () => Promise<T>) => world.pass(stepMs).then(run)
    const slow: typeof quick = {
      ...quick,
      open: () => late(() => quick.open()),
      join: (task) => late(() => quick.join(task)),
    }
    for (const host of ['d', 'e', 'f']) await world.start(host, { ports: { sharing: async () => slow } })
    await world.ready('d', 'e', 'f')
    stepMs = 15_000
    void world.pass(40_000).then(() => (stepMs = 0))
    expect(await world.close('a', 'b', 'c')).toBeGreaterThan(40_000)
    await expectKey(world, key)
  })

  test('a dealing waits for a slow successor, so that the key survives the next crash', async () => {
    const world = await fleet()
    const key = await world.at('a').draws.key()
    const quick = simulatedSharing()
    const slow: typeof quick = { ...quick, join: (task) => world.pass(3_000).then(() => quick.join(task)) }
    await world.start('d', { ports: { sharing: async () => slow } })
    await world.ready('d')
    expect(await world.close('a')).toBeLessThan(10_000)
    await world.kill('b')
    await expectKey(world, key)
  })

  test('a voter without a successor stops quickly, and is swapped as soon as one appears', async () => {
    const world = await fleet()
    expect(await world.close(world.leader)).toBeLessThan(1_500)
    expect(await world.listed('voter')).toEqual(['a', 'b', 'c'])
    expect(await world.timed(world.run('d'))).toBeLessThan(5_000)
    expect(await world.listed('voter')).toEqual(world.hosts.toSorted())
  })

  test('all replicas stop at once, and come back as they were', async () => {
    const world = await fleet('d')
    expect(await world.close(...world.hosts)).toBeLessThan(200)
    await world.run('a', 'b', 'c', 'd')
    expect(await world.listed('voter')).toEqual(['a', 'b', 'c'])
  })

  test('a replica without a quorum stops at once, and says after a restart whom it waits for', async () => {
    const world = await fleet('d')
    await world.kill('a', 'b')
    expect(await world.close('c')).toBeLessThan(200)
    const node = await world.start('c')
    await expect(node.ready({ timeoutMs: 3_000 })).rejects.toThrow(/waiting for the voters a-\w+ at a:1, b-/)
  })

  test('a replica that the leader does not hear stops at its deadline', async () => {
    const world = await fleet('d')
    world.network.partition('d', world.leader)
    expect(await world.close('d')).toBeLessThan(7_500)
    expect(world.lines).toContainEqual(expect.stringContaining('d stopping before the handover is complete'))
  })

  test('four of seven founders stop before they are demoted', async () => {
    const world = new Fleet()
    await Promise.all('abcdefg'.split('').map((host) => world.start(host)))
    await world.until(() => world.withRole('leader').length > 0)
    await world.close(world.leader, ...world.hosts.filter((host) => host !== world.leader).slice(-3))
    await world.ready(...world.hosts)
    expect(await world.listed('voter')).toEqual(world.hosts.toSorted())
  })
})

describe('dead replicas', () => {
  test('a newcomer is ready only when it has the vote of a killed voter, so that the next one may be killed', async () => {
    const world = await fleet()
    const key = await world.at('a').draws.key()
    await world.kill('a')
    const node = await world.start('d')
    await expect(node.ready({ timeoutMs: 8_000 })).rejects.toThrow(/the vote of a-\w+ to move to a learner \(d-/)
    expect([node.status().ready, world.at('b').status().ready]).toEqual([false, true])
    await node.ready({ timeoutMs: 7_000 })
    await world.kill('b')
    await expectKey(world, key)
  })

  test('a dead voter is removed only after it was swapped', async () => {
    const world = await fleet('', { removeAfterMs: 3_000 })
    await world.at('a').draws.key()
    await world.kill('a')
    await world.pass(15_000)
    expect(await world.listed('voter')).toEqual(['a', 'b', 'c'])
    await world.run('d')
    await world.pass(1_000)
    expect(await world.listed()).toEqual(['b', 'c', 'd'])
  })

  test('a founder that dies before any flag is active is replaced', async () => {
    const world = new Fleet()
    await Promise.all(['a', 'b', 'c'].map((host) => world.start(host)))
    while (world.withRole('bootstrapping').length > 0) await world.pass(1)
    expect(world.at('a').status().active).toEqual([])
    await world.kill(world.follower)
    await world.run('d')
    expect(await world.listed('voter')).toEqual(world.hosts.toSorted())
  })

  test('a dead learner holds back neither a new program nor the skipping of an endless call', async () => {
    const world = await fleet('d')
    await world.kill('a', 'b', 'c', 'd')
    const interrupter = new SimulatedInterrupter()
    const loop: Program = { name: 'loop', version: 1, methods: { run: () => (interrupter.spend(Infinity), null) } }
    await Promise.all(['a', 'b', 'c'].map((host) => world.start(host, { programs: [loop], ports: { interrupter } })))
    await world.pass(15_000)
    await expect(world.at('a').programs.call('loop', 'run', null)).rejects.toMatchObject({ code: 'CallInterrupted' })
  })

  test('a call is not skipped if a learner may have completed it before it was cut off', async () => {
    const world = new Fleet()
    const isolate = () => ['a', 'b', 'c'].forEach((host) => world.network.partition('d', host))
    for (const host of ['a', 'b', 'c', 'd']) {
      const interrupter = new SimulatedInterrupter()
      const run = () => (host === 'd' ? isolate() : interrupter.spend(Infinity), null)
      if (host === 'd') await world.ready('a')
      await world.start(host, { programs: [{ name: 'loop', version: 1, methods: { run } }], ports: { interrupter } })
    }
    await world.ready('d')
    await expect(world.at('a').programs.call('loop', 'run', null)).rejects.toMatchObject({ code: 'Timeout' })
    expect(world.at('a').status().waiting).toContain('there is no report from d-')
  })
})

describe('who votes', () => {
  test('only listed replicas get votes, and a changed list moves them', async () => {
    const world = await fleet('d', { discover: ['a:1', 'b:1', 'c:1'] })
    await world.close('a')
    expect(await world.listed('voter')).toEqual(['a', 'b', 'c'])
    await world.close('b', 'c', 'd')
    world.usual = { ...world.usual, discover: ['b:1', 'c:1', 'd:1'] }
    await world.run('a', 'b', 'c', 'd')
    await world.pass(5_000)
    expect(await world.listed('voter')).toEqual(['b', 'c', 'd'])
  })

  test.each([
    ['IP address', ['10.0.0.1', '10.0.0.2', '10.0.0.3'], 5_000],
    ['name, whose record may be stale,', ['a', 'b', 'c'], 60_000],
  ])('an unlisted replica gets ready once a listed %s has long been silent', async (_, hosts, silenceMs) => {
    const world = new Fleet({ discover: hosts.map((host) => `${host}:1`) })
    await world.run(...hosts)
    await world.kill(world.follower)
    const node = await world.start('d')
    await world.pass(silenceMs - 1_000)
    expect(node.status().ready).toBe(false)
    await world.pass(5_000)
    expect(node.status()).toMatchObject({ ready: true, role: 'learner' })
  })

  test('a replica in another zone gets a vote after a minute', async () => {
    const world = await fleet('', { zone: 'east' })
    const node = await world.start('d', { zone: 'west' })
    await world.pass(50_000)
    expect(node.status().role).toBe('learner')
    await world.pass(15_000)
    expect((await world.at('a').admin.members()).at(-1)).toMatchObject({ role: 'voter', zone: 'west' })
  })

  test('the new address of a member is recorded, even if a dead member has it too', async () => {
    const world = await fleet('de')
    await world.kill('d', 'e')
    await world.start('e', { name: 'd' }, 'd')
    await world.pass(8_000)
    expect((await world.at('a').admin.members()).slice(3).map(({ address }) => address)).toEqual(['e:1', 'e:1'])
  })

  test('an operator may remove a voter, but may promote only when a member runs without discover', async () => {
    const world = await fleet('de')
    const { admin } = world.at('a')
    await admin.removeMember(world.at('c').status().name)
    await world.kill('c')
    await world.pass(2_000)
    expect(await world.listed('voter')).toHaveLength(3)
    const [learner] = world.withRole('learner')
    const { name } = world.at(learner!).status()
    await expect(admin.promoteMember(name)).rejects.toThrow('raise the option voters')
    await world.close(learner!)
    await world.start(learner!, {
      name,
      discover: undefined,
      joinSecret: undefined,
      bootstrapExpect: undefined,
      tls: 'on',
    })
    await world.pass(3_000)
    await admin.promoteMember(name)
    await world.pass(3_000)
    expect(await world.listed('voter')).toHaveLength(4)
  })

  test('adding or replacing a member by hand is refused, and changes nothing', async () => {
    const world = await fleet('')
    const { admin } = world.at('a')
    await expect(admin.addMember('x', 'x:1')).rejects.toThrow('start a replica')
    await expect(admin.replaceMember(world.at('b').status().name)).rejects.toThrow('start a replica')
    expect((await admin.members()).map(({ role }) => role)).toEqual(['voter', 'voter', 'voter'])
  })

  test('the metrics count a learner that has stopped as departed, but not a voter', async () => {
    const world = await fleet('d')
    const gauges = new Map<string, number>()
    await world.start('e', { metrics: { ...silentMetrics, set: (name, value) => gauges.set(name, value) } })
    const peers = async () => {
      await world.pass(3_000)
      return ['', '_connected', '_departed'].map((end) => gauges.get(`nitrostate_network_peers${end}`))
    }
    expect(await peers()).toEqual([4, 4, 0])
    await world.close('d')
    expect(await peers()).toEqual([4, 3, 1])
    await world.kill('c')
    expect(await peers()).toEqual([4, 2, 1])
  })

  test('health --cluster passes over a departed learner, but not over an absent voter', async () => {
    const world = await fleet('d')
    const { name } = world.at('d').status()
    const health = async (...down: string[]) => {
      await world.pass(3_000)
      const members = await world.at('a').admin.members()
      return runInHarness(['health', '--cluster'], { admin: { members: async () => members }, down })
    }
    expect(await health('d:1')).toMatchObject({ code: 5 })
    await world.close('d')
    expect(await health('d:1')).toMatchObject({ code: 0, err: expect.stringContaining(name) })
    await world.kill('c')
    expect(await health('c:1', 'd:1')).toMatchObject({ code: 5 })
  })
})
