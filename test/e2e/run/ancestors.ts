/**
 * Follows the steps of Micro's README in an empty folder, and runs the introductory programs of this project's other
 * predecessors with `nitrostate run`.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { reactions } from '../../../bench/budgets/limits.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { expect, freePorts, recordFigure, root, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { curl } from '../service/curl.ts'
import { withFixture } from './fixture.ts'
import type { RunnerFixture } from './fixture.ts'

const project = 'empty/helloworld'

export function ancestors(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  report.section("Micro's hello world, and those of the other ancestors")
  return withFixture(cluster, directory, 'ancestors', async (fixture) => {
    const [port = 0] = await freePorts(1)
    const door = fixture.start('gateway', `gateway http --listen 127.0.0.1:${port} --dashboard-listen off`)
    await Promise.all([fixture.runner('m1'), door.wrote(/listening/)])
    const [gateway, endpoints] = [`localhost:${port}`, cluster.endpoints()]
    if (!(await micro(report, fixture, gateway, endpoints)) || isShort) return
    if (await microAgain(report, fixture, gateway)) await others(report, fixture, gateway, endpoints)
  })
}

async function expectCurl(line: string, expected: string): Promise<void> {
  const { out } = await curl(line)
  expect(out.trim() === expected, `curl ${line} prints ${out}`)
}

/** Runs a command in a folder of the fixture, and returns its output, which must match. */
async function printed(fixture: RunnerFixture, line: string, pattern: RegExp, folder = 'empty'): Promise<string> {
  const out = await fixture.ok(line, { cwd: join(fixture.directory, folder) })
  expect(pattern.test(out), `nitrostate ${line} prints\n${out}`)
  return out
}

async function micro(
  report: Report,
  fixture: RunnerFixture,
  gateway: string,
  cluster: readonly string[],
): Promise<boolean> {
  const cwd = join(fixture.directory, 'empty')
  mkdirSync(cwd)
  const isRunning = await report.check('the commands lead from new to an answered call', async () => {
    const startMs = performance.now()
    await fixture.ok('new helloworld', { cwd })
    const told = await printed(fixture, 'run .', /^release 1: \d+ files, [\d.]+ kB; .*1 of 1 ready$/, project)
    await printed(fixture, 'services', /^helloworld +running +1 of 1 /m)
    await printed(fixture, 'services helloworld', /^ +1 +\S+ +ready +1 +\d+ +0 /m)
    await printed(fixture, 'logs helloworld', /npm install/)
    await printed(fixture, 'helloworld call --name=Jane', /"msg": "Hello Jane"/)
    const seconds = (performance.now() - startMs) / 1000
    return `${recordFigure(reactions.firstAnswer, seconds)}; ${told}`
  })
  if (!isRunning) return false
  return report.check('curl and a client get the same', async () => {
    await expectCurl(`"${gateway}/helloworld/Call?name=John"`, '{"msg":"Hello John"}')
    await using app = createApp({ cluster })
    const { msg } = await app.call<{ msg: string }>('helloworld', 'Call', { name: 'Alice' })
    expect(msg === 'Hello Alice', `the client gets ${msg}`)
  })
}

function microAgain(report: Report, fixture: RunnerFixture, gateway: string): Promise<boolean> {
  return report.check('run again updates it without installing, and service remove ends it', async () => {
    const path = join(fixture.directory, project, 'src/service.ts')
    writeFileSync(path, readFileSync(path, 'utf8').replace('`Hello ', '`Welcome '))
    const told = await printed(fixture, 'run .', /^release 2: .*1 of 1 ready, release 1 ended, \d+ s$/, project)
    await printed(fixture, 'helloworld call --name=Jane', /Welcome Jane/)
    await printed(fixture, 'logs helloworld', /packages that are installed already/)
    await fixture.ok('service remove helloworld')
    expect(fixture.processes().length === 0, 'a process is left')
    await expectCurl(`-o /dev/null -w '%{http_code}' ${gateway}/helloworld/call`, '404')
    return told
  })
}

/** Returns the source of an app of the `service` scenario, with its addresses replaced. */
function programOf(name: string, texts: Readonly<Record<string, string>>): string {
  const written = readFileSync(join(root, `test/e2e/service/apps/${name}.ts`), 'utf8')
  const text = Object.entries(texts).reduce((all, [from, to]) => all.replaceAll(from, to), written)
  return text
}

async function others(
  report: Report,
  fixture: RunnerFixture,
  gateway: string,
  cluster: readonly string[],
): Promise<void> {
  const [port = 0] = await freePorts(1)
  const texts = { '8080': String(port), '127.0.0.1:7401': cluster[0] ?? '', 'unix:run/': `unix:${fixture.directory}/` }
  const running = (
    what: string,
    program: string,
    name: string,
    more: Record<string, string>,
    check: () => Promise<void>,
  ) =>
    report.check(what, async () => {
      const files = {
        'package.json': '{ "type": "module" }',
        'service.ts': programOf(program, texts),
        ...more,
      }
      await fixture.ok(['run', fixture.folder(program, files), '--name', name])
      try {
        await check()
      } finally {
        await fixture.ok(['service', 'remove', name])
      }
    })
  await running('Micro 4', 'micro-service', 'helloworld', {}, () =>
    expectCurl(`-d name=Alice ${gateway}/helloworld/Call`, '{"msg":"Hello Alice"}'),
  )
  await running('Go Micro 5: it answers curl at its own port', 'go-micro', 'helloworld', {}, () =>
    expectCurl(
      `-H 'Micro-Endpoint: Helloworld.Greeting' --json '{"name":"alice"}' localhost:${port}`,
      '{"message":"Hello alice"}',
    ),
  )
  await running('Nitro: service and call in one process', 'nitro', 'helloworld', {}, async () => {
    await until('its call is in the log', async () => (await fixture.ok('logs helloworld')).includes('Hello Alice'))
  })
  await running('Nitro: a service on a socket', 'nitro-socket', 'helloworld', {}, async () => {
    const out = await fixture.ok(['call', '--json', '{"name":"Alice"}', 'helloworld', 'Handler.Call'])
    expect(out.includes('Hello Alice'), `the call prints ${out}`)
  })
  const manifest = readFileSync(join(fixture.directory, project, 'package.json'), 'utf8')
  const { dependencies } = JSON.parse(manifest)
  const contract = {
    'greeter.ts': programOf('greeter', {}),
    'package.json': JSON.stringify({ type: 'module', dependencies }),
  }
  await running('Go Micro 1: a contract', 'greeter-service', 'greeter', contract, () =>
    expectCurl(`"${gateway}/greeter/hello?name=John"`, '{"greeting":"Hello John"}'),
  )
  await running(
    'Go Micro 1: a Function ends after one call, and is there again for the next',
    'function',
    'once',
    {},
    async () => {
      await using app = createApp({ cluster })
      for (const name of ['John', 'Jane']) {
        const { greeting } = await app.call<{ greeting: string }>(
          'once',
          'hello',
          { name },
          { wait: true, timeoutMs: 30_000 },
        )
        expect(greeting === `Hello ${name}`, `the call gets ${greeting}`)
      }
    },
  )
}
