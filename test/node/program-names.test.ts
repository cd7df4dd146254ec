/** The first release let programs have names that built-ins were given later. Such programs and those built-ins work side by side. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { decodeValue, encodeValue, fromLatin1, text } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'
import { defineProgram, programPermissionKey } from '../../execution/index.ts'
import type { Method, Program, Query } from '../../execution/index.ts'
import { connect } from '../../src/client/index.ts'
import type { Client } from '../../src/client/index.ts'
import type { Node } from '../../src/node/index.ts'
import { World } from './world.ts'

/** Each has a method and a query that the built-in of its name has, too; only `trust` has no queries. */
const namesakes = [
  { name: 'trust', method: 'invite', query: 'status' },
  { name: 'documents', method: 'merge', query: 'read' },
  { name: 'streams', method: 'append', query: 'read' },
  { name: 'draws', method: 'draw', query: 'value' },
]

function programOf({ name, method, query }: (typeof namesakes)[number]): Program {
  const keep: Method = (tx, args) => tx.put(`of/${name}`, args as string)
  const tell: Query = (view) => text(view.get(`of/${name}`) ?? new Uint8Array())
  return { name, version: 1, methods: { [method]: keep, own: keep }, queries: { [query]: tell } }
}

const programs = namesakes.map(programOf)

describe.for(['raft', 'bft'] as const)('programs with the names of later built-ins, on %s', (consensus) => {
  const world = new World()
  let node: Node
  let client: Client
  const open = async (): Promise<void> => {
    node = await world.open('a', { consensus, programs })
    await node.ready()
  }
  beforeAll(async () => {
    await open()
    client = await world.connect('a')
  })
  afterAll(async () => {
    await client.close()
    await node.close({ transfer: false })
    world.stop()
  })

  test.for(namesakes)('$name is called by clients, nodes and engines', async ({ name, method, query }) => {
    await client.programs.call(name, method, 'first')
    expect(await node.programs.query(name, query, null)).toBe('first')
    await node.programs.call(name, 'own', 'second')
    expect(await client.programs.query(name, query, null, { consistency: 'committed' })).toBe('second')
    await client.engine.command(name, method, encodeValue('third'))
    expect(decodeValue(await client.engine.query(name, query, encodeValue(null)))).toBe('third')
  })

  test('they have their data after a restart', async () => {
    for (const { name, method } of namesakes) await client.programs.call(name, method, `${name} kept`)
    await node.close({ transfer: false })
    await open()
    for (const { name, query } of namesakes) expect(await client.programs.query(name, query, null)).toBe(`${name} kept`)
  })

  test('streams work beside them', async () => {
    await client.streams.append('shop/orders', [{ value: 'placed' }])
    const { events } = await client.streams.read('shop/orders', { from: 1 })
    expect(events.map(({ value }) => text(value))).toEqual(['placed'])
  })

  test('documents work beside them', async () => {
    await using note = await client.store.doc('notes/1')
    await note.change((doc) => doc.text('body').insert(0, 'hello')).anchored()
    await using again = await node.store.doc('notes/1')
    expect(again.text('body').toString()).toBe('hello')
  })
})

test('who may use such a program is decided by the permission for it alone', async ({ onTestFinished }) => {
  const world = new World()
  const node = await world.open('a', { consensus: 'raft', programs })
  await node.ready()
  const { auth } = node
  for (const name of ['root', 'caller', 'writer']) {
    await auth.userAdd(name, { password: name })
    await auth.roleAdd(name)
    await auth.userGrantRole(name, name)
  }
  await auth.roleGrantPermission('writer', { access: 'readwrite', key: 'a', rangeEnd: '\0' })
  for (const { name } of namesakes)
    await auth.roleGrantPermission('caller', { access: 'readwrite', key: fromLatin1(programPermissionKey(name)) })
  await auth.enable()
  const as = (user: string): Promise<Client> =>
    connect({ endpoints: ['a:1'], user, password: user, ports: world.clientPorts })
  const [caller, writer] = [await as('caller'), await as('writer')]
  onTestFinished(async () => {
    await Promise.all([caller.close(), writer.close()])
    await node.close({ transfer: false })
    world.stop()
  })

  const denied = { code: 'PermissionDenied' }
  for (const { name, method, query } of namesakes) {
    await caller.programs.call(name, method, 'allowed')
    await expect(writer.programs.call(name, method, 'denied')).rejects.toMatchObject(denied)
    await expect(writer.programs.query(name, query, null)).rejects.toMatchObject(denied)
    expect(await caller.programs.query(name, query, null)).toBe('allowed')
  }
  await expect(caller.store.doc('notes/1')).rejects.toMatchObject(denied)
  await expect(caller.streams.read('shop/orders', { from: 1 })).rejects.toMatchObject(denied)
})

test.for(['kv', 'session', 'lease', 'sync', 'system', 'auth'])('%s stays the name of a built-in', (name) => {
  const define = (): unknown => defineProgram({ name, version: 1, methods: { echo: (_tx, args: Value) => args } })
  expect(define).toThrow(`program ${name}: the name of a built-in`)
})
