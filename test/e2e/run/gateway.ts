/** Tests calling apps through the HTTP gateway: with `curl`, with OpenAPI tools, and during failures. */
import { existsSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { load } from '../../../bench/gateway/load.ts'
import { expect, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { Page } from '../pages/page.ts'
import { peakMemory } from './daemon.ts'
import { checkPages } from './gateway-pages.ts'
import { expectResponse, gatewayOn, keepCalling, responseOf } from './gateways.ts'
import type { RunningGateway } from './gateways.ts'
import { runProgram } from './programs.ts'
import { withFixture, signal } from './fixture.ts'
import type { RunnerFixture } from './fixture.ts'

const require = createRequire(import.meta.url)
const hello = '200 {"msg":"Hello Jane"}'

/**
 * An app that exits at start while the file `BROKEN` exists. `seen` returns how often `read` and `write` were called.
 */
const code = `import { existsSync } from 'node:fs'
import { createApp, many, service, type } from 'nitrostate/service'
if (existsSync(process.env.BROKEN)) process.exit(1)
const object = (properties) => type({ type: 'object', properties, required: Object.keys(properties) })
const tree = { $defs: { leaf: { type: 'string' } }, anyOf: [{ $ref: '#/$defs/leaf' }, { type: 'array', items: { $ref: '#' } }] }
let seen = 0
await createApp()
  .handle(
    service('victim', {
      call: { input: object({ name: { type: 'string' } }), reads: true, doc: 'Greets.' },
      count: { input: object({ to: { type: 'number' } }), output: many(type({ type: 'number' })), reads: true },
      chat: { input: many(type()), output: many(type()) },
      'deep.tree': { input: type(tree) },
      read: { reads: true }, write: {}, seen: {}, slow: {},
    }),
    {
      call: ({ name }) => ({ msg: 'Hello ' + name }),
      async *count({ to }) { for (let one = 1; one <= to; one++) yield one },
      async *chat(lines) { for await (const line of lines) yield line.toUpperCase() },
      'deep.tree': (input) => input,
      read: (input) => (seen++, input), write: (input) => (seen++, input), seen: () => seen,
      slow: async ({ ms }) => (console.log('slow call of ' + ms), await new Promise((end) => setTimeout(end, ms)), 'done'),
    },
  )
  .handle(service('greeter', { hello: {} }), { hello: ({ name }) => ({ message: name }) })
  .handle(service('unused', { call: {} }), { call: () => 'first' })
  .run()`

export async function gateway(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  report.section('apps through the gateway')
  await withFixture(cluster, directory, 'gateway', async (fixture) => {
    const listed = await Page.serve()
    const broken = join(fixture.directory, 'broken')
    const args = ['--metrics-listen', '127.0.0.1:0', '--allow-origin', `http://localhost:${listed.port}`]
    const [gateway] = await Promise.all([gatewayOn(fixture, args), fixture.runner('m1')])
    await runProgram(fixture, 'victim', 'app', { code, args: ['--env', `BROKEN=${broken}`] })
    await checkCalls(report, gateway)
    await checkPages(report, gateway, listed, fixture.directory, isShort)
    if (!isShort) await checkDraining(report, fixture)
    await checkMinority(report, fixture, gateway, isShort)
    await report.check('it answers 100 callers that call as fast as they can', async () => {
      const calls = await load(Number(gateway.address.split(':')[1]), 100, isShort ? 2_000 : 15_000)
      return `${calls} calls, ${peakMemory(gateway.daemon)}`
    })
    await checkLoss(report, fixture, gateway, broken)
  })
}

async function checkCalls(report: Report, { address }: RunningGateway): Promise<void> {
  await report.check('curl with -d, -F, --json and a query gets "Hello Jane"', async () => {
    const url = `${address.replace('127.0.0.1', 'localhost')}/victim/call`
    for (const how of ['-d name=Jane', '-F name=Jane', `--json '{"name":"Jane"}'`])
      await expectResponse(`${how} ${url}`, hello)
    await expectResponse(`'${url}?name=Jane'`, hello)
  })
  await report.check('a validator accepts /openapi.json, and finds all that it refers to', async () => {
    const { Validator } = require('@seriousme/openapi-schema-validator')
    const document = (await (await fetch(`http://${address}/openapi.json`)).json()) as { paths: object }
    const paths = Object.keys(document.paths)
    expect(paths.includes('/victim/deep/tree') && paths.includes('/greeter/hello'), `it has ${String(paths)}`)
    const validator = new Validator()
    const { valid, errors } = await validator.validate(document)
    expect(valid === true && validator.version === '3.1', () => JSON.stringify(errors))
    validator.resolveRefs()
    return `${paths.length} paths`
  })
}

async function checkDraining(report: Report, fixture: RunnerFixture): Promise<void> {
  await report.check('after SIGTERM it answers the call under way, and ends with 0', async () => {
    const { daemon, address } = await gatewayOn(fixture)
    const logs = fixture.start('logs', 'logs victim --follow')
    const answer = responseOf(`--json '{"ms":3000}' ${address}/victim/slow`)
    await logs.wrote(/slow call of 3000/)
    const { code } = await daemon.stop()
    expect((await answer) === '200 "done"' && code === 0, `exit code ${code}, and ${await answer}`)
    await logs.stop()
  })
}

async function checkMinority(
  report: Report,
  fixture: RunnerFixture,
  gateway: RunningGateway,
  isShort: boolean,
): Promise<void> {
  const { cluster } = fixture
  const names = cluster.running
  const leader = await cluster.whole(names)
  const stopped = [leader, ...names.filter((name) => name !== leader).slice(0, 1)]
  const restart = async (): Promise<void> => {
    for (const name of stopped) if (!cluster.running.includes(name)) cluster.start(name)
    await cluster.whole(names)
  }
  await report.check(
    'calls go on with two of three nodes stopped and when they come back, also first calls, and a new gateway starts',
    async () => {
      const stopCalling = keepCalling(`http://${gateway.address}/victim/call`, 'POST', 100)
      try {
        await Promise.all(stopped.map((name) => cluster.server(name).kill()))
        // Longer than a permission decision is cached and, without `--short`, longer than leases last.
        await sleep(isShort ? 1_000 : 20_000)
        await expectResponse(`-X POST ${gateway.address}/unused`, '200 "first"')
        await expectResponse(`${gateway.address}/readyz`, /^200 /)
        await expectResponse(`${gateway.address}/victin`, /^404 .*did you mean victim/)
        const late = await gatewayOn(fixture)
        await expectResponse(`-d name=Jane ${late.address}/victim/call`, hello)
        await late.daemon.stop()
        await restart()
        // Apps that have given their leases up leave the registry now, and come back.
        await sleep(isShort ? 0 : 6_000)
      } catch (error) {
        await stopCalling().catch(() => undefined)
        throw error
      }
      return `${await stopCalling()} calls`
    },
  )
  await restart()
}

async function checkLoss(
  report: Report,
  fixture: RunnerFixture,
  { address }: RunningGateway,
  broken: string,
): Promise<void> {
  const line = `-d name=Jane ${address}/victim/call`
  await report.check('the loss of the last instance turns 200 into 503 with the reason', async () => {
    const pid = (await fixture.ready('victim'))[0]?.pid ?? 0
    await expectResponse(line, hello)
    writeFileSync(broken, '')
    signal(pid, 'SIGKILL')
    await until('the process is gone', () => !existsSync(`/proc/${pid}`))
    await expectResponse(line, /^503 /)
    const last = await until('the exit code is told', () => expectResponse(line, /^503 .*0 of 1 ready: exit code 1/))
    return JSON.parse(last.slice(4)).message
  })
  await report.check('and remove turns that into 404', async () => {
    await fixture.ok('service remove victim')
    await until('it is unknown', async () => (await responseOf(line)).startsWith('404 '))
  })
}
