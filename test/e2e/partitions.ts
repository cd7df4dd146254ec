/**
 * Partitions a real network under five Raft members and under four BFT members. No request of a client with default
 * options may fail while it can reach a quorum whose members reach each other. The simulator's checkers then judge what
 * the clients saw. Needs Linux with ip, nft, unshare and nsenter, and root or user namespaces.
 *
 * Arguments choose the protocols (raft, bft) and the cases (isolated, minority, outbound, inbound, clients, one-link,
 * one-peer, bridge, refused, flapping, frozen, no-quorum). The default is all of them.
 */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { reactions } from '../../bench/budgets/limits.ts'
import type { Client } from '../../src/client/index.ts'
import {
  Cluster,
  chosenParts,
  consensusArgs,
  expect,
  main,
  recordFigure,
  until,
  writeCounterProgram,
} from './harness/index.ts'
import type { ScenarioContext } from './harness/index.ts'
import { cases } from './partitions/cases.ts'
import type { PartitionCase, Scene } from './partitions/cases.ts'
import { Network, isInOwnNamespace, runInOwnNamespace, whyUnsupported } from './partitions/network.ts'
import { Workload } from './partitions/workload.ts'

const protocols = { raft: ['n1', 'n2', 'n3', 'n4', 'n5'], bft: ['n1', 'n2', 'n3', 'n4'] }
/** The quorum of both clusters. */
const quorum = 3
const clientCount = 3
/** The default deadline of a request. Watches and sessions are given as long. */
const deadlineMs = 10_000

const named = new Set(chosenParts<unknown>('partitions', { ...protocols, ...cases }).chosen.map(([name]) => name))

if (!isInOwnNamespace()) {
  const reason = whyUnsupported()
  if (reason !== undefined) process.stdout.write(`left out: ${reason}\n`)
  process.exit(reason === undefined ? await runInOwnNamespace(fileURLToPath(import.meta.url)) : 0)
}

await main('partitions', async (context) => {
  const network = await Network.make(protocols.raft)
  for (const [protocol, names] of chosen(protocols)) await runProtocol(context, network, protocol, names)
})

function chosen<T>(all: Readonly<Record<string, T>>): [string, T][] {
  const some = Object.entries(all).filter(([name]) => named.has(name))
  return some.length > 0 ? some : Object.entries(all)
}

async function runProtocol(
  { report, directory }: ScenarioContext,
  network: Network,
  protocol: string,
  names: readonly string[],
): Promise<void> {
  report.section(`${protocol}, ${names.length} members`)
  const program = writeCounterProgram(join(directory, 'counter.mjs'))
  const args = [...consensusArgs(protocol), '--programs', program, '--tls', 'off', '--insecure']
  const hosts = network.addresses
  const cluster = await Cluster.make({ directory: join(directory, protocol), founders: names, hosts, args })
  const load = new Workload()
  try {
    for (const name of names) cluster.start(name, { wrapper: network.wrapper(name) })
    await allReady(cluster, names)
    const clients = await Promise.all(Array.from({ length: clientCount }, () => cluster.client()))
    for (const [at, client] of clients.entries()) load.addClient(`client ${at + 1}`, client)
    load.addWatcher('a client that only watches', await cluster.client())
    for (const name of names) load.addPinnedReader(`reader at ${name}`, await cluster.only(name))
    await load.allServed()
    const first = clients[0] as Client
    for (const [name, partition] of chosen(cases)) {
      await allReady(cluster, names)
      // A BFT member names itself as the leader.
      const target = await until('a leader is known', async () => (await first.admin.status()).leader || undefined)
      const others = names.filter((one) => one !== target)
      const sides = { minority: [target, ...others.slice(quorum)], majority: others.slice(0, quorum) }
      await report.check(`${protocol} ${name}: no request fails while ${target} ${partition.about}`, () =>
        runCase(partition, { cluster, network, target, others, ...sides }, load, first),
      )
    }
    await load.stop()
    await report.check(`${protocol}: the simulator's checkers accept the history`, async () => {
      await load.recordWatches()
      const violations = await load.record.check(cluster)
      expect(violations.length === 0, () => violations.join('\n'))
      return `${load.record.history.answers} answers on single keys, ${load.record.revision} revisions`
    })
    await report.check(`${protocol}: all members run, and have the same state`, () => cluster.hashesAgree(names))
  } finally {
    await load.stop()
    await cluster.close()
  }
}

async function allReady(cluster: Cluster, names: readonly string[]): Promise<void> {
  for (const name of names) {
    await until(`${name} is ready`, async () => (await cluster.status(name))?.ready, {
      why: () => cluster.tails(names),
    })
  }
}

async function runCase(partition: PartitionCase, scene: Scene, load: Workload, client: Client): Promise<string> {
  const { outage, run, isSilentLink = false } = partition
  // No session could be kept alive through an outage.
  const session = outage === undefined ? await client.session({ ttlMs: deadlineMs }) : undefined
  await outage?.(scene)
  const fromMs = performance.now()
  await run(scene)
  await scene.network.set([])
  const healedMs = performance.now()
  await load.allServed()
  const rejoinMs = Math.round(performance.now() - healedMs)
  const failures = load.failures.splice(0).filter(({ startMs }) => outage === undefined || startMs >= fromMs)
  expect(failures.length === 0, () => failures.map(({ what }) => what).join('\n'))
  expect(session?.signal.aborted !== true, 'a session was lost')
  await session?.close()
  const writeMs = load.longestPauseMs('write', fromMs)
  const watchMs = load.longestPauseMs('watch', fromMs)
  expect(watchMs < deadlineMs, `a watch had no event for ${watchMs} ms`)
  const writes = recordFigure(isSilentLink ? reactions.silentLink : reactions.otherPartition, writeMs)
  return `writes paused for ${writes}, watches for ${watchMs} ms; all members served ${rejoinMs} ms after healing`
}
