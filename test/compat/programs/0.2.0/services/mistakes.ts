/** Passes mistaken options and odd values, as a program without type checks may, and prints the results. */
import { openNode } from 'nitrostate'
import { createApp, protobuf } from 'nitrostate/service'

// Release 0.2.0 always rounds, and ignores this variable.
process.env['NITROSTATE_LARGE_INTEGERS'] = 'round'

const show = (what: string, value: unknown): void => console.log(what, JSON.stringify(value))
const untyped = (value: unknown): never => value as never

const node = await openNode()
const { store, sync } = node
await store.put('a/1', 'one', untyped({ timeout: 5000 }))
await store.put('a/2', 'two', untyped(new AbortController().signal))
show('timeout', (await store.get('a/1', untyped({ timeout: 5000 })))?.text())
show('encoding', (await store.get('a/2', untyped('utf8')))?.text())
const { entries } = await store.range(untyped({ prefix: 'a/', order: 'desc', limt: 1, recursive: true }))
show(
  'range',
  entries.map((entry) => entry.text()),
)
show('prev', (await store.put('a/1', 'new', untyped({ prev: 1 }))).previous)

const session = await node.session()
await sync.once(untyped({ name: 'job', every: 1000, maxHold: 60_000, session }), () => {}).stop()
await sync.barrier('open').pass(untyped({ timeoutMs: 0 }))
const lock = await sync.lock('lock', untyped({ ttl: 30_000, ttlMs: 60_000 }))
show('two spellings', (await node.leases.timeToLive(lock.lease)).grantedMs)
await lock.unlock()
await session.close(untyped('SIGTERM'))
show('session', session.state)

const handlers = {
  method: () => ({ id: 1, save() {}, list: [Symbol('a')] }),
  settled: () => Promise.allSettled([Promise.resolve(1), Promise.reject(new Error('no'))]),
  infinity: () => ({ least: Math.min() }),
  opaque: () => ({ id: 1, later: Promise.resolve(1), pattern: /a/ }),
  keys: () =>
    new Map<unknown, number>([
      [1, 1],
      ['1', 2],
      [{}, 3],
    ]),
  seconds: ({ ns }: { ns: number }) => Math.floor(ns / 1e9),
}
const app = createApp({ name: 'shop', cluster: node, listen: '127.0.0.1:0' })
app.handle(handlers)
await app.start()
for (const name of Object.keys(handlers)) {
  const request = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"ns":1700000000123456789}',
  }
  show(name, await (await fetch(`http://${app.address}/shop/${name}`, request)).json())
}
show('call', await app.call('shop', 'settled'))

const posts = app.records<{ preview: string }>('posts')
await posts.put('a', { preview: 'hi 😀'.slice(0, 4) })
show('record', (await posts.get('a'))?.value)
const failures = app.stream('failures')
await failures.append({ id: 1, error: new Error('no') })
for await (const { value } of failures.read({ from: 'earliest' })) show('event', value)

const codec = protobuf(`syntax = "proto3"; enum State { NEW = 0; PAID = 1; }
  message Order { int32 id = 1; State state = 2; } service Shop { rpc Get (Order) returns (Order); }`)
const place = { service: 'shop', endpoint: 'get', side: 'output' } as const
show('enum', codec.decode(codec.encode({ id: 1, state: 'SENT' }, place), place))

await app.close()
await node.close()
