/**
 * Tests a runner's isolation and limits: its directory, name and environment variables, the memory of services, and
 * `--single` services.
 */
import { join } from 'node:path'
import { reactions } from '../../../bench/budgets/limits.ts'
import { expect, freePorts, recordFigure, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { runProgram } from './programs.ts'
import { withFixture, signal } from './fixture.ts'
import type { RunnerFixture } from './fixture.ts'

/** Skipped with `--short`. */
export async function keeping(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  if (isShort) return
  report.section('what a runner keeps apart')
  await withFixture(cluster, directory, 'keeping', (fixture) => check(report, fixture))
}

const growing = `const kept = []
setTimeout(() => setInterval(() => kept.length < 20 && kept.push(Buffer.alloc(8 << 20, 1)), 50), 4000)`

/** A shell starts the program, so the lock's process is not its parent. */
const parting = `process.on('SIGTERM', () => setTimeout(() => { console.log('parted in order'); process.exit() }, 500))
console.log('token', process.env.NITROSTATE_TOKEN, process.env.NODE_OPTIONS)
setInterval(() => {}, 1000)`

async function check(report: Report, fixture: RunnerFixture): Promise<void> {
  const [port = 0] = await freePorts(1)
  fixture.environment['SECRET_OF_THE_RUNNER'] = 'hidden'
  let runner = await fixture.runner('m1', ['--metrics-listen', `127.0.0.1:${port}`])
  const twin = fixture.start('twin', [
    'service',
    'runner',
    '--name',
    'm1',
    '--data-dir',
    join(fixture.directory, 'twin'),
  ])

  await report.check('a second runner in one directory is refused', async () => {
    const { code, err } = await fixture.run([
      'service',
      'runner',
      '--name',
      'm2',
      '--data-dir',
      join(fixture.directory, 'm1'),
    ])
    expect(code === 1 && err.includes(`another runner, process ${runner.pid}`), err)
  })
  await report.check('a service gets PORT, its heap and its own variables, and no others of the runner', async () => {
    await runProgram(fixture, 'site', 'port', { args: ['--memory', '200M', '--env', 'LEVEL=debug', '--health', '/'] })
    const [{ address } = { address: '' }] = await fixture.ready('site')
    const got = (await (await fetch(`http://${address}`)).json()) as Record<string, string>
    const seen = [got['LEVEL'], got['NODE_OPTIONS'], `${got['HOST']}:${got['PORT']}`, got['SECRET_OF_THE_RUNNER']]
    expect(String(seen) === `debug,--max-old-space-size=150,${address},`, String(seen))
  })
  await report.check('what grows beyond its memory is restarted, and counted', async () => {
    await runProgram(fixture, 'hog', 'worker', { code: growing, args: ['--memory', '64M'] })
    await until('it is restarted', async () => ((await fixture.reports('hog'))[0]?.restarts ?? 0) > 0)
    await fixture.ok('service remove hog')
    expect(/takes \d+ MiB and may take 64/.test(await fixture.ok('logs hog')), 'the log does not say why')
    const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
    expect(/^nitrostate_runner_memory_restarts_total [1-9]/m.test(metrics), metrics)
  })
  await report.check('a single service that is stopped ends in order, under its lock', async () => {
    const args = ['--single', '--memory', '100M', '--', 'sh', '-c', 'trap : TERM; node service.js; true']
    await runProgram(fixture, 'mailer', 'worker', { code: parting, args })
    await fixture.ok('service stop mailer')
    const log = await fixture.ok('logs mailer -o value')
    expect(/^token \d+ --max-old-space-size=75\nparted in order$/.test(log), log)
    expect(!(await fixture.ok('locks')).includes('mailer'), 'the lock is still held')
  })
  await report.check('a second runner of one name says so at once, gives up, and has started nothing', async () => {
    await twin.wrote(/"warn".*is the host m1: give this one another --name/)
    expect((await twin.ended).code === 1, twin.tail())
    expect(
      fixture.processes().every(({ host }) => host === 'm1'),
      'it runs services',
    )
  })
  for (const [what, lose] of [
    ['its lock is killed', (pid: number) => signal(pid, 'SIGKILL')],
    ['its lease is revoked', revokeLocks(fixture)],
  ] as const) {
    await report.check(`all of a single service ends without a runner when ${what}`, async () => {
      await fixture.ok('service start mailer')
      await until('it runs', () => fixture.processes('mailer').some(({ command }) => command === 'node service.js'))
      const [{ group } = { group: 0 }] = fixture.processes('mailer')
      await runner.kill()
      await lose(group)
      const lostMs = performance.now()
      await until('nothing of it runs', () => fixture.processes('mailer').length === 0)
      const took = recordFigure(reactions.lostLock, performance.now() - lostMs)
      runner = await fixture.runner('m1')
      return took
    })
  }
}

function revokeLocks({ client }: RunnerFixture): () => Promise<void> {
  return async () => {
    const lock = await client.sync.inspect('default/single/mailer')
    for (const { lease } of lock.holders) await client.leases.revoke(lease)
  }
}
