/** Tests that apps keep calling each other while all servers of the cluster are down. */
import { served } from '../../../bench/budgets/limits.ts'
import { expect, recordFigure, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import type { LoadReport } from './apps/load.ts'
import { withFixture } from './fixture.ts'

const perSecond = 500
/** Longer than an instance's registry entry lasts without renewal. */
const outageMs = 12_000

export async function outage(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('all servers stop')
  const names = [...cluster.places.keys()]
  await withFixture(cluster, directory, 'outage', async (fixture) => {
    await Promise.all([fixture.ready('worker'), fixture.ready('worker')])
    const load = await fixture.ready('load', { args: [String(perSecond)] })
    const inState = (state: string): Promise<LoadReport> =>
      until(`the list of instances is ${state}`, async () => {
        const told = await load.ask<LoadReport>()
        return told.state === state && told.instances === 2 ? told : undefined
      })
    await inState('live')
    await report.check('calls go on, and the list of instances says that it is stale', async () => {
      await Promise.all(names.map((name) => cluster.server(name).stop()))
      const { answered } = await inState('stale')
      await sleep(outageMs)
      const during = (await load.ask<LoadReport>()).answered - answered
      const after = await until('calls are still answered', async () => {
        const now = await load.ask<LoadReport>()
        return now.answered > answered + during && now
      })
      expect(after.failures.length === 0, () => `calls failed: ${JSON.stringify(after.failures.slice(0, 5))}`)
      expect(after.state === 'stale' && after.instances === 2, `the list is ${after.state}, with ${after.instances}`)
      const share = recordFigure(served.withoutServers, (100 * during) / ((perSecond * outageMs) / 1000))
      return `${during} calls without a server, ${share} of the rate`
    })
    await report.check('when the servers are back, the list is live again', async () => {
      await cluster.startWhole(names)
      const { failures } = await inState('live')
      expect(failures.length === 0, () => `calls failed: ${JSON.stringify(failures.slice(0, 5))}`)
    })
  })
}
