/**
 * Uses keys, locks, watches, documents, streams and services of an encrypted cluster at a steady rate, while members
 * restart and backups run, and the example shop beside it. It shows whether memory, disk, descriptors and latency
 * level off. Linux only.
 *
 *   npm run e2e -- soak [--minutes 60] [--load 30]
 *
 * `--load` is the percentage of the full rate of requests, restarts and backups. Choose it so that half of the processor stays idle.
 * The checkers decide the exit code. `npm run bench -- budgets --only soak --long` also fails if a figure keeps growing.
 * With KEEP=1, the figures of every round stay in samples.jsonl.
 */
import { join } from 'node:path'
import { scriptArgs } from '../../bench/harness/usage.ts'
import { connect } from '../../src/client/index.ts'
import type { Client } from '../../src/client/index.ts'
import { expect, main, sleep, writeCounterProgram } from './harness/index.ts'
import type { Cluster, Report } from './harness/index.ts'
import { hangTimeoutMs } from './harness/wait.ts'
import type { Deployment } from './shop/deployment.ts'
import { Backups } from './soak/backups.ts'
import { followEditors } from './soak/documents.ts'
import { Figures } from './soak/figures.ts'
import { startKeys } from './soak/keys.ts'
import { startLocks } from './soak/locks.ts'
import { Latencies } from './soak/loops.ts'
import type { LoadContext, RunningLoad } from './soak/loops.ts'
import { measure, probeEnvironment } from './soak/measure.ts'
import { startApps } from './soak/processes.ts'
import { ProcessorUse } from './soak/processor.ts'
import { restartMember } from './soak/restarts.ts'
import { startCalls } from './soak/services.ts'
import { limitHistory, restartReplica, startCustomers, startShop } from './soak/shop.ts'
import { startWatches } from './soak/watches.ts'
import { identityBy } from './trust/identity.ts'
import { SecureCluster, names } from './trust/secure-cluster.ts'

const { values } = scriptArgs('test/e2e/soak.ts', {
  options: { minutes: { type: 'string', default: '60' }, load: { type: 'string', default: '30' } },
})
const minutes = Number(values.minutes)
if (!Number.isInteger(minutes) || minutes < 1) {
  process.stderr.write('--minutes takes a whole number of at least 1; see --help\n')
  process.exit(2)
}
const load = Number(values.load) / 100
if (!(load > 0 && load <= 1)) {
  process.stderr.write('--load takes a percentage above 0 and up to 100; see --help\n')
  process.exit(2)
}

/** A multiple of six, so that rounds end at a sixth, a third and half of the run. At full load, a round takes at most 30 s. */
const rounds = 6 * Math.ceil((minutes * load) / 3)
const roundMs = (minutes * 60_000) / rounds
/** At full load, the history is full after about three minutes. It must outlast a round, because the checkers read it back. */
const historyRevisions = 20_000
const clientCount = 3

await main('soak', async ({ report, directory }) => {
  const backups = new Backups(directory)
  const environment = await probeEnvironment(directory)
  const args = [
    ...['--programs', writeCounterProgram(join(directory, 'counter.mjs'))],
    ...['--history-revisions', String(historyRevisions)],
    ...(await backups.serverArgs(roundMs)),
  ]
  const secure = await SecureCluster.start({ directory, args, environment })
  const { cluster } = secure
  try {
    const apps = await startApps(secure, environment, load)
    const context = await connectClients(secure)
    await using shop = await startShop(join(directory, 'shop'), environment)
    await limitHistory(shop, historyRevisions)
    const loads = [
      await startCustomers(shop, context),
      await startWatches(context),
      followEditors(context, apps.editors),
      await startCalls(context),
    ]
    const figures = new Figures(join(directory, 'samples.jsonl'), rounds)

    report.section(`${rounds} rounds of ${Math.round(roundMs / 1000)} s, each with a restart`)
    const startMs = performance.now()
    const processor = new ProcessorUse()
    for (let round = 1; round <= rounds; round++) {
      const hasPassed = await report.check(`round ${round}`, async () => {
        const remark = await runRound(context, shop, round, startMs + round * roundMs)
        for (const { loops } of loads) loops.expectNoFailure()
        await backups.expectRecent(cluster, 2 * roundMs)
        const sample = await measure(context, apps, shop, backups.folder)
        figures.add((performance.now() - startMs) / 60_000, [...sample, processor.take()])
        return remark
      })
      if (!hasPassed) break
      figures.printIfDue(report)
    }

    await finishLoads(report, cluster, loads)
    await report.check('the services have run throughout, and stop cleanly', async () => {
      await Promise.all(apps.services.map((service) => service.stop()))
    })
    await Promise.all(context.clients.map((client) => client.close()))
    await report.check('the last backup restores the keys, the document and the stream', () => backups.restore(cluster))
    figures.judge(report)
    report.note(processor.summary())
  } finally {
    await cluster.close()
  }
})

async function connectClients({ cluster, owner, asOwner }: SecureCluster): Promise<LoadContext> {
  const identity = await identityBy(await owner.invite(`invite --user soak --role root ${asOwner}`))
  // With these timeouts every request gets its answer, also on a busy machine.
  const connectClient = (): Promise<Client> =>
    connect({ endpoints: cluster.endpoints(), identity, timeoutMs: hangTimeoutMs, connectTimeoutMs: hangTimeoutMs })
  const clients = await Promise.all(Array.from({ length: clientCount }, connectClient))
  return { cluster, clients, connectClient, latencies: new Latencies(), load }
}

/** The checkers of keys and locks need a whole history. They get a new one in each round, which bounds their memory. */
async function runRound(context: LoadContext, shop: Deployment, round: number, endMs: number): Promise<string> {
  const finishers = [await startKeys(context, round), startLocks(context, round)]
  const restartAndWait = async (): Promise<string> => {
    // The random moment lets restarts meet backups and folds in any phase.
    await sleep(Math.max(0, (Math.random() * (endMs - performance.now())) / 2))
    const [remark] = await context.latencies.duringRestart(() =>
      Promise.all([restartMember(context, round, rounds), restartReplica(shop, round)]),
    )
    await sleep(Math.max(0, endMs - performance.now()))
    return remark
  }
  const restart = await Promise.allSettled([restartAndWait()])
  const outcomes = [...restart, ...(await Promise.allSettled(finishers.map((finish) => finish())))]
  const failures = outcomes.flatMap((one) => (one.status === 'rejected' ? [String(one.reason)] : []))
  expect(failures.length === 0, failures.join('\n'))
  return outcomes.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : [])).join(', ')
}

async function finishLoads(report: Report, cluster: Cluster, loads: readonly RunningLoad[]): Promise<void> {
  report.section('after the last round')
  await Promise.all(loads.map(({ loops }) => loops.stop()))
  for (const { claim, loops, check } of loads) {
    await report.check(claim, async () => {
      loops.expectNoFailure()
      const remark = await check()
      loops.expectNoFailure()
      return remark
    })
  }
  await report.check('all members have the same state', () => cluster.hashesAgree(names))
}
