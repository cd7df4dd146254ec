/**
 * Drives the loads of the etcd comparison over etcd's gRPC API, with the same code for etcd and for our servers.
 * Requests are encoded for each call. Responses are decoded only where their content is needed, and once before each
 * load to verify them.
 */
import { codecOf } from '../../src/platform/gateway/etcd/schema/messages.ts'
import { connectGrpc, openConnections } from '../cluster/etcd.ts'
import { GrpcConnection, messageOf } from '../cluster/grpc.ts'
import type { GrpcStream } from '../cluster/grpc-stream.ts'
import { rangeKeys, txnPuts } from '../cluster/target.ts'
import type { Operation } from '../cluster/target.ts'
import { ExpectedEvents } from './events.ts'
import { keyDriver, leaseTtlSeconds, valueBytes, watchedKey } from './loads.ts'
import type { Driver, RaceLoad } from './loads.ts'

const paths = {
  range: '/etcdserverpb.KV/Range',
  put: '/etcdserverpb.KV/Put',
  compact: '/etcdserverpb.KV/Compact',
  grant: '/etcdserverpb.Lease/LeaseGrant',
  revoke: '/etcdserverpb.Lease/LeaseRevoke',
  keepAlive: '/etcdserverpb.Lease/LeaseKeepAlive',
  watch: '/etcdserverpb.Watch/Watch',
}
const putRequest = codecOf('PutRequest')
const putResponse = codecOf('PutResponse')
const rangeRequest = codecOf('RangeRequest')
const rangeResponse = codecOf('RangeResponse')
const txnResponse = codecOf('TxnResponse')
const compactionRequest = codecOf('CompactionRequest')
const grantRequest = codecOf('LeaseGrantRequest')
const grantResponse = codecOf('LeaseGrantResponse')
const revokeRequest = codecOf('LeaseRevokeRequest')
const keepAliveRequest = codecOf('LeaseKeepAliveRequest')
const keepAliveResponse = codecOf('LeaseKeepAliveResponse')
const watchRequest = codecOf('WatchRequest')
const watchResponse = codecOf('WatchResponse')

/** Opens the load's clients, round-robin over the addresses. Throws if the first response is wrong. */
export async function openGrpc(addresses: readonly string[], load: RaceLoad): Promise<Driver> {
  if (load.work === 'keep-alive') return openKeepAlives(addresses, load)
  if (load.work === 'watch') return openWatches(addresses, load)
  const connections = await connectGrpc(addresses, load.connections)
  const driver = keyDriver(connections, load.work, load)
  const answer = messageOf((await driver.send(0)) as readonly Buffer[])
  if (!isRight(load.work, answer))
    throw new Error(`${addresses.join()}: the answer to ${load.title} is not the right one`)
  return driver
}

/** Compacts all history up to the current revision, and waits until that is done. */
export async function compactHistory(address: string): Promise<void> {
  const connection = await GrpcConnection.open(address)
  try {
    const request = rangeRequest.encode({ key: watchedKey(0) })
    const { header } = rangeResponse.decode(await connection.call(paths.range, request))
    const compaction = compactionRequest.encode({ revision: header?.revision, physical: true })
    await connection.call(paths.compact, compaction)
  } finally {
    connection.close()
  }
}

function isRight(operation: Operation, answer: Uint8Array): boolean {
  switch (operation) {
    case 'put':
      return (putResponse.decode(answer).header?.revision ?? 0) > 0
    case 'txn': {
      const { succeeded, responses } = txnResponse.decode(answer)
      return succeeded && responses.length === txnPuts
    }
    default: {
      const { kvs } = rangeResponse.decode(answer)
      const expected = operation === 'get' || operation === 'get committed' ? 1 : rangeKeys
      return kvs.length === expected && kvs.every(({ value }) => value.length === valueBytes)
    }
  }
}

/** One stream a connection, one lease a client. */
async function openKeepAlives(addresses: readonly string[], { clients, connections }: RaceLoad): Promise<Driver> {
  const open = await openConnections(addresses, connections)
  const at = (client: number): GrpcConnection => open[client % connections] as GrpcConnection
  const renewals = new Map<number, { resolve: () => void; reject: (error: Error) => void }>()
  const streams = open.map((connection) =>
    connection.stream(paths.keepAlive, {
      message: (bytes) => {
        const { ID, TTL } = keepAliveResponse.decode(bytes)
        const renewal = renewals.get(ID)
        renewals.delete(ID)
        if (TTL > 0) renewal?.resolve()
        else renewal?.reject(new Error(`lease ${ID} is gone`))
      },
      ended: (error) => renewals.forEach(({ reject }) => reject(error)),
    }),
  )
  const grant = async (client: number): Promise<number> => {
    // Choose the id here, because the ids that etcd assigns may not fit in a double.
    const request = grantRequest.encode({ TTL: leaseTtlSeconds, ID: client + 1 })
    return grantResponse.decode(await at(client).call(paths.grant, request)).ID
  }
  const leases = await Promise.all(Array.from({ length: clients }, (_, client) => grant(client)))
  const requests = leases.map((ID) => keepAliveRequest.encode({ ID }))
  return {
    send: (client) =>
      new Promise<void>((resolve, reject) => {
        renewals.set(leases[client] as number, { resolve, reject })
        ;(streams[client % connections] as GrpcStream).write(requests[client] as Uint8Array)
      }),
    close: async () => {
      await Promise.all(leases.map((ID, client) => at(client).call(paths.revoke, revokeRequest.encode({ ID }))))
      for (const connection of open) connection.close()
    },
  }
}

/** One watch stream per connection and one watch per client. The watch id is the client's number plus one. */
async function openWatches(addresses: readonly string[], { clients, connections }: RaceLoad): Promise<Driver> {
  const open = await openConnections(addresses, connections)
  const events = new ExpectedEvents()
  const created = new Map<number, () => void>()
  const streams = open.map((connection, at) =>
    connection.stream(paths.watch, {
      message: (bytes) => {
        const response = watchResponse.decode(bytes)
        const client = Number(response.watch_id) - 1
        if (response.canceled) events.failed(client, new Error(`a watch ended: ${response.cancel_reason}`))
        if (response.created) created.get(client)?.()
        for (const { kv } of response.events) if (kv !== null) events.arrived(client, kv.value)
      },
      ended: (error) => {
        for (let client = at; client < clients; client += connections) events.failed(client, error)
      },
    }),
  )
  const keys = Array.from({ length: clients }, (_, client) => watchedKey(client))
  await Promise.all(
    keys.map(
      (key, client) =>
        new Promise<void>((resolve) => {
          created.set(client, resolve)
          const create = watchRequest.encode({ create_request: { key, watch_id: client + 1 } })
          ;(streams[client % connections] as GrpcStream).write(create)
        }),
    ),
  )
  return {
    send: (client) =>
      events.write(client, (value) =>
        (open[client % connections] as GrpcConnection).call(paths.put, putRequest.encode({ key: keys[client], value })),
      ),
    close: async () => open.forEach((connection) => connection.close()),
  }
}
