/** What channels promise while nothing fails. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { memberFrames } from '../../base/index.ts'
import { encode } from '../../net/gossip/codec.ts'
import { encodeMessage, reservedChannelPrefix, toRelay } from '../../src/channels/index.ts'
import { anonymous, connect, openNode } from '../../src/index.ts'
import { connect as connectPage } from '../../src/web.ts'
import { clientAt, countsOf, listen, numbers, started, subscriptionOf, withUser } from './world.ts'

const nothing = () => undefined

describe.each([
  ['raft', 3],
  ['bft', 4],
] as const)('on %s', (consensus, size) => {
  test("every subscriber gets each sender's messages in order, its own too, and nothing enters the log", async () => {
    const world = await started(size, { consensus })
    const hosts = [world.node('n1'), world.node('n2'), await world.answer(world.client('client').connect())]
    const all = []
    for (const host of hosts) all.push(await listen(world, host))
    const other = await listen(world, hosts[0], 'c2')
    const { revision } = hosts[0].position()
    const sent = hosts.flatMap((host, at) => numbers(50).map((n) => host.channels.publish('c', `${at}:${n}`)))
    await world.answer(Promise.all(sent))
    await world.run(2_000)
    for (const seen of all) {
      expect(seen).toHaveLength(150)
      for (const at of [0, 1, 2])
        expect(seen.filter((one) => one.startsWith(`${at}:`))).toEqual(numbers(50).map((n) => `${at}:${n}`))
    }
    expect(other).toEqual([])
    expect(hosts[0].position().revision).toBe(revision)
  })

  test('two members need no majority, and publish does not wait for those that have vanished', async () => {
    const world = await started(size + 2, { consensus })
    for (const name of world.names.slice(2)) world.isolate(name, 'blackhole')
    const seen = await listen(world, world.node('n2'))
    for (const text of ['soon', 'later']) {
      await world.answer(world.node('n1').channels.publish('c', text), 5)
      await world.run(6_000)
    }
    expect(seen.join(' ')).toMatch(/^soon (gap )+later( gap)*$/)
  })
})

test.each([
  ['a node', async () => openNode()],
  ['a node in a thread', async () => openNode({ thread: true })],
  ['a client', async () => connect({ endpoints: [(await served()).address] })],
  ['a client for web pages', page],
])('%s gets a burst whole, and ends its subscriptions when it closes', async (_, open) => {
  const host = await open()
  const seen = []
  const subscription = await host.channels.subscribe('c', (one) => void seen.push(one.json()[0]))
  const padding = 'x'.repeat(2_000)
  await Promise.all(numbers(2_000).map((n) => host.channels.publish('c', JSON.stringify([n, padding]))))
  await expect.poll(() => seen.length, { timeout: 20_000 }).toBe(2_000)
  expect(seen).toEqual(numbers(2_000))
  await host.close()
  expect(await subscription.ended).toBeUndefined()
  await expect(host.channels.publish('c', '')).rejects.toMatchObject({ code: 'Closed' })
})

async function page() {
  return connectPage({ endpoints: [(await served()).address] })
}

async function served() {
  const node = await openNode({ listen: '127.0.0.1:0' })
  onTestFinished(() => node.close())
  await node.ready()
  return node
}

test('bad names and messages get typed errors, and the largest ones arrive', async () => {
  const world = await started(2)
  const { channels } = world.node('n1')
  for (const [name, code] of [
    ['', 'KeyTooLarge'],
    ['é'.repeat(2049), 'KeyTooLarge'],
    ['\0x', 'InvalidArgument'],
    ['\ud800', 'InvalidArgument'],
    [7, 'InvalidArgument'],
  ]) {
    await expect(channels.publish(name, '')).rejects.toMatchObject({ code })
    await expect(channels.subscribe(name, nothing)).rejects.toMatchObject({ code })
  }
  await expect(channels.publish('c', { a: 1 })).rejects.toMatchObject({ code: 'InvalidArgument' })
  await expect(channels.subscribe('c')).rejects.toMatchObject({ code: 'InvalidArgument' })
  await expect(channels.publish('c', new Uint8Array(2 ** 21 + 1))).rejects.toMatchObject({ code: 'ValueTooLarge' })
  const name = 'é'.repeat(2048)
  const seen = await listen(world, await clientAt(world, 'n2'), name)
  await world.answer(Promise.all([channels.publish(name, 'x'.repeat(2 ** 21)), channels.publish(name, '')]))
  await world.run(100)
  expect(seen.map((one) => one.length)).toEqual([2 ** 21, 0])
})

test('neither the publisher nor another subscriber can change a message, and an error ends no subscription', async () => {
  const world = await started(1)
  const { channels } = world.node('n1')
  const spoil = ({ value }) => {
    value.fill(0)
    throw new Error('spoiled')
  }
  await world.answer(channels.subscribe('c', spoil))
  const seen = await listen(world, world.node('n1'))
  const bytes = Uint8Array.of(65)
  const sent = [channels.publish('c', bytes), channels.publish('c', bytes.fill(66))]
  await world.answer(Promise.all(sent))
  expect(seen).toEqual(['A', 'B'])
  expect(world.lines.filter((line) => line.includes('spoiled'))).toHaveLength(2)
})

test('a subscription ends by close and by its signal, spares others of its name, and leaves nothing behind', async () => {
  const world = await started(1)
  const node = world.node('n1')
  const counts = countsOf(node)
  const stop = new AbortController()
  const aborted = await world.answer(node.channels.subscribe('c', nothing, { signal: stop.signal }))
  const first = await listen(world, node)
  stop.abort()
  expect(await aborted.ended).toBeUndefined()
  const opening = listen(world, node)
  subscriptionOf(first).close()
  const second = await opening
  await world.answer(node.channels.publish('c', 'one'))
  expect([first, second]).toEqual([[], ['one']])
  expect(counts).toMatchObject({ nitrostate_channel_published_total: 1, nitrostate_channel_subscriptions: 1 })
  await subscriptionOf(second)[Symbol.asyncDispose]()
  await world.run(3_000)
  expect([node.channelRelay.channels.size, node.channelClients.active.size]).toEqual([0, 0])
})

test("a handler does not inherit its publisher's lock", async () => {
  await using node = await openNode()
  let locked
  await node.channels.subscribe('c', () => void (locked = node.sync.withLock('l', () => 'mine')))
  await node.sync.withLock('l', () => node.channels.publish('c', ''))
  await expect(locked).resolves.toBe('mine')
})

test('a publisher over its quota is delayed, and loses neither messages nor its connection', async () => {
  const world = await started(1, { delayMs: [0.1, 0.1] })
  const client = await clientAt(world, 'n1')
  const seen = await listen(world, client, 'other')
  const startMs = world.clock.nowMs()
  await world.answer(Promise.all(numbers(32).map(() => client.channels.publish('c', new Uint8Array(1 << 20)))))
  expect(world.clock.nowMs() - startMs).toBeGreaterThan(450)
  expect(seen).toEqual([])
})

test('closing very many subscriptions does not make publish fail as overloaded', async () => {
  const world = await started(1)
  const { channels } = world.node('n1')
  const subscriptions = []
  for (const round of ['a', 'b']) {
    const names = numbers(9_000).map((n) => `${round}${n}`.padEnd(4_000, '-'))
    subscriptions.push(...(await world.answer(Promise.all(names.map((name) => channels.subscribe(name, nothing))))))
  }
  for (const subscription of subscriptions) subscription.close()
  await expect(world.answer(channels.publish('c', ''))).resolves.toBeUndefined()
})

test('a client that sends a damaged or oversized batch loses its connection, and the members keep theirs', async () => {
  const world = await started(2)
  const seen = await listen(world, world.node('n2'))
  const request = encodeMessage('c', 1, new Uint8Array(1 << 18))
  const random = world.random.split('frames')
  const batches = [[request, request], ...numbers(5).map(() => [random.bytes(20)])]
  const client = await clientAt(world, 'n1')
  for (const requests of batches) {
    await world.until(() => client.connector.current !== undefined, 5_000)
    const connection = client.connector.current
    connection.send({ kind: memberFrames.channels, payload: encode(toRelay, { type: 'batch', secret: '', requests }) })
    expect(await world.until(() => !connection.isOpen, 100)).toBe(true)
  }
  expect(seen).toEqual([])
})

describe('permissions', () => {
  test('are those of the key, for clients and for `as`', async () => {
    const world = await started(1)
    const login = await withUser(world)
    const node = world.node('n1')
    const { token } = await world.answer(node.auth.authenticate('ada', 'secret'))
    const denied = { code: 'PermissionDenied', executed: 'no' }
    for (const host of [await clientAt(world, 'n1', 'client', login), node.as(await node.auth.principalOf(token))]) {
      const seen = await listen(world, host, 'r')
      await expect(listen(world, host, 'z')).rejects.toMatchObject(denied)
      await expect(listen(world, host, 'z')).rejects.toThrow('the key "z"; a channel has the permissions of the key')
      const [refused, accepted] = await world.answer(
        Promise.allSettled([host.channels.publish('r', 'forged'), host.channels.publish('a1', '')]),
      )
      expect([refused.reason, accepted.status]).toMatchObject([denied, 'fulfilled'])
      await world.answer(node.channels.publish('r', 'real'))
      await world.run(50)
      expect(seen).toEqual(['real'])
    }
    await expect(listen(world, node.as(anonymous), 'r')).rejects.toMatchObject({ code: 'UserEmpty' })
  })

  test('a revocation ends a busy and an idle subscription, and no later message arrives', async () => {
    const world = await started(1)
    const client = await clientAt(world, 'n1', 'client', await withUser(world))
    const [busy, idle] = [await listen(world, client, 'a1'), await listen(world, client, 'a2')]
    const { auth, channels } = world.node('n1')
    await world.answer(auth.userRevokeRole('ada', 'chat').then(() => channels.publish('a1', 'secret')))
    for (const seen of [busy, idle]) {
      expect(await world.answer(subscriptionOf(seen).ended, 1_000)).toMatchObject({ code: 'PermissionDenied' })
      expect(seen).toEqual(['gap'])
    }
  })

  test('a new password ends the subscriptions of the old one', async () => {
    const world = await started(1)
    const seen = await listen(world, await clientAt(world, 'n1', 'client', await withUser(world)), 'r')
    await world.answer(world.node('n1').auth.userChangePassword('ada', 'other'))
    expect(await world.answer(subscriptionOf(seen).ended, 2_000)).toMatchObject({ code: 'AuthFailed' })
  })

  test('a client with a password goes on when authentication is enabled', async () => {
    const world = await started(1)
    const client = await clientAt(world, 'n1', 'client', { user: 'ada', password: 'secret' })
    const seen = await listen(world, client, 'a')
    await withUser(world)
    await world.run(1_000)
    await world.answer(Promise.all(numbers(3).map((n) => client.channels.publish('a', n))))
    expect(seen).toEqual(['gap', 'gap', '0', '1', '2'])
  })

  test("only members' own processes may use a reserved channel, even without authentication", async () => {
    const world = await started(2)
    const name = `${reservedChannelPrefix}app`
    const seen = await listen(world, world.node('n2'), name)
    for (const host of [await clientAt(world, 'n1'), world.node('n1').as(anonymous)]) {
      await expect(listen(world, host, name)).rejects.toMatchObject({ code: 'PermissionDenied' })
      await expect(world.answer(host.channels.publish(name, ''))).rejects.toMatchObject({ code: 'PermissionDenied' })
    }
    await world.answer(world.node('n1').channels.publish(name, 'own'))
    await world.run(50)
    expect(seen).toEqual(['own'])
  })
})
