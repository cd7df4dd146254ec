/** Tests Go's clientv3 with its packages `concurrency` and `leasing`. The checks are in the folder `clientv3`. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Cluster, expect, TestProcess } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { Ctl } from './ctl.ts'
import { buildGo, goPackages } from './go-build.ts'
import { hasPackages } from './packages.ts'

const founders = ['n1', 'n2', 'n3']
const checks = {
  mutex: 'a mutex has one holder, serves waiters in order, and forgets one that gives up',
  session: 'an abandoned session frees its mutex, and a revoked one ends',
  election: 'an election is won, proclaimed, observed and resigned',
  stm: 'STM repeats a transaction after a conflict, and loses no update',
  leasing: 'the cache of leasing follows the puts, transactions and deletes of others',
}

export async function clientv3(report: Report, _cluster: Cluster, directory: string): Promise<void> {
  report.section("Go's clientv3")
  if (!(await hasPackages(report, goPackages))) return
  const program = join(directory, 'clientv3')
  await buildGo(fileURLToPath(new URL('clientv3', import.meta.url)), program)
  const cluster = await Cluster.make({ directory: join(directory, 'go'), founders })
  const start = (...args: readonly string[]): TestProcess =>
    new TestProcess(program, ['-endpoints', cluster.endpoints().join(), ...args])
  try {
    await cluster.startWhole(founders)
    await runChecks(report, cluster, (check) => start('-prefix', 'open/', check))
    report.section("Go's clientv3, as a user who may use one prefix")
    await enableAuth(new Ctl(cluster.endpoints()))
    await runChecks(report, cluster, (check) => start('-prefix', 'app/', '-user', 'ada:lovelace', check))
    await report.check('a mutex outside the prefix is refused', async () => {
      await start('-prefix', 'other/', '-user', 'ada:lovelace', 'mutex').wrote(/panic: etcdserver: permission denied/)
    })
  } finally {
    await cluster.close()
  }
}

async function runChecks(report: Report, cluster: Cluster, start: (check: string) => TestProcess): Promise<void> {
  for (const [check, title] of Object.entries(checks)) await report.check(title, () => succeeds(start(check)))
  await report.check('sessions, holders, waiters, observers, caches and STM outlast a killed leader', async () => {
    const running = start('failover')
    await running.wrote(/^ready$/m)
    const leader = await cluster.whole(founders)
    await cluster.server(leader).kill()
    try {
      await cluster.whole(cluster.running)
      running.closeInput()
      await succeeds(running)
    } finally {
      cluster.start(leader)
      await cluster.whole(founders)
    }
  })
}

async function succeeds(program: TestProcess): Promise<void> {
  expect((await program.ended).code === 0, () => program.err)
}

async function enableAuth(ctl: Ctl): Promise<void> {
  await ctl.ok('user add root:secret')
  await ctl.ok('user grant-role root root')
  await ctl.ok('user add ada:lovelace')
  await ctl.ok('role add app')
  await ctl.ok('role grant-permission app readwrite app/ --prefix')
  await ctl.ok('user grant-role ada app')
  await ctl.ok('auth enable')
}
