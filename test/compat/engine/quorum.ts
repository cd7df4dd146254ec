/**
 * Checks the upgrade by a stop of all members: a quorum of a release's directories, started on this build, switches the missing flags on
 * and serves without the last member, which joins later. That also holds for a log that ends in an endless call.
 */
import { join } from 'node:path'
import { connect } from '../../../src/index.ts'
import { expect, expectRefusal, nitrostate, until } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import { isPrevious, isSince, protocolsOf } from '../builds.ts'
import type { Builds } from '../builds.ts'
import { lastFlagBefore } from '../flags.ts'
import { expectNoRepair } from '../stored.ts'
import { ReleasedCluster } from './released-cluster.ts'
import type { Founding } from './released-cluster.ts'

export async function quorum(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('a quorum of the stopped members serves on this build, and the last member joins')
  const args = isPrevious(builds) ? ['--flags-up-to', String(lastFlagBefore(builds))] : []
  const check = (name: string, founding: Founding, work: typeof upgrade): Promise<boolean> =>
    report.check(name, () =>
      ReleasedCluster.with(builds, join(directory, name.replaceAll(' ', '-')), { ...founding, args }, (cluster) =>
        work(cluster, builds),
      ),
    )
  for (const consensus of protocolsOf(builds)) {
    await check(consensus, { consensus }, upgrade)
    await check(`${consensus} with an endless call`, { consensus }, skipEndlessCall)
    if (isSince(consensus === 'bft' ? '0.3.0' : '0.2.0', builds))
      await check(`${consensus} with TLS and authentication`, { consensus, isEncrypted: true }, upgradeWithLogin)
  }
}

const quorumOf = ({ names }: ReleasedCluster): readonly string[] => names.slice(0, -1)

async function upgrade(cluster: ReleasedCluster, builds: Builds): Promise<string> {
  // The last member misses some writes, and the others have no time to flush them.
  await cluster.servers.server(cluster.names.at(-1)).stop()
  await cluster.write(builds.released, 'n1')
  await cluster.kill(quorumOf(cluster))
  cluster.launch(builds.current, quorumOf(cluster))
  return serveAndJoin(cluster, builds)
}

async function upgradeWithLogin(cluster: ReleasedCluster, builds: Builds): Promise<string> {
  const [user, password] = ['ann', 'secret of ann']
  const owner = await cluster.clientOf(builds.released, 'n1')
  await owner.auth.userAdd(user, { password })
  const { trust } = await owner.trust.status()
  const state = await upgrade(cluster, builds)
  // She logs in under the old authority, and has no role.
  await using ann = await connect({ endpoints: cluster.servers.endpoints(), trust, user, password, timeoutMs: 60_000 })
  await expectRefusal(ann.store.get('count'), 'PermissionDenied', /./)
  return state
}

async function skipEndlessCall(cluster: ReleasedCluster, builds: Builds): Promise<string> {
  const { servers, names } = cluster
  const { programs } = await cluster.clientOf(builds.released, 'n1')
  programs.call('pages', 'spin', null).catch(() => {})
  await until('the call runs', () => names.some((name) => servers.server(name).stderr.includes('spinning')))
  await cluster.kill(names)

  cluster.launch(builds.current, quorumOf(cluster), '--call-timeout-ms', '1000')
  const why = (): string => servers.tails(quorumOf(cluster))
  const command = await until(
    'the status names the command',
    async () => /program skip \d+ \d+/.exec((await servers.status('n1'))?.waiting ?? '')?.[0],
    { why },
  )
  const words = [...command.split(' '), '--endpoints', servers.at('n1').address]
  await until('the command succeeds', async () => (await nitrostate(words)).code === 0, { why })
  return serveAndJoin(cluster, builds, '--call-timeout-ms', '1000')
}

async function serveAndJoin(cluster: ReleasedCluster, { current }: Builds, ...args: string[]): Promise<string> {
  const { servers, names } = cluster
  await cluster.ready(quorumOf(cluster))
  for (const name of quorumOf(cluster)) await cluster.write(current, name)
  const client = await cluster.clientOf(current, 'n1')
  // This needs the last flag of the baseline.
  await client.queue('mails').add('a job', { priority: 1 })
  expect(!(await client.admin.status()).active.includes('flag 27'), 'flag 27 has come on')

  await cluster.start(current, names.slice(-1), ...args)
  await cluster.write(current, names.at(-1))
  await cluster.expectAllWrites(current, names)
  expectNoRepair(servers, names)
  const clients = await Promise.all(names.map((name) => cluster.clientOf(current, name)))
  const hashes = await until('all members are at one index', async () => {
    const all = await Promise.all(clients.map(({ admin }) => admin.hash()))
    return all.every(({ index }) => index === all[0].index) && all
  })
  expect(new Set(hashes.map(({ hash }) => hash)).size === 1, `the states differ: ${JSON.stringify(hashes)}`)
  return `the same state at index ${hashes[0].index}`
}
