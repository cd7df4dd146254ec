/** Members and clients before 0.5.0 are refused with the upgrade step. `npm run compat -- refusals` runs the real ones. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { version } from '../../base/index.ts'
import { clientHello, connectSession } from '../../net/index.ts'
import type { Hello } from '../../net/index.ts'
import { Environment } from '../../src/replica/discovery/environment.ts'
import { Handshakes } from '../../src/replica/members/handshakes.ts'
import { Replicas } from './replicas/world.ts'

/** How the hello of a Raft member of each release differs from that of this build. */
const hellos = {
  '0.1.0': { protocolMax: 1, capabilities: undefined, keys: undefined },
  '0.2.0': { capabilities: [1, 3] },
  '0.4.0': { capabilities: [1, 3, 4, 5, 6, 7, 8, 9] },
  '0.5.0': { capabilities: [1, 3, 4, 5, 6, 7, 8, 9, 14, 15, 17, 18] },
}
const step = 'upgrade the cluster to 0.5.0 first, or stop all members'
const refusal = { code: 'UnsupportedVersion', message: expect.stringContaining(step) }
const peers = { a: 'a:1', b: 'b:1', c: 'c:1' }

function plainWorld(): Replicas {
  const world = new Replicas()
  world.usual = { peers }
  return world
}

/** Lets the member on a host send the hellos of a release, until the returned function is called. */
function pretend(host: string, differences: Partial<Hello>): () => void {
  const real = Handshakes.prototype.plainHello
  const spy = vi.spyOn(Handshakes.prototype, 'plainHello').mockImplementation(function (channel) {
    const hello = real.call(this, channel)
    return hello.address === `${host}:1` ? { ...hello, release: undefined, ...differences } : hello
  })
  onTestFinished(() => spy.mockRestore())
  return () => spy.mockRestore()
}

async function restartAs(world: Replicas, host: string, differences: Partial<Hello>): Promise<() => void> {
  await world.kill(host)
  const upgrade = pretend(host, differences)
  await world.start(host)
  return upgrade
}

async function dial(world: Replicas, hello: Hello): Promise<Hello> {
  const link = await world.network.transport('client').dial('a:1', { timeoutMs: 1_000 })
  const session = await connectSession(link, hello, {
    scheduler: world.time,
    timeoutMs: 1_000,
    verify: () => undefined,
  })
  session.close()
  return session.remote
}

const linesOf = (world: Replicas, start: string) => world.lines.filter((line) => line.startsWith(start))
const findOld = (world: Replicas) => ['a', 'c'].map((host) => world.at(host).replica.links.isTooOld('b'))

test.each(['0.1.0', '0.2.0', '0.4.0'])(
  'a member of %s is refused whoever dials, and both sides log the step',
  async (release) => {
    const world = plainWorld()
    await world.run('a', 'b', 'c')
    await restartAs(world, 'b', hellos[release])
    await world.pass(20_000)
    expect(findOld(world)).toEqual([true, true])
    expect(world.at('b').replica.ended).toBe(false)
    for (const start of ['a refused a peer', 'c refused a peer', 'b refused by a peer'])
      expect(linesOf(world, start)[0]).toContain(step)
    expect(linesOf(world, 'c refused a peer')).toHaveLength(1)
  },
)

test('an old member counts as absent some time after it has stopped, and is linked once it is upgraded', async () => {
  const world = plainWorld()
  await world.run('a', 'b', 'c')
  const upgrade = await restartAs(world, 'b', hellos['0.4.0'])
  await world.until(() => !findOld(world).includes(false))
  await world.kill('b')
  await world.pass(11_000)
  expect(findOld(world)).toEqual([false, false])
  await world.start('b')
  await world.until(() => !findOld(world).includes(false))
  await world.kill('b')
  upgrade()
  await world.run('b')
  await world.pass(1_500)
  expect(findOld(world)).toEqual([false, false])
})

test('an old process that only has the name of an absent member does not stand for it', async () => {
  const world = plainWorld()
  await world.run('a', 'b', 'c')
  await world.kill('b')
  pretend('b', hellos['0.4.0'])
  await world.start('b', {}, 'an empty disk')
  await world.pass(5_000)
  expect(linesOf(world, 'c refused a peer')[0]).toContain(step)
  expect(findOld(world)).toEqual([false, false])
})

test('an old hello in plain text says nothing about a member of a cluster that requires TLS', async () => {
  const world = new Replicas()
  await world.run('a', 'b', 'c')
  const hello = { ...world.at('b').replica.handshakes.hello('control'), ...hellos['0.4.0'], release: undefined }
  const { handshakes, links } = world.at('a').replica
  expect(handshakes.checkPeer({ hello, security: undefined, hasDialed: true })).toMatchObject(refusal)
  expect(links.isTooOld(hello.name)).toBe(false)
})

test('a member of 0.5.0 is linked, serves clients, and gets every capability that it looks for', async () => {
  const world = plainWorld()
  pretend('b', hellos['0.5.0'])
  await world.run('a', 'b', 'c')
  await using client = await world.connect('b')
  await client.store.put('key', 'value')
  expect(findOld(world)).toEqual([false, false])
  expect(world.at('b').replica.links.helloOf('a')).toMatchObject({
    release: version,
    capabilities: expect.arrayContaining(hellos['0.5.0'].capabilities),
  })
})

test('a refusal for another reason names both releases if they differ', async () => {
  const world = plainWorld()
  await world.run('a', 'b', 'c')
  await restartAs(world, 'b', { ...hellos['0.5.0'], flags: ['another machine'] })
  await world.pass(2_000)
  expect(linesOf(world, 'a refused a peer')[0]).toContain(`b runs 0.5.0, and a runs ${version}`)
})

test('a client fails at an old member with the step, but passes on to a newer one', async () => {
  const world = plainWorld()
  await world.run('a', 'b', 'c')
  await restartAs(world, 'b', hellos['0.4.0'])
  await expect(world.connect('b')).rejects.toMatchObject(refusal)
  for (let round = 0; round < 4; round++) {
    await using client = await world.connect('b', 'c')
    await client.store.put('key', 'value')
  }
})

test('a new member does not join an old cluster', async () => {
  const world = plainWorld()
  pretend('a', hellos['0.4.0'])
  await world.start('a', { peers: { a: 'a:1' } })
  const joiner = await world.start('b', { peers: undefined, join: ['a:1'] })
  await expect(joiner.ready()).rejects.toMatchObject(refusal)
})

test('a client of 0.1.0 is refused and logged once, unlike one of 0.5.0 that sends no capabilities', async () => {
  const world = plainWorld()
  await world.run('a', 'b', 'c')
  const unnamed = { ...clientHello('shop', new Uint8Array(16)), release: undefined }
  const advice = { code: 'UnsupportedVersion', message: expect.stringContaining(`nitrostate to ${version}`) }
  for (let round = 0; round < 2; round++)
    await expect(dial(world, { ...unnamed, protocolMax: 1 })).rejects.toMatchObject(advice)
  expect(linesOf(world, 'a refused a client')).toEqual([expect.stringContaining('shop')])
  expect(await dial(world, unnamed)).toMatchObject({ name: 'a' })
})

test('an old replica is not removed, which would make it set its data aside', async () => {
  const world = new Replicas({ removeAfterMs: 20_000 })
  await world.run('a', 'b', 'c')
  await restartAs(world, 'b', { capabilities: [...hellos['0.4.0'].capabilities, 10] })
  await world.run('d')
  await world.pass(60_000)
  expect(world.at('b').replica.ended).toBe(false)
  expect(await world.at('a').admin.members()).toHaveLength(4)
  expect(linesOf(world, 'b refused by a peer')[0]).toContain(step)
})

test('a replica of 0.3.0, which names no environment, founds no cluster with newer ones, and all say why', async () => {
  const world = new Replicas()
  const real = Environment.prototype.describe
  using _ = vi.spyOn(Environment.prototype, 'describe').mockImplementation(function (greeting) {
    return this.options.self().address === 'b:1' ? greeting : real.call(this, greeting)
  })
  await Promise.all(['a', 'b', 'c'].map((host) => world.start(host)))
  await world.pass(20_000)
  expect(world.lines.join()).not.toContain('cluster formed')
  for (const start of ['a waiting for other replicas', 'a refused a replica', 'b waiting for other replicas'])
    expect(linesOf(world, start).at(-1)).toContain(step)
})
