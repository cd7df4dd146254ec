/**
 * Runs an etcd server and a NitroState server, sends both the same requests, and compares their responses and events.
 */
import { join } from 'node:path'
import { ServerProcess } from '../../../bench/cluster/process.ts'
import { Caller } from '../../gateway/etcd/caller.ts'
import { Cluster, atExit, freePorts, until } from '../harness/index.ts'
import { answerText } from './answers.ts'
import { messageOf } from './requests.ts'
import type { Request } from './requests.ts'

const everything = { key: Buffer.from('\0'), range_end: Buffer.from('\0') }
const pad = { key: Buffer.from('pad') }
const last = Buffer.from('last')

/** Two responses that differ. */
export interface Difference {
  readonly etcd: string
  readonly ours: string
  /** Whether the difference is documented. The contents of the two stores diverge from here on. */
  readonly known: boolean
}

/** The two servers, with a client for each. */
export class Pair {
  private readonly callers: readonly [Caller, Caller]
  private readonly end: () => Promise<void>

  /** Starts both, with one member each. */
  static async start(directory: string): Promise<Pair> {
    const [client, peer] = await freePorts(2)
    const [clientUrl, peerUrl] = [`http://127.0.0.1:${client}`, `http://127.0.0.1:${peer}`]
    const etcd = new ServerProcess('etcd', 'etcd', [
      ...['--data-dir', join(directory, 'etcd'), '--log-level', 'error', '--logger', 'zap'],
      ...['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl],
      ...['--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl],
      ...['--initial-cluster', `default=${peerUrl}`],
    ])
    atExit(() => void etcd.stop())
    const cluster = await Cluster.make({ directory, founders: ['n1'] })
    await cluster.startWhole(['n1'])
    await until('etcd answers', async () => {
      const caller = new Caller(`127.0.0.1:${client}`)
      const { code } = await caller.call('etcdserverpb.Maintenance/Status', 'StatusRequest', {})
      caller.close()
      return code === 0 ? true : undefined
    })
    const callers = [new Caller(`127.0.0.1:${client}`), new Caller(cluster.at('n1').address)] as const
    const end = async (): Promise<void> => {
      for (const caller of callers) caller.close()
      await Promise.all([etcd.stop(), cluster.close()])
    }
    return new Pair(callers, end)
  }

  private constructor(callers: readonly [Caller, Caller], end: () => Promise<void>) {
    this.callers = callers
    this.end = end
  }

  /** Empties both stores, brings them to the same revision, and resolves with it. */
  async begin(): Promise<number> {
    const [etcd, ours] = this.callers
    const write = async (caller: Caller): Promise<number> =>
      (await caller.ok('etcdserverpb.KV/Put', 'PutRequest', pad)).header?.revision ?? 0
    let [theirs, own] = [await write(etcd), await write(ours)]
    while (theirs < own) theirs = await write(etcd)
    while (own < theirs) own = await write(ours)
    for (const caller of this.callers) {
      const { leases } = await caller.ok('etcdserverpb.Lease/LeaseLeases', 'LeaseLeasesRequest', {})
      await caller.ok('etcdserverpb.KV/DeleteRange', 'DeleteRangeRequest', everything)
      for (const { ID } of leases) await caller.ok('etcdserverpb.Lease/LeaseRevoke', 'LeaseRevokeRequest', { ID })
      await caller.ok('etcdserverpb.KV/Compact', 'CompactionRequest', { revision: own + 1 })
      await caller.ok('etcdserverpb.Lease/LeaseGrant', 'LeaseGrantRequest', { ID: 1, TTL: 1_000 })
    }
    return own + 1
  }

  /** Sends a request to both servers. Resolves with undefined if they agree. */
  async ask({ path, message, fields }: Request, began: number): Promise<Difference | undefined> {
    let known = false
    const request = messageOf(fields, began)
    const ask = async (caller: Caller): Promise<string> => {
      const reply = await caller.call(path, message as 'RangeRequest', request)
      known = reply.text.includes('duplicate key')
      return answerText(path, reply, reply.response)
    }
    const [etcd, ours] = [await ask(this.callers[0]), await ask(this.callers[1])]
    return etcd === ours ? undefined : { etcd, ours, known }
  }

  /** Compares all events that are not compacted, in order and with their previous values. */
  async compareEvents(): Promise<Difference | undefined> {
    const [etcd, ours] = [await events(this.callers[0]), await events(this.callers[1])]
    return etcd === ours ? undefined : { etcd, ours, known: false }
  }

  close(): Promise<void> {
    return this.end()
  }
}

/** Every event after the last compaction, up to one that this call causes. */
async function events(caller: Caller): Promise<string> {
  await caller.ok('etcdserverpb.KV/Put', 'PutRequest', { key: last })
  const call = caller.open('etcdserverpb.Watch/Watch', 'WatchRequest')
  const found: string[] = []
  const watch = (start_revision: number): void =>
    call.send({ create_request: { ...everything, start_revision, prev_kv: true } })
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
        if (event.kv !== null && last.equals(event.kv.key)) return found.join('\n')
      }
    }
  } finally {
    call.cancel()
  }
}
