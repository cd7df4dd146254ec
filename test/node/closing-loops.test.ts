/** How async iterators and pending requests end when their node or client is closed. */
import { expect, test } from 'vitest'
import type { Client } from '../../src/client/index.ts'
import type { Node } from '../../src/node/index.ts'
import { MemoryFiles } from '../../src/disk/index.ts'
import { World } from './world.ts'

type Engine = Node | Client

/** Every API that yields values for as long as its node or client is open. */
const loops: Readonly<Record<string, (engine: Engine) => AsyncIterable<unknown>>> = {
  watch: ({ store }) => store.watch({ prefix: 'a' }),
  follow: ({ store }) => store.follow({ prefix: 'a' }),
  observe: ({ sync }) => sync.observe('a'),
}

/** Iterates to the end, and returns how the loop ended. */
async function endOf(steps: AsyncIterable<unknown>): Promise<unknown> {
  try {
    for await (const step of steps) void step
    return 'quietly'
  } catch (error) {
    return error
  }
}

async function endsOf(engine: Engine, close: () => Promise<void>): Promise<unknown> {
  const ends = Object.entries(loops).map(async ([name, open]) => [name, await endOf(open(engine))] as const)
  await close()
  return Object.fromEntries(await Promise.all(ends))
}

const allQuiet = { watch: 'quietly', follow: 'quietly', observe: 'quietly' }

test('loops over a node end quietly when it is closed: open ones, and those that begin then or later', async () => {
  const world = new World()
  const [node] = (await world.form('a')) as [Node]
  expect(await endsOf(node, () => world.pass(200).then(() => node.close()))).toEqual(allQuiet)
  expect(await endsOf(node, () => Promise.resolve())).toEqual(allQuiet)

  const [other] = (await world.form('b')) as [Node]
  expect(await endsOf(other, () => other.close())).toEqual(allQuiet)
  world.stop()
})

test('loops over a client end quietly when it is closed', async () => {
  const world = new World()
  const [node] = (await world.form('a')) as [Node]
  const client = await world.connect('a')
  expect(await endsOf(client, () => world.pass(200).then(() => client.close()))).toEqual(allQuiet)
  await node.close()
  world.stop()
})

test('what was asked and not answered is an error when the node is closed', async () => {
  const world = new World()
  const [node] = (await world.form('a')) as [Node]
  const watch = node.store.watch()
  const asked = [
    node.store.entries()[Symbol.asyncIterator]().next(),
    node.sync.latch('l', { count: 2 }).wait(),
    watch.opened,
  ]
  const settled = Promise.allSettled(asked)
  await node.close()
  for (const result of await settled) expect(result).toMatchObject({ status: 'rejected', reason: { code: 'Closed' } })
  world.stop()
})

test('loops over a node that ends by itself tell why', async () => {
  const world = new World()
  const nodes = await world.form('a', 'b', 'c')
  await nodes[1]?.close({ transfer: false })
  world.disks.set('b', new MemoryFiles())
  const lost = await world.open('b', { join: ['a:1', 'c:1'] })
  const told = { code: 'Closed', cause: { code: 'IdentityLost' } }
  expect(await endsOf(lost, async () => void (await lost.stopped))).toMatchObject({
    watch: told,
    follow: told,
    observe: told,
  })
  await Promise.all(nodes.map((node) => node.close({ transfer: false })))
  world.stop()
})
