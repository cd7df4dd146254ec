/** Sends the same requests to an etcd server and a NitroState server, and compares their responses and events. */
import { answerText } from './answers.ts'
import { Client } from './client.ts'
import { withoutReversedRanges } from './requests.ts'
import type { Fields, Request } from './requests.ts'
import { Servers } from './servers.ts'

const everything = { key: '\0', range_end: '\0' }
const permissionDenied = 7

/** Two responses that differ. */
export interface Difference {
  readonly etcd: string
  readonly ours: string
}

const send = (client: Client, method: string, message: Request['message'], fields: Fields) =>
  client.ok({ path: `etcdserverpb.${method}`, message, fields })

/** The two servers, with a client for each. */
export class Pair {
  readonly clients: readonly Client[]
  private readonly servers: readonly Servers[]

  /** Starts both, with one member each. */
  static async start(directory: string): Promise<Pair> {
    return new Pair(await Servers.both(directory, ['n1']))
  }

  private constructor(servers: readonly Servers[]) {
    this.servers = servers
    this.clients = servers.map((one) => new Client(one.address('n1')))
  }

  /** Empties both stores, brings them to the same revision, and resolves with it. */
  async begin(): Promise<number> {
    const [etcd, ours] = this.clients
    const write = async (client: Client): Promise<number> =>
      (await send(client, 'KV/Put', 'PutRequest', { key: 'pad' })).header?.revision ?? 0
    let [theirs, own] = [await write(etcd), await write(ours)]
    while (theirs < own) theirs = await write(etcd)
    while (own < theirs) own = await write(ours)
    for (const client of this.clients) {
      const { leases } = await send(client, 'Lease/LeaseLeases', 'LeaseLeasesRequest', {})
      await send(client, 'KV/DeleteRange', 'DeleteRangeRequest', everything)
      for (const { ID } of leases) await send(client, 'Lease/LeaseRevoke', 'LeaseRevokeRequest', { ID })
      await send(client, 'KV/Compact', 'CompactionRequest', { revision: own + 1 })
      await send(client, 'Lease/LeaseGrant', 'LeaseGrantRequest', { ID: 1, TTL: 1_000 })
    }
    return own + 1
  }

  /** Sends a request to both servers. Resolves with undefined if they agree. */
  async ask(request: Request, began: number): Promise<(Difference & { readonly error: string }) | undefined> {
    const replies = await Promise.all(this.clients.map((client) => client.ask(request, began)))
    // Whether etcd finds the permission for a reversed range depends on the user's other permissions.
    if (replies[0].code === permissionDenied && replies[1].code !== permissionDenied)
      replies[0] = await this.clients[0].ask(withoutReversedRanges(request), began)
    const [etcd, ours] = replies.map((reply) => answerText(request.path, reply, reply.response))
    return etcd === ours ? undefined : { etcd, ours, error: replies[1].text }
  }

  /** Compares all events that are not compacted, in order and with their previous values. */
  async compareEvents(): Promise<Difference | undefined> {
    const [etcd, ours] = await Promise.all(this.clients.map(events))
    return etcd === ours ? undefined : { etcd, ours }
  }

  async close(): Promise<void> {
    for (const client of this.clients) client.close()
    await Promise.all(this.servers.map((one) => one.close()))
  }
}

/** Every event after the last compaction, up to one that this call causes. */
async function events(client: Client): Promise<string> {
  await send(client, 'KV/Put', 'PutRequest', { key: 'last' })
  const call = client.open('etcdserverpb.Watch/Watch', 'WatchRequest')
  const found: string[] = []
  const watch = (start_revision: number): void =>
    call.send({ create_request: { key: Buffer.of(0), range_end: Buffer.of(0), start_revision, prev_kv: true } })
  try {
    watch(1)
    for (;;) {
      const { canceled, compact_revision, events: some } = await call.next()
      if (canceled) {
        found.push(`compacted at ${compact_revision}`)
        watch(compact_revision + 1)
      }
      for (const event of some) {
        found.push(answerText('', { code: 0, text: '' }, event))
        if (event.kv !== null && Buffer.from('last').equals(event.kv.key)) return found.join('\n')
      }
    }
  } finally {
    call.cancel()
  }
}
