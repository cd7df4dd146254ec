/** The etcd gateway on a follower: its responses never go back in time, however far it lags behind the leader. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { Backend } from '../../../src/platform/gateway/etcd/node/backend.ts'
import type { CallContext } from '../../../src/platform/gateway/etcd/rpc/call.ts'
import { kvService } from '../../../src/platform/gateway/etcd/services/kv.ts'
import { OpeningWatches } from '../../../src/platform/gateway/etcd/services/opening-watches.ts'
import { watchService } from '../../../src/platform/gateway/etcd/services/watch.ts'
import { codecOf } from '../../../src/platform/gateway/etcd/schema/messages.ts'
import type { Decoded, Encodable } from '../../../src/platform/gateway/etcd/schema/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { nodeCrypto } from '../../../src/disk/index.ts'
import { World } from '../../node/world.ts'
import { followerOf, members } from '../../support/protocol.ts'
import { bytes } from './world.ts'

let world: World
let nodes: Node[]
let follower: Node
let backend: Backend
/** Opens a stream whose request to watch `k` has arrived already. */
let watch
let call: <Out>(method: string, request: unknown) => Promise<Out>

beforeEach(async () => {
  world = new World()
  nodes = await world.form(...members)
  follower = followerOf(nodes)
  const { time } = world
  backend = new Backend({ node: () => follower, clock: time, scheduler: time, crypto: nodeCrypto })
  const opening = new OpeningWatches(time)
  const methods = kvService(backend).map((method) => opening.ordered(method))
  const context: CallContext = {
    timeoutMs: 7_000,
    token: undefined,
    peer: {},
    isJson: true,
    reply: () => {},
    signal: new AbortController().signal,
  }
  watch = () => {
    const codec = codecOf('WatchRequest')
    const stream = { values: [], controller: new AbortController() }
    void watchService(backend, { progressMs: 0, opening })[0].handler.run({
      ...context,
      signal: stream.controller.signal,
      send: ({ events = [] }) => stream.values.push(...events.map(({ kv }) => Buffer.from(kv.value).toString())),
      receive: ({ message }) => {
        stream.create = () => message(codec.decode(codec.encode({ create_request: { key: bytes('k') } })))
        stream.create()
      },
    })
    return stream
  }
  call = async <Out>(name: string, request: unknown) => {
    const { handler } = methods.find(({ path }) => path.endsWith(`/${name}`))!
    if (handler.kind !== 'unary') throw new Error(`${name} is a stream`)
    return (await handler.run(request, context)) as Out
  }
})

afterEach(async () => {
  world.network.healAll()
  await Promise.all(nodes.map((node) => node.close({ transfer: false })))
  world.stop()
})

const put = (value: string): Promise<Encodable<'PutResponse'>> =>
  call('Put', codecOf('PutRequest').decode(codecOf('PutRequest').encode({ key: bytes('k'), value: bytes(value) })))
const serializable = async (): Promise<string | undefined> => {
  const codec = codecOf('RangeRequest')
  const request = codec.decode(codec.encode({ key: bytes('k'), serializable: true }))
  const { kvs } = await call<Decoded<'RangeResponse'>>('Range', request)
  return kvs[0] && Buffer.from(kvs[0].value).toString()
}

test('a serializable read sees what was written through the same member', async () => {
  const seen: (string | undefined)[] = []
  for (let i = 0; i < 20; i++) {
    await put(String(i))
    seen.push(await serializable())
  }
  expect(seen).toEqual(Array.from({ length: 20 }, (_, i) => String(i)))
})

test('revisions in headers never go back', async () => {
  for (let i = 0; i < 20; i++) {
    const { header } = await put(String(i))
    expect(backend.header().revision).toBe(header?.revision)
  }
})

test('a member that is cut off does not wait for long for a write that it has answered, and only once', async () => {
  await put('old')
  expect(await serializable()).toBe('old')
  const { name } = follower.status()
  for (const other of members.filter((one) => one !== name)) world.network.partition(name, other)
  backend.writeHeader(follower.position().revision + 1)
  const waits = []
  for (let i = 0; i < 2; i++) {
    const start = world.time.monotonicMs()
    expect(await serializable()).toBe('old')
    waits.push(world.time.monotonicMs() - start)
  }
  expect(waits[0]).toBeGreaterThan(1_000)
  expect(waits[0]).toBeLessThan(3_000)
  expect(waits[1]).toBe(0)
})

test('history that was forgotten through a member is gone there', async () => {
  await put('first')
  for (let i = 0; i < 20; i++) {
    const { header } = await put(String(i))
    const compact = codecOf('CompactionRequest')
    await call('Compact', compact.decode(compact.encode({ revision: header?.revision ?? 0 })))
    const before = { key: bytes('k'), serializable: true, revision: (header?.revision ?? 0) - 1 }
    const codec = codecOf('RangeRequest')
    await expect(call('Range', codec.decode(codec.encode(before)))).rejects.toMatchObject({ code: 'Compacted' })
  }
})

test('a watch reports the put that is sent right after it, and not the one before', async () => {
  await put('before')
  const stream = watch()
  await put('first')
  stream.create()
  await put('second')
  await world.pass(1_000)
  expect(stream.values).toEqual(['first', 'second', 'second'])
  stream.controller.abort()
})

test('a put behind a watch that cannot open times out without effect, and the end of the stream frees later puts', async () => {
  const { name } = follower.status()
  for (const other of members.filter((one) => one !== name)) world.network.partition(name, other)
  const stream = watch()
  await expect(put('held')).rejects.toThrow('request timed out')
  stream.controller.abort()
  world.network.healAll()
  await world.pass(5_000)
  expect(await serializable()).toBeUndefined()
  await put('free')
})
