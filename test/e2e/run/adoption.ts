/**
 * Tests that services keep answering calls and writing logs while their runner is killed, and that the next runner
 * adopts them.
 */
import { once } from 'node:events'
import { Agent, request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { served } from '../../../bench/budgets/limits.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { expect, recordFigure, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { peakMemory } from './daemon.ts'
import { gatewayOn } from './gateways.ts'
import { expectCounted, expectOnlyReported, runProgram } from './programs.ts'
import { withFixture } from './fixture.ts'
import type { RunnerFixture } from './fixture.ts'

const callsPerSecond = 500

export function adoption(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  report.section('kill -9 of a runner')
  return withFixture(cluster, directory, 'adoption', (fixture) => check(report, fixture, isShort))
}

async function check(report: Report, fixture: RunnerFixture, isShort: boolean): Promise<void> {
  let runner = await fixture.runner('m1')
  await Promise.all([
    runProgram(fixture, 'greeter', 'app', { args: ['--instances', '2'] }),
    runProgram(fixture, 'site', 'port'),
    runProgram(fixture, 'job', 'worker'),
  ])
  const before = await fixture.reports()
  const follower = fixture.start('follower', 'logs greeter --follow --tail all -o value')
  await follower.wrote(/ 1\n/)

  const app = createApp({ cluster: fixture.client })
  const { address } = await gatewayOn(fixture, ['--host', 'm1'])
  const toApp = async (name: string): Promise<boolean> => (await app.call('greeter', 'hello', name)) === `Hello ${name}`
  const agent = new Agent({ keepAlive: true, maxSockets: 64 })
  const post = async (path: string, body: string): Promise<string> => {
    const options = { method: 'POST', agent, headers: { 'content-type': 'application/json' }, timeout: 30_000 }
    const sent = request(`http://${address}${path}`, options)
    sent.on('timeout', () => sent.destroy(new Error('no answer'))).end(body)
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    return text(response)
  }
  const byGateway = async (name: string): Promise<boolean> =>
    (await post('/greeter/hello', `"${name}"`)) === `"Hello ${name}"`
  const toSite = async (): Promise<boolean> => (await post('/site/', '')).includes('"PORT"')
  const outage = async (ways: readonly Caller[], ms: number): Promise<string> => {
    const stopCalling = await call(ways)
    await sleep(1_000)
    await runner.kill()
    await sleep(ms)
    runner = await fixture.runner('m1')
    await sleep(1_000)
    const { answered, failures, seconds } = await stopCalling()
    expect(failures.length === 0, `${failures.length} calls have failed; the first: ${String(failures[0])}`)
    return `${answered} calls, ${recordFigure(served.withoutRunner, (100 * answered) / (callsPerSecond * seconds))} of the rate`
  }
  await report.check(
    `no call of ${callsPerSecond} a second fails: from an app, or by the gateway to an app and a website`,
    () => outage([toApp, byGateway, toSite], 1_000),
  )
  if (!isShort) {
    await report.check('nor does one to an app, if the runner is away until its lease has ended', () =>
      outage([toApp, byGateway], 18_000),
    )
  }
  await app.close()
  agent.destroy()
  await report.check('the next runner adopts all services', async () => {
    const after = await until('all are adopted', async () => {
      const reports = await fixture.reports()
      return (
        reports.length === before.length &&
        reports.every(({ adopted, state }) => adopted && state === 'ready') &&
        reports
      )
    })
    const facts = (reports: typeof before): string =>
      String(reports.map(({ pid, address, restarts }) => [pid, address, restarts]))
    expect(facts(after) === facts(before), `before: ${facts(before)}; after: ${facts(after)}`)
    await expectOnlyReported(fixture)
    return `${after.length} instances`
  })
  await report.check('their logs have no gap and no double', async () => {
    const logs = await Promise.all(
      ['greeter', 'site', 'job'].map((name) => fixture.ok(`logs ${name} --tail all -o value`)),
    )
    return `${logs.reduce((sum, log) => sum + expectCounted(log.split('\n')), 0)} lines`
  })
  await report.check('nor have those of a reader that follows them all the time', async () => {
    await follower.wrote(/m1 does not answer/)
    const [newest = ''] = (await fixture.ok('logs greeter --tail 1 -o value')).split('\n')
    await follower.wrote(new RegExp(`^${newest}$`, 'm'))
    await follower.stop()
    return `${expectCounted(follower.out.trimEnd().split('\n'))} lines`
  })
  report.note(`the runner has taken ${peakMemory(runner)}`)
}

interface CallResults {
  readonly answered: number
  readonly failures: readonly unknown[]
  readonly seconds: number
}

/** Makes a call, and resolves with whether its answer is right. */
type Caller = (name: string) => Promise<boolean>

/** Calls at a steady rate, whether answers come or not, until the function that it returns is called. */
async function call(ways: readonly Caller[]): Promise<() => Promise<CallResults>> {
  const calls: Promise<void>[] = []
  const failures: unknown[] = []
  const one = async (number: number): Promise<void> => {
    const answer = await ways[number % ways.length]?.(String(number)).catch((error: unknown) => error)
    if (answer !== true) failures.push(answer === false ? `a wrong answer on way ${number % ways.length}` : answer)
  }
  for (const number of ways.keys()) await one(number)
  const sinceMs = performance.now()
  const timer = setInterval(() => {
    const due = ((performance.now() - sinceMs) * callsPerSecond) / 1000
    while (calls.length < due) calls.push(one(calls.length))
  }, 10)
  return async () => {
    clearInterval(timer)
    const seconds = (performance.now() - sinceMs) / 1000
    await Promise.all(calls)
    return { answered: calls.length - failures.length, failures, seconds }
  }
}
