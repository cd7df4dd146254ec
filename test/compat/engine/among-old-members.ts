/** Checks that a member of this build says so if the running members are too old for it, and that their release can take its directory back. */
import { join } from 'node:path'
import type { Report } from '../../e2e/harness/index.ts'
import { isPrevious, protocolsOf } from '../builds.ts'
import type { Builds } from '../builds.ts'
import { previousRelease } from '../flags.ts'
import { expectNoRepair } from '../stored.ts'
import { ReleasedCluster } from './released-cluster.ts'

export async function amongOldMembers(report: Report, builds: Builds, directory: string): Promise<void> {
  if (isPrevious(builds)) return
  report.section('a member of this build among running members of the release')
  const { released, current } = builds
  for (const consensus of protocolsOf(builds)) {
    await report.check(`${consensus}: it names the upgrade step, and the release runs on its directory again`, () =>
      ReleasedCluster.with(builds, join(directory, consensus), { consensus }, async (cluster) => {
        const { servers, names } = cluster
        await servers.server('n2').stop()
        cluster.launch(current, ['n2'])
        const said = await servers.server('n2').wrote(new RegExp(`.*\\bn[134]\\b.*${previousRelease}.*`))
        await cluster.write(released, 'n1')
        await servers.server('n2').stop()

        await cluster.start(released, ['n2'])
        // Without this member, a quorum needs the one that came back.
        await servers.server('n3').stop()
        await cluster.write(released, 'n2')
        await cluster.expectAllWrites(released, servers.running)
        expectNoRepair(servers, names)
        return said
      }),
    )
  }
}
