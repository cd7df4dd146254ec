/** Meshes as programs use them, under virtual time. */
import { expect, test } from 'vitest'
import { memberFrames, silentLogger, silentMetrics, utf8 } from '../../base/index.ts'
import type { NitroError } from '../../base/index.ts'
import { clientHello, connectSession } from '../../net/index.ts'
import { connect } from '../../src/client/index.ts'
import { MemoryDisk, MemoryStorage } from '../../src/documents/offline/memory.ts'
import { defineGossip, openMesh } from '../../src/platform/mesh/index.ts'
import type { Mesh, MeshOptions } from '../../src/platform/mesh/index.ts'
import { MeshFixture } from './fixture.ts'

async function formed(size: number, options: (at: number) => Partial<MeshOptions> = () => ({})) {
  const shed = new MeshFixture()
  const hosts = Array.from({ length: size }, (_, at) => 'abc'[at] ?? `h${at}`)
  const all = await Promise.all(hosts.map((host, at) => shed.mesh(host, options(at))))
  await shed.time.pass(10_000)
  const [a, b, c] = all as [Mesh, Mesh, Mesh]
  return { shed, time: shed.time, hosts, all, a, b, c }
}

function counting(name: string) {
  const metrics = { ...silentMetrics, sum: 0, add: (one: string, by = 1) => void (one === name && (metrics.sum += by)) }
  return metrics
}

const failing = (code: string): unknown => expect.objectContaining({ code })

test('all know each other, and those through whom they have joined keep few links', async () => {
  const { all, a } = await formed(24)
  expect(new Set(all.map((mesh) => mesh.members().length))).toEqual(new Set([24]))
  expect(Math.max(...a.members().map(({ links }) => links.length))).toBeLessThanOrEqual(12)
})

test('a goodbye is known at once, a death within 20 s, and presence ends with each', async () => {
  const { shed, time, a, b, c } = await formed(5)
  const heard: string[] = []
  a.watch(({ label, state }) => heard.push(`${label} ${state}`))
  for (const mesh of [b, c]) mesh.presence.set(['here'])
  await time.pass(10)
  a.presence.others().get(b.id).push('changed by its reader')
  expect([...a.presence.others().values()]).toEqual([['here'], ['here']])
  shed.kill('c')
  await time.until(b.close())
  await time.pass(10)
  expect([heard, [...a.presence.others().keys()]]).toEqual([['b left'], [c.id]])
  await time.pass(20_000)
  expect([heard, a.presence.others().size]).toEqual([['b left', 'c dead'], 0])
  expect(() => b.publish('t', 1)).toThrow(failing('Closed'))
})

test('the snapshot of a presence keeps its identity until another member shows something', async () => {
  const { time, a, b } = await formed(3)
  const { subscribe, snapshot } = a.presence
  const seen = [snapshot()]
  subscribe(() => seen.push(snapshot()))
  b.presence.set('here')
  await time.pass(100)
  expect(seen).toEqual([new Map(), new Map([[b.id, 'here']])])
  expect(snapshot()).toBe(seen[1])
})

test('after a partition each side gets what the other has published and shown, once and in order', async () => {
  const { shed, time, hosts, all, a, c } = await formed(6)
  const heard: unknown[] = []
  c.subscribe('t', (value) => heard.push(value))
  for (const one of hosts.slice(0, 2))
    for (const other of hosts.slice(2)) shed.network.partition(one, other, 'blackhole')
  const values = [1, 'x'.repeat(5_000), 3]
  for (const value of values) a.publish('t', value)
  a.presence.set('back')
  await time.pass(30_000)
  expect(all.map((mesh) => mesh.members().length)).toEqual([2, 2, 4, 4, 4, 4])
  shed.network.healAll()
  await time.pass(15_000)
  expect(all.map((mesh) => mesh.members().length)).toEqual([6, 6, 6, 6, 6, 6])
  expect([heard, [...c.presence.others()]]).toEqual([values, [[a.id, 'back']]])
})

test('a long message travels to each member once', async () => {
  const metrics = counting('nitrostate_mesh_sent_bytes_total')
  const { time, a } = await formed(16, () => ({ metrics }))
  metrics.sum = 0
  a.publish('t', new Uint8Array(100_000))
  await time.pass(100)
  expect(Math.round(metrics.sum / 100_000)).toBe(15)
})

test('a subscriber may publish', async () => {
  const { time, a, b } = await formed(2)
  const heard: unknown[] = []
  b.subscribe('ping', (value) => b.publish('pong', value))
  a.subscribe('pong', (value, from) => heard.push(value, from))
  a.publish('ping', null)
  await time.pass(5)
  expect(heard).toEqual([null, b.id])
})

test('values are taken up to their limits, and a burst until the mesh is full of it', async () => {
  const { time, a, b } = await formed(2)
  let heard = 0
  b.subscribe('t', () => heard++)
  a.presence.set(new Uint8Array(8192 - 3))
  expect(() => a.presence.set(new Uint8Array(8192 - 2))).toThrow(failing('LimitExceeded'))
  const longest = new Uint8Array(2 ** 20 - 4)
  expect(() => a.publish('t', new Uint8Array(longest.length + 1))).toThrow(failing('LimitExceeded'))
  for (let i = 0; i < 15; i++) a.publish('t', longest)
  expect(() => a.publish('t', longest)).toThrow(failing('Overloaded'))
  await time.pass(1_000)
  a.publish('t', longest)
  await time.pass(100)
  expect([heard, b.presence.others().size]).toEqual([16, 1])
})

const greeting = (version: number) =>
  defineGossip({
    name: 'greeting',
    version,
    start: (): string[] => [],
    joined: (mesh, member) => mesh.send(member, mesh.id),
    message: (mesh, _from, id: string) => void mesh.state.push(id),
  })

test('a protocol finds its like among many members, and no other version', async () => {
  const versions: Record<number, number> = { 2: 1, 11: 1, 0: 2 }
  const { all, a, c } = await formed(16, (at) => ({ protocols: [greeting(versions[at] ?? 100 + at)] }))
  expect(new Set(c.protocol(greeting(1)).state)).toEqual(new Set([all[11]?.id]))
  expect(a.protocol(greeting(2)).state).toEqual([])
  expect(() => a.protocol(greeting(1))).toThrow(failing('InvalidArgument'))
})

test('what a handler throws is logged, and timers end with the mesh', async () => {
  const reasons: unknown[] = []
  const protocol = defineGossip({
    name: 'p',
    version: 1,
    start: () => 0,
    message: () => undefined,
    opened(mesh) {
      for (const ms of [1_000, 60_000]) mesh.after(ms, () => mesh.state++)
      throw new Error('oops')
    },
  })
  const { time, a } = await formed(1, () => ({
    protocols: [protocol],
    logger: { ...silentLogger, error: (fields) => reasons.push(fields['reason']) },
  }))
  await time.until(a.close())
  await time.pass(60_000)
  expect([reasons, a.protocol(protocol).state]).toEqual([['oops'], 1])
})

test('whoever names another mesh is denied, and whoever finds nobody hears why', async () => {
  const { shed, time, a } = await formed(2)
  const stranger = await shed.mesh('x', { name: 'barn' })
  await expect(time.until(stranger.joined())).rejects.toMatchObject({ code: 'PermissionDenied' })
  const lonely = await shed.mesh('y', { join: ['nobody:1'] })
  await expect(time.until(lonely.joined({ timeoutMs: 100 }))).rejects.toThrow(/was reached; nobody:1: /)
  expect(a.members()).toHaveLength(2)
})

test('a device without endpoints is told at once that there are no keys', async () => {
  const { shed, time, a } = await formed(1)
  const openStorage = () => Promise.resolve(new MemoryStorage(new MemoryDisk()))
  const client = await connect({
    endpoints: [],
    storage: 'notes',
    mesh: a,
    ports: { ...shed.portsOf('a'), openStorage },
  })
  for (const ask of [() => client.store.get('k'), () => client.store.put('k', 'v')])
    await expect(time.until<unknown>(ask())).rejects.toMatchObject({ code: 'Unavailable' })
  expect(time.monotonicMs()).toBeLessThan(10_100)
})

test('damaged frames are dropped and counted, and the third ends the link', async () => {
  const metrics = counting('nitrostate_mesh_damaged_total')
  const { shed, time } = await formed(1, () => ({ metrics }))
  const link = await time.until(shed.network.transport('x').dial('a:1', { timeoutMs: 100 }))
  const hello = { ...clientHello('mesh', new Uint8Array(8)), role: 'device' as const, extra: utf8('shed') }
  const session = await time.until(
    connectSession(link, hello, { scheduler: time, timeoutMs: 100, verify: () => undefined }),
  )
  let sound = new Uint8Array()
  let end: NitroError | undefined
  session.start({ message: (_kind, frame) => (sound = frame.slice()), close: (error) => (end = error) })
  await time.pass(10)
  const ends: unknown[] = []
  for (const frame of [sound, sound.with(3, (sound[3] as number) ^ 1), sound.subarray(1), new Uint8Array()]) {
    session.send(memberFrames.gossip, frame)
    await time.pass(10)
    ends.push(`${metrics.sum} ${end?.code}`)
  }
  expect(ends).toEqual(['0 undefined', '1 undefined', '2 undefined', '3 MalformedFrame'])
})

test.each([
  [{ name: '' }, /the name of a mesh/],
  [{ name: 'x'.repeat(129) }, /1 to 128 characters/],
  [{ peers: [] }, /no such option/],
  [{ join: '127.0.0.1:1' }, /join must be a list/],
  [{ listen: 7500 }, /not an address/],
  [{ listen: 'device.invalid:0' }, /beyond this machine/],
  [{ join: ['device.invalid:1'] }, /beyond this machine/],
  [{ users: ['ann'] }, /users needs identity/],
  [{ protocols: [greeting(1), greeting(1)] }, /given twice/],
  [{ protocols: [{ name: 'p', version: 1 }] }, /start of a protocol must be a function/],
])('%j is refused with its cause', async (options, cause) => {
  await expect(openMesh({ name: 'shed', ...options } as MeshOptions)).rejects.toThrow(cause)
})
