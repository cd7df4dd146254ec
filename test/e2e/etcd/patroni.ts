/** Tests that Patroni elects its PostgreSQL leader through NitroState's etcd API. */
import { expect, freePorts, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { Ctl } from './ctl.ts'
import { hasPackages } from './packages.ts'
import { PatroniProcess, scope } from './patroni-process.ts'

const timeoutMs = 90_000

export async function patroni(report: Report, cluster: Cluster): Promise<void> {
  report.section('Patroni')
  if (!(await hasPackages(report, { patroni: '/usr/bin/patroni', postgresql: '/usr/lib/postgresql' }))) return
  const ctl = new Ctl(cluster.endpoints())
  const key = `/service/${scope}/leader`
  const holder = (): Promise<string> => ctl.ok(`get ${key} --print-value-only`)
  const start = async (name: string): Promise<PatroniProcess> => {
    const [restPort = 0, postgresPort = 0] = await freePorts(2)
    return new PatroniProcess({ name, hosts: cluster.endpoints(), restPort, postgresPort })
  }
  const running: PatroniProcess[] = []
  const why = (): string => running.map(({ log }) => log).join('\n--\n')
  try {
    await report.check('a first one takes the leader key', async () => {
      running.push(await start('p1'))
      await until('p1 leads', async () => (await holder()) === 'p1' && running[0]?.answers('leader'), {
        timeoutMs,
        why,
      })
    })

    await report.check('it keeps the key while a server of ours is away', async () => {
      const lease = Number(/"Lease" : (\d+)/.exec(await ctl.ok(`get ${key} -w fields`))?.[1]).toString(16)
      const names = [...cluster.places.keys()]
      const leader = await cluster.whole(names)
      await cluster.server(leader).kill()
      const left = ctl.at(...cluster.endpoints(names.filter((name) => name !== leader)))
      const remaining = async (): Promise<number> =>
        Number(/remaining\((\d+)s\)/.exec(await left.ok(`lease timetolive ${lease}`))?.[1] ?? -1)
      let least = Infinity
      await until('its lease is renewed', async () => {
        const now = await remaining()
        const isRenewed = now > least
        least = Math.min(least, now)
        return isRenewed
      })
      cluster.start(leader)
      await cluster.whole(names)
      expect((await holder()) === 'p1', 'another one leads')
    })

    await report.check('it hands over to a second one, and follows that', async () => {
      running.push(await start('p2'))
      await until('p2 follows', () => running[1]?.answers('replica'), { timeoutMs, why })
      const body = JSON.stringify({ leader: 'p1', candidate: 'p2' })
      const switchover = async (): Promise<boolean> =>
        (await fetch(`${running[0]?.url}/switchover`, { method: 'POST', body })).status === 200
      await until('the switchover is taken', switchover, { timeoutMs, why })
      await until('p2 leads', async () => (await holder()) === 'p2' && running[1]?.answers('leader'), {
        timeoutMs,
        why,
      })
      await until('p1 follows', () => running[0]?.answers('replica'), { timeoutMs, why })
    })
  } finally {
    await Promise.all(running.map((one) => one.stop()))
  }
}
