/** Tests specific to BFT clusters. `npm run test:bft` runs the protocol-independent suites on them. */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { utf8 } from '../../base/index.ts'
import { connect } from '../../src/client/index.ts'
import type { Client } from '../../src/client/index.ts'
import type { Node } from '../../src/node/index.ts'
import { Activations } from '../../src/replica/simplex/activations.ts'
import { OwnBatches } from '../../src/replica/simplex/own-batches.ts'
import { BlockSync } from '../../src/replica/simplex/block-sync.ts'
import { SimplexOrdering } from '../../src/replica/simplex/simplex-ordering.ts'
import { storeSuite } from '../compliance/store.ts'
import { World } from './world.ts'

const names = ['a', 'b', 'c', 'd']

describe('in a cluster of four of whom one may lie', () => {
  const world = new World()
  let nodes: Node[]
  let client: Client
  beforeAll(async () => {
    world.usual = { consensus: 'bft' }
    nodes = await world.form(...names)
    client = await connect({ endpoints: names.map((name) => `${name}:1`), agree: true, ports: world.clientPorts })
  })
  afterAll(async () => {
    await client.close()
    await Promise.all(nodes.map((node) => node.close()))
    world.stop()
  })

  describe('the store of a client that asks several members', () => {
    storeSuite(async () => {
      await client.store.deleteRange({ all: true })
      return { store: client.store, close: () => Promise.resolve() }
    })
  })

  test('streams come into force, and members agree on their events', async () => {
    expect(await client.streams.append('shop/orders', [{ value: 'a' }, { value: 'b' }])).toEqual([1, 2])
    const { events } = await client.streams.read('shop/orders', { from: 2 })
    expect(events).toMatchObject([{ sequence: 2, value: utf8('b') }])
  })

  test('what it can not have is refused by name', async () => {
    const code = (work: Promise<unknown>): Promise<unknown> =>
      work.then(
        () => 'ok',
        (error: { code: string }) => error.code,
      )
    expect(await code(client.trust.invite({}))).toBe('ProtocolMismatch')
    expect(await code(client.admin.transferLeadership())).toBe('InvalidArgument')
  })
})

describe('a member that was away', () => {
  test('has what the others have when it is back, and answers again', async () => {
    const world = new World()
    world.usual = { consensus: 'bft' }
    const nodes = await world.form(...names)
    const [a, , , d] = nodes as [Node, Node, Node, Node]
    await a.store.put('k', 'before')
    await d.close()
    for (let at = 0; at < 50; at++) await a.store.put(`k${at}`, 'x'.repeat(100))
    const again = await world.open('d', { peers: Object.fromEntries(names.map((name) => [name, `${name}:1`])) })
    await again.ready()
    expect((await again.store.get('k49'))?.text()).toHaveLength(100)
    await again.store.put('k', 'after')
    expect((await a.store.get('k'))?.text()).toBe('after')
    await Promise.all([...nodes.slice(0, 3), again].map((node) => node.close()))
    world.stop()
  })

  test('learns what it has missed even if nothing is written any more', async () => {
    const world = new World()
    world.usual = { consensus: 'bft' }
    const nodes = await world.form(...names)
    const [a, , , d] = nodes as [Node, Node, Node, Node]
    // By then all feature gates are active, and the log is idle.
    await world.pass(2_000)
    for (const name of ['a', 'b', 'c']) world.network.partition('d', name)
    await a.store.put('k', 'missed')
    await world.pass(1_000)
    world.network.healAll()
    await world.pass(2_000)
    expect((await d.store.get('k', { consistency: 'committed' }))?.text()).toBe('missed')
    await Promise.all(nodes.map((node) => node.close()))
    world.stop()
  })

  test('goes on after the power failed for all', async () => {
    const world = new World()
    world.usual = { consensus: 'bft' }
    const nodes = await world.form(...names)
    for (let at = 0; at < 20; at++) await (nodes[at % 4] as Node).store.put(`k${at}`, 'x')
    await Promise.all(nodes.map((node) => node.close()))
    const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
    const again = await Promise.all(names.map((name) => world.open(name, { peers })))
    await Promise.all(again.map((node) => node.ready()))
    const [a] = again as [Node]
    expect((await a.store.range({ prefix: 'k' })).entries).toHaveLength(20)
    await a.store.put('k', 'on')
    await Promise.all(again.map((node) => node.close()))
    world.stop()
  })
})

test('a member that was away for longer than the others keep their logs takes a state from them', async () => {
  const world = new World()
  world.usual = { consensus: 'bft', sizes: { logSegmentBytes: 1 << 16, logRetainBytes: 1 << 14, logRetainEntries: 20 } }
  const nodes = await world.form(...names)
  const [a, b, c, d] = nodes as [Node, Node, Node, Node]
  await a.store.put('k', 'before')
  await d.close()
  for (let at = 0; at < 100; at++) await a.store.put(`k${at}`, 'x'.repeat(1_000))
  await world.pass(2_000)
  const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
  const again = await world.open('d', { peers })
  await again.ready()
  expect((await again.store.get('k99'))?.text()).toHaveLength(1_000)
  await again.store.put('k', 'after')
  expect((await b.store.get('k'))?.text()).toBe('after')
  await Promise.all([a, b, c, again].map((node) => node.close()))
  world.stop()
})

test('a member that was away for more than one answer holds catches up from the logs of the others', async () => {
  const world = new World()
  world.usual = { consensus: 'bft' }
  const [a, b, c, d] = (await world.form('a', 'b', 'c', 'd')) as [Node, Node, Node, Node]
  await d.close()
  for (let at = 0; at < 12; at++) await a.store.put(`k${at}`, new Uint8Array(512 << 10))
  await world.pass(1_000)
  const back = await world.open('d', { peers: { a: 'a:1', b: 'b:1', c: 'c:1', d: 'd:1' } })
  await world.pass(3_000)
  expect(back.status().appliedIndex).toBeGreaterThanOrEqual(a.status().appliedIndex)
  await Promise.all([a, b, c, back].map((node) => node.close()))
  world.stop()
})

test('a member that catches up in parts does not send again what a later part has ordered', async () => {
  const world = new World()
  world.usual = { consensus: 'bft' }
  const nodes = (await world.form('a', 'b', 'c', 'd')) as [Node, Node, Node, Node]
  const [a, , , d] = nodes
  await d.store.put('first', 'of the session')
  // From here on d receives nothing, and its batch reaches the others after more data than fits in one response.
  const { message } = SimplexOrdering.prototype
  const deaf = vi.spyOn(SimplexOrdering.prototype, 'message').mockImplementation(function (this: never, ...given) {
    return this['options']['data']['raftId'] === d.status().id || message.apply(this, given)
  })
  const again = vi.spyOn(OwnBatches.prototype, 'resubmit')
  for (let at = 0; at < 10; at++) await a.store.put(`k${at}`, new Uint8Array(512 << 10))
  const putting = d.store.put('once', 'only', { timeoutMs: 60_000 })
  for (let at = 0; at < 40; at++) await a.store.put('k', `${at}`)
  await world.pass(100)
  deaf.mockRestore()
  const { serveBlocks: wanted } = BlockSync.prototype
  const onlyOnce = vi.spyOn(BlockSync.prototype, 'serveBlocks').mockReturnValue().mockImplementationOnce(wanted)
  await a.store.put('k', 'last')
  await world.pass(100)
  onlyOnce.mockRestore()
  await putting
  expect(again.mock.results.flatMap(({ value }) => value)).toEqual([])
  vi.restoreAllMocks()
  await Promise.all(nodes.map((node) => node.close()))
  world.stop()
})

test('a read of documents waits for the first flags of a new cluster', async () => {
  const world = new World()
  world.usual = { consensus: 'bft' }
  const activations = vi.spyOn(Activations.prototype, 'tick').mockReturnValue()
  const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
  const nodes = await Promise.all(names.map((name) => world.open(name, { peers })))
  try {
    const opening = (nodes[0] as Node).store.doc('note')
    world.time.after(500, () => activations.mockRestore())
    await using note = await opening
    expect(note.text('body').toString()).toBe('')
  } finally {
    activations.mockRestore()
    await Promise.all(nodes.map((node) => node.close()))
    world.stop()
  }
})
