/** A bug in a handler of the etcd gateway fails only that call, and is logged. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import type { LogFields, Logger } from '../../../base/index.ts'
import { wsTransport } from '../../../net/node.ts'
import { EtcdLeaseIds } from '../../../execution/format/etcd-lease-codec.ts'
import { CallCounts } from '../../../src/platform/gateway/etcd/rpc/call-counts.ts'
import { headOf } from '../../../src/platform/gateway/etcd/rpc/call-head.ts'
import { Dispatcher } from '../../../src/platform/gateway/etcd/rpc/dispatcher.ts'
import { JsonGateway } from '../../../src/platform/gateway/etcd/json/json-gateway.ts'
import { service, unary } from '../../../src/platform/gateway/etcd/rpc/methods.ts'
import { GrpcServer } from '../../../net/grpc/index.ts'
import { Caller } from './caller.ts'
import { PacedTime } from './paced-time.ts'

const broken = service('etcdserverpb.KV', [
  unary('Range', ['RangeRequest', 'RangeResponse'], ['/v3/kv/range'], () => Promise.reject(new TypeError('oops'))),
  // A response that cannot be encoded.
  unary('Put', ['PutRequest', 'PutResponse'], ['/v3/kv/put'], () =>
    Promise.resolve({
      prev_kv: {
        key: 7 as unknown as Uint8Array,
        get value(): Uint8Array {
          throw new TypeError('no value')
        },
      },
    }),
  ),
])

function listening(): { readonly logger: Logger; readonly lines: LogFields[] } {
  const lines: LogFields[] = []
  return { lines, logger: { ...silentLogger, error: (fields) => void lines.push(fields) } }
}

test('by gRPC it is the status Unknown', async () => {
  const { logger, lines } = listening()
  const time = new PacedTime()
  const { take } = new Dispatcher({
    counts: new CallCounts(broken),
    leaseIds: () => EtcdLeaseIds.none,
    methods: broken,
    clock: time,
    scheduler: time,
    logger,
    hasLeader: () => true,
  })
  const server = new GrpcServer({ clock: time, scheduler: time, headOf, take })
  const transport = wsTransport({ scheduler: time, http2: (socket) => server.connection(socket) })
  const listener = await transport.listen('127.0.0.1:0', () => {})
  const caller = new Caller(listener.address)
  expect(await caller.call('etcdserverpb.KV/Range', 'RangeRequest', {})).toMatchObject({ code: 2, text: 'oops' })
  expect(await caller.call('etcdserverpb.KV/Put', 'PutRequest', {})).toMatchObject({ code: 2, text: 'no value' })
  expect(lines).toMatchObject([
    { method: '/etcdserverpb.KV/Range', reason: 'oops' },
    { method: '/etcdserverpb.KV/Put', reason: 'no value' },
  ])
  caller.close()
  server.close()
  await time.until(listener.close())
})

test('by JSON it is the status 500', async () => {
  const { logger, lines } = listening()
  const time = new PacedTime()
  const ports = { methods: broken, clock: time, scheduler: time, logger }
  const dispatcher = new Dispatcher({
    counts: new CallCounts(broken),
    leaseIds: () => EtcdLeaseIds.none,
    ...ports,
    hasLeader: () => true,
  })
  const server = createServer(new JsonGateway({ ...ports, dispatcher }).request).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const response = await fetch(`http://127.0.0.1:${port}/v3/kv/range`, { method: 'POST', body: '{}' })
  expect([response.status, await response.json()]).toEqual([500, { error: 'oops', message: 'oops', code: 2 }])
  expect(lines).toMatchObject([{ method: '/etcdserverpb.KV/Range', reason: 'oops' }])
  server.close()
})
