/** Verifying clients with an identity and few permissions, in an encrypted cluster. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { NitroError, fromLatin1, latin1 } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client, ConnectOptions, Identity } from '../../../src/client/index.ts'
import { MemoryStorage } from '../../../src/documents/offline/memory.ts'
import { decodeReply, encodeReply, frameKinds } from '../../../src/wire/index.ts'
import { outcome } from '../../compliance/sync-fixture.ts'
import { BftWorld, encrypted } from '../trust/bft-world.ts'
import type { Member } from '../trust/bft-world.ts'
import { VerifiedCluster, addresses, failure } from './cluster.ts'

const world = new BftWorld()
const cluster = new VerifiedCluster(world)
let identity: Identity

const open = (options: Partial<ConnectOptions> = {}): Promise<Client> =>
  connect({ endpoints: ['d:1'], identity, verify: true, ports: cluster.ports, ...options })

beforeAll(async () => {
  cluster.nodes = await world.found(encrypted)
  await world.until(() => cluster.nodes.every((one) => one.status().active.includes('flag 15')))
  const { auth } = cluster.node
  await auth.roleAdd('app')
  await auth.roleGrantPermission('app', { access: 'readwrite', key: 'app/', rangeEnd: 'app0' })
  identity = await world.identity(cluster.node as Member, { user: 'ada', role: 'app' })
})
afterAll(() => cluster.stop())
beforeEach(() => cluster.reset())

test('the permission on a name is enough to wait for its lock, its barriers and its leader', async () => {
  await using one = await open()
  await using two = await open()
  expect(await failure(one.store.put('other', 'v'))).toMatchObject({ code: 'PermissionDenied', executed: 'no' })
  const held = await one.sync.lock('app/lock')
  await one.sync.barrier('app/barrier').raise()
  const views = two.sync.observe('app/leader')
  await views.next()
  const waits = [
    two.sync.lock('app/lock'),
    two.sync.barrier('app/barrier').pass(),
    two.sync.enter('app/both', { count: 2 }),
    views.next(),
  ]
  await world.pass(300)
  await held.unlock()
  await one.sync.barrier('app/barrier').lift()
  await one.sync.enter('app/both', { count: 2 })
  await one.sync.leader('app/leader')
  const all = outcome(Promise.all(waits))
  // Less than the time between two polls, so the watches have given their hints.
  await world.pass(700)
  expect(all.value).toHaveLength(4)
  await views.return?.()
})

test.each([
  ['refuses the login', (id: number) => encodeReply({ id, ok: false, error: new NitroError('AuthFailed', 'no') })],
  ['never answers the login', () => undefined],
])('a member that %s neither fails connect nor keeps the watches', async (_, replace) => {
  cluster.faults.set('d:1', {
    message(kind, payload) {
      const reply = kind === frameKinds.reply ? decodeReply(payload) : undefined
      return reply?.ok === true && 'authRevision' in Object(reply.value) ? replace(reply.id) : payload
    },
  })
  await using client = await open()
  const { revision } = await client.store.put('app/watched', 'v')
  await using watch = client.store.watch({ key: 'app/watched', fromRevision: revision })
  const first = outcome(watch[Symbol.asyncIterator]().next())
  await world.pass(5_000)
  expect(first.value?.value).toMatchObject({ revision })
  expect(client.endpoint).not.toBe('d:1')
})

test('a node gets no frame unless it proves the key of the member that its hello names', async () => {
  const renamed = (bytes: Uint8Array): Uint8Array => fromLatin1(latin1(bytes).replace('\x01d\x10', '\x01c\x10'))
  cluster.faults.set('d:1', { message: (kind, bytes) => (kind < 16 ? renamed(bytes) : bytes) })
  await using client = await open()
  await client.store.put('app/key', 'v')
  expect(cluster.sent.map(({ address }) => address)).not.toContain('d:1')
})

test('a client with storage connects without a network, and its requests wait for the members', async () => {
  cluster.cutOff(addresses)
  const ports = { ...cluster.ports, openStorage: () => Promise.resolve(new MemoryStorage()) }
  await using client = await open({ storage: 'notes', ports })
  const unsent = await failure(client.store.put('app/offline', 'early', { timeoutMs: 500 }))
  expect(unsent).toMatchObject({ code: 'Timeout', executed: 'no', message: expect.stringContaining('d:1 is cut off') })
  const put = client.store.put('app/offline', 'late')
  cluster.cutOff([])
  await put
  expect((await client.store.get('app/offline'))?.version).toBe(1)
})

test('a client that is closed keeps no timer, and its waits end', async () => {
  const timers = new Set<object>()
  const scheduler = Object.create(world.time, {
    endOfTurn: { value: (run: () => void) => world.time.endOfTurn(run) },
    after: {
      value(ms: number, run: () => void) {
        const timer = world.time.after(ms, () => timers.delete(timer) && run())
        timers.add(timer)
        return { cancel: () => timers.delete(timer) }
      },
    },
  })
  const client = await open({ ports: { ...cluster.ports, scheduler } })
  await client.sync.barrier('app/closing').raise()
  const passing = outcome(client.sync.barrier('app/closing').pass())
  await world.pass(300)
  cluster.faults.set('d:1', { frame: () => false })
  const put = outcome(client.store.put('app/closing', 'v'))
  await world.pass(100)
  await client.close()
  await world.pass(20)
  expect([passing.error, put.error]).toMatchObject([{ code: 'Closed' }, { code: 'Closed', executed: 'maybe' }])
  expect(timers.size).toBe(0)
})
