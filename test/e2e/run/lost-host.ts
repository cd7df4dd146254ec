/**
 * Tests rescheduling when one of three hosts stops, and when a `--single` service loses its runner and the process that
 * holds its lock.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { reactions } from '../../../bench/budgets/limits.ts'
import { plannerElection } from '../../../src/platform/runner/codec.ts'
import { expect, freePorts, recordFigure, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import type { Daemon } from './daemon.ts'
import { expectOnlyReported, runProgram } from './programs.ts'
import { withFixture, signal } from './fixture.ts'
import type { RunnerFixture } from './fixture.ts'

/** Longer than other waits, because the lease of the lost host has to end first. */
const movedTimeoutMs = 120_000

/** Each copy listens on the same port, so the operating system detects any overlap, however brief. */
const ledgerCode = (port: number, file: string): string => `import { appendFileSync } from 'node:fs'
import { createServer } from 'node:net'
const note = (what) => appendFileSync(${JSON.stringify(file)}, what + ' ' + process.env.NITROSTATE_TOKEN + '\\n')
createServer().on('error', () => note('twice')).listen(${port}, '127.0.0.1', () => note('alone'))`

interface Context {
  readonly report: Report
  readonly stage: RunnerFixture
  readonly runners: Map<string, Daemon>
}

export function lostHost(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  report.section('a host is lost')
  return withFixture(cluster, directory, 'lost-host', (fixture) =>
    check({ report, stage: fixture, runners: new Map() }, isShort),
  )
}

async function check(context: Context, isShort: boolean): Promise<void> {
  const { report, stage: fixture, runners } = context
  const start = async (host: string): Promise<void> => void runners.set(host, await fixture.runner(host))
  // The first runner becomes the planner, and gets the `--single` service.
  await start('m1')
  await Promise.all(['m2', 'm3'].map(start))
  const [port = 0] = await freePorts(1)
  const file = join(fixture.directory, 'ledger.txt')
  await Promise.all([
    runProgram(fixture, 'site', 'port', { args: ['--instances', '3'] }),
    runProgram(fixture, 'ledger', 'worker', { code: ledgerCode(port, file), args: ['--single'] }),
  ])
  await stopHost(context, 'm1')
  if (!isShort) {
    await report.check('when the host is back, nothing runs a second time', async () => {
      await start('m1')
      await Promise.all([fixture.ready('site', 3), fixture.ready('ledger')])
      await expectOnlyReported(fixture)
    })
    await loseRunner(context, start)
  }
  await report.check('the single service has never run twice, and its tokens have risen', () => {
    const lines = readFileSync(file, 'utf8').trimEnd().split('\n')
    const tokens = lines.map((line) => Number(/^alone (\d+)$/.exec(line)?.[1]))
    const isRight = tokens.length === (isShort ? 2 : 4) && tokens.every((token, at) => token > (tokens[at - 1] ?? 0))
    expect(isRight, `its starts were: ${lines.join(', ')}`)
    return `${tokens.length} starts`
  })
}

/** Kills the runner, then the process that holds the lock, then the host's other processes. */
async function stopHost({ report, stage: fixture, runners }: Context, host: string): Promise<void> {
  const [ledger] = await fixture.ready('ledger')
  const { holders } = await fixture.client.sync.inspect(plannerElection, { kind: 'leader' })
  const hosts = (await fixture.ready('site', 3)).map((one) => one.host).toSorted()
  expect(ledger?.host === host && holders[0]?.label === host, `${host} does not both plan and run the single service`)
  expect(String(hosts) === 'm1,m2,m3', `the instances are on ${String(hosts)}`)
  const sinceMs = performance.now()
  await runners.get(host)?.kill()
  await report.check('kill -9 of the process of its lock ends a single service, also without a runner', async () => {
    expect(fixture.processes('ledger').length > 1, 'it has not outlived its runner')
    const killedMs = performance.now()
    signal(ledger.pid, 'SIGKILL')
    await until('it has ended', () => fixture.processes('ledger').length === 0, { everyMs: 10 })
    return recordFigure(reactions.killedLock, performance.now() - killedMs)
  })
  for (const one of fixture.processes()) if (one.host === host) signal(one.pid, 'SIGKILL')
  await report.check('the instances of the stopped host, which planned, run elsewhere', async () => {
    const areMoved = async (): Promise<boolean> => {
      const reports = await fixture.reports()
      return reports.length === 4 && reports.every((one) => one.state === 'ready' && one.host !== host)
    }
    await until('all are ready elsewhere', areMoved, { timeoutMs: movedTimeoutMs })
    const tookMs = performance.now() - sinceMs
    await expectOnlyReported(fixture)
    return recordFigure(reactions.lostHost, tookMs / 1_000)
  })
}

/** Only the runner is down, but for so long that its host counts as lost. */
async function loseRunner(
  { report, stage: fixture, runners }: Context,
  start: (host: string) => Promise<void>,
): Promise<void> {
  const [before] = await fixture.ready('ledger')
  const { host = '', pid = 0 } = before ?? {}
  const groups = (): number[] => fixture.processes('ledger').map(({ group }) => group)
  await report.check(
    'after kill -9 of its runner a single service goes on, and the instance in its place waits',
    async () => {
      await runners.get(host)?.kill()
      const isWaiting = async (): Promise<boolean> =>
        (await fixture.reports('ledger')).some((one) => one.host !== host && one.state === 'waiting')
      await until('another host waits for the lock', isWaiting, { timeoutMs: movedTimeoutMs })
      expect(groups().filter((group) => group === pid).length > 1, 'the old one has ended')
    },
  )
  await report.check('the next runner of that host ends it, and the other one begins', async () => {
    await start(host)
    await until('the old one has ended', () => !groups().includes(pid))
    const [after] = await fixture.ready('ledger')
    await fixture.ready('site', 3)
    await expectOnlyReported(fixture)
    return `from ${host} to ${after?.host}`
  })
  await report.check('after kill -9 of the process of its lock it is started again', async () => {
    const lock = (await fixture.ready('ledger'))[0]?.pid ?? 0
    signal(lock, 'SIGKILL')
    await until('it is ready again', async () => (await fixture.ready('ledger'))[0]?.pid !== lock)
    await expectOnlyReported(fixture)
  })
}
