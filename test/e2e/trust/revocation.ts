/** Tests that a revocation closes open watches, on every member and for every kind of client. */
import type { ClientHttp2Stream } from 'node:http2'
import { reactions } from '../../../bench/budgets/limits.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { expect, recordFigure, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { identityBy } from './identity.ts'
import { GrpcClient, field } from './grpc-client.ts'
import type { SharedSetup } from './lines.ts'

export async function revocation(report: Report, { closed }: SharedSetup): Promise<void> {
  report.section('a revocation while watches are open')
  const { cluster } = closed
  await using root = await closed.root()
  const { invite } = await root.trust.invite({ user: 'mallory', role: 'app' })
  const identity = await identityBy(invite)
  const { certificates, key } = identity.credentials
  const shown = { authority: Buffer.from(identity.authorityPem), certificate: Buffer.from(certificates) }
  const open: OpenWatch[] = []
  try {
    for (const address of cluster.endpoints()) {
      const client = await connect({ endpoints: [address], identity, followLeader: false })
      open.push(await openNativeWatch(client, address))
      open.push(await openEtcdWatch(new GrpcClient(address, { ...shown, key: Buffer.from(key) }), address))
    }
    await report.check('watches of both kinds end on every member', async () => {
      await root.store.put('app/watched', 'x')
      await until('all see a write', () => open.every((one) => one.seen() > 0), { everyMs: 20 })
      const startMs = performance.now()
      await root.trust.revoke('mallory')
      const revokedMs = performance.now() - startMs
      await until('all are ended', () => open.every((one) => one.endedMs() !== undefined), {
        everyMs: 20,
        why: () => `open are ${open.flatMap((one) => (one.endedMs() === undefined ? [one.name] : [])).join(', ')}`,
      })
      const tookMs = Math.max(...open.map((one) => one.endedMs() ?? 0)) - startMs
      return `${open.length} watches, the last after ${recordFigure(reactions.revocation, tookMs)}; the command took ${revokedMs.toFixed(0)} ms`
    })
    await report.check('they hear nothing of later writes', async () => {
      const before = open.map((one) => one.seen())
      await root.store.put('app/watched', 'y')
      await using witness = await closed.root()
      await witness.store.get('app/watched')
      expect(
        open.every((one, at) => one.seen() === before[at]),
        'a watch went on',
      )
    })
  } finally {
    await Promise.allSettled(open.map((one) => one.close()))
  }
}

/** A watch that is open until it is ended from outside. */
interface OpenWatch {
  readonly name: string
  /** How many events or messages it has got. */
  readonly seen: () => number
  readonly endedMs: () => number | undefined
  readonly close: () => Promise<void>
}

async function openNativeWatch(client: Client, address: string): Promise<OpenWatch> {
  let seen = 0
  let endedMs: number | undefined
  const watch = client.store.watch({ prefix: 'app/' })
  await watch.opened
  const read = async (): Promise<void> => {
    for await (const { events } of watch) seen += events.length
  }
  // The client retries after a disconnect, so the end of the connection counts as the end of the watch.
  const end = (): void => void (endedMs ??= performance.now())
  read().then(end, end)
  const look = setInterval(() => {
    if (client.endpoint === '') end()
  }, 10)
  const close = (): Promise<void> => {
    clearInterval(look)
    return client.close()
  }
  return { name: `ours at ${address}`, seen: () => seen, endedMs: () => endedMs, close }
}

async function openEtcdWatch(client: GrpcClient, address: string): Promise<OpenWatch> {
  let messages = 0
  let endedMs: number | undefined
  const stream: ClientHttp2Stream = client.begin('Watch/Watch', field(1, field(1, 'app/watched')))
  const end = (): void => void (endedMs ??= performance.now())
  stream.on('data', () => messages++)
  stream.on('error', end)
  stream.on('close', end)
  await until(`the watch at ${address} is open`, () => messages > 0, { everyMs: 20 })
  return {
    name: `etcd's at ${address}`,
    // The first message only confirms that the watch is open.
    seen: () => messages - 1,
    endedMs: () => endedMs,
    close: () => Promise.resolve(client.close()),
  }
}
