/** Checks the upgrade of a running cluster of the previous release in which a member holds back flags that this build needs. */
import { join } from 'node:path'
import { flagNumbers } from '../../../base/index.ts'
import { Load, expect, until } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import { protocolsOf } from '../builds.ts'
import type { Build, Builds } from '../builds.ts'
import { lastFlagBefore } from '../flags.ts'
import { ReleasedCluster } from './released-cluster.ts'

export async function heldBack(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('members of the release with --flags-up-to')
  for (const consensus of protocolsOf(builds)) {
    const limit = ['--flags-up-to', String(lastFlagBefore(builds))]
    await report.check(`${consensus}: an upgraded member names the one that holds it back, and the others serve`, () =>
      ReleasedCluster.with(builds, join(directory, consensus), { consensus, args: limit }, (cluster) =>
        waitForHolder(cluster, builds),
      ),
    )
  }
  const args = ['--flags-up-to', String(flagNumbers.wasm - 1)]
  await report.check('a cluster that has kept WebAssembly off by --flags-up-to 7 is upgraded, and it stays off', () =>
    ReleasedCluster.with(builds, join(directory, 'no-wasm'), { consensus: 'raft', args }, (cluster) =>
      keepWebAssemblyOff(cluster, builds, args),
    ),
  )
}

async function restart(cluster: ReleasedCluster, name: string, build: Build, ...args: string[]): Promise<void> {
  await cluster.servers.server(name).stop()
  await cluster.start(build, [name], ...args)
}

async function waitForHolder(cluster: ReleasedCluster, { released, current }: Builds): Promise<string> {
  const { servers, names } = cluster
  for (const name of names.filter((one) => one !== 'n3')) await restart(cluster, name, released)
  const load = new Load([await servers.client(names, 60_000)], cluster.promises)
  load.start(20)
  try {
    await servers.server('n1').stop()
    cluster.launch(current, ['n1'])
    const reason = await until(
      'n1 names n3 and the option',
      async () => /.*\bn3\b.*--flags-up-to.*/.exec((await servers.status('n1'))?.waiting ?? '')?.[0],
      { why: () => servers.tails(names) },
    )
    expect(!(await fetch(`http://${servers.at('n1').address}/readyz`)).ok, 'n1 is ready')
    for (const name of names.slice(1)) await cluster.write(released, name)
    await load.progress(20)

    await restart(cluster, 'n3', released)
    await cluster.ready(['n1'])
    await cluster.write(current, 'n1')
    await load.stop()
    expect(load.failures.length === 0, load.failures.join('\n'))
    await cluster.expectAllWrites(current, names)
    return reason
  } finally {
    await load.stop()
  }
}

async function keepWebAssemblyOff(cluster: ReleasedCluster, builds: Builds, limit: readonly string[]): Promise<void> {
  const { released, current } = builds
  const { servers, names } = cluster
  // The member with the limit goes first.
  for (const name of names.slice(1)) await restart(cluster, name, released)
  await servers.server('n1').stop()
  cluster.launch(current, ['n1'], ...limit)
  await servers.server('n1').wrote(/--web-assembly/)
  await servers.server('n1').end()

  await cluster.start(current, ['n1'], '--web-assembly', 'false')
  for (const name of names.slice(1)) {
    await cluster.write(released, name)
    await restart(cluster, name, current)
  }
  await cluster.write(current, 'n1')
  await cluster.expectAllWrites(current, names)
  const { active } = await servers.status('n1')
  expect(active.includes('flag 26') && !['flag 8', 'flag 27'].some((flag) => active.includes(flag)), active.join(', '))
}
