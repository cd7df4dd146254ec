/**
 * Compatibility check of the HTTP routes: logins at a node, calls at an app and at the gateway,
 * and the dashboard's port.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, ServerProcess, expect, freePorts, until } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import type { Build, Builds } from './builds.ts'
import { expectIntended } from './differences.ts'

type Listener = 'node' | 'app' | 'gateway' | 'dashboard' | 'metrics'

/** A request and the status that the release answers with. With a body it is a POST of JSON, and otherwise a GET. */
type Route = readonly [listener: Listener, path: string, status: number, body?: string]

const jane = '{"name":"Jane"}'
const requests: readonly Route[] = [
  ['node', '/.well-known/jwks.json', 200],
  ['node', '/v1/login', 400, '{}'],
  ['node', '/v1/devices', 400, '{}'],
  ['node', '/v1/challenges', 400, '{}'],
  ['app', '/', 200],
  ['app', '/health', 200],
  ['app', '/hello/greet', 200, jane],
  ['app', '/shop.v1.Hello/Greet', 200, jane],
  ['app', '/hello/greet', 405],
  ['app', '/hello/nothing', 404, '{}'],
  ['gateway', '/', 200],
  ['gateway', '/livez', 200],
  ['gateway', '/readyz', 200],
  ['gateway', '/openapi.json', 200],
  ['gateway', '/hello/greet', 200, jane],
  ['gateway', '/hello/greet', 400, 'no JSON'],
  ['gateway', '/nobody/greet', 404, '{}'],
  ['metrics', '/metrics', 200],
  ['dashboard', '/', 200],
  ['dashboard', '/settings.json', 200],
  ['dashboard', '/call/hello/greet', 200, jane],
  ['dashboard', '/v1/endpoints?namespace=default&name=hello', 200],
  ['dashboard', '/v1/traffic?namespace=default', 200],
  ['dashboard', '/v1/logs?namespace=default&name=hello', 200],
  ['dashboard', '/v1/stats?namespace=default&name=hello', 200],
]

const app = `import { createApp } from 'nitrostate/service'
const [cluster, listen] = process.argv.slice(2)
await createApp({ name: 'hello', cluster: [cluster], listen }).handle({ greet: ({ name }) => ({ message: name }) }).run()
`

/** The status of a response, and the parts that programs can rely on: its content type, JSON paths or metric names. */
interface Answer {
  readonly status: number
  readonly facts: readonly string[]
}

export async function routes(report: Report, { released, current }: Builds, directory: string): Promise<void> {
  report.section('routes of logins, apps, the gateway and the dashboard')
  const [before, after] = await Promise.all([
    answersOf(released, join(directory, 'was')),
    answersOf(current, join(directory, 'is')),
  ])
  for (const [at, [listener, path, status, body]] of requests.entries()) {
    await report.check(`${listener}: ${body === undefined ? 'GET' : 'POST'} ${path} answers ${status}`, () => {
      const [was, is] = [before[at], after[at]]
      expect(was?.status === status, `the release itself answers ${was?.status}`)
      expect(is?.status === status, `it answers ${is?.status}`)
      const gone = was.facts.filter((fact) => !is.facts.includes(fact))
      expectIntended(
        'the answer',
        gone.map((fact) => `${listener} ${path}: lacks ${fact}`),
      )
    })
  }
}

/** Starts a node, an app and a gateway of one build, and sends them all requests. */
async function answersOf({ main, project }: Build, directory: string): Promise<Answer[]> {
  const cluster = await Cluster.make({ directory, founders: ['n1'] })
  const free = (await freePorts(4)).map((port) => `127.0.0.1:${port}`) as [string, string, string, string]
  const at = { node: cluster.at('n1').address, app: free[0], gateway: free[1], dashboard: free[2], metrics: free[3] }
  const program = join(project, 'routes-app.mjs')
  writeFileSync(program, app)
  const started: ServerProcess[] = []
  try {
    cluster.main = main
    await cluster.startWhole(['n1'])
    const listeners = ['--listen', at.gateway, '--dashboard-listen', at.dashboard, '--metrics-listen', at.metrics]
    const args = ['--endpoints', at.node, ...listeners]
    started.push(
      new ServerProcess({ main: program, words: [], args: [at.node, at.app], logPath: join(directory, 'app.log') }),
      new ServerProcess({ main, words: ['gateway', 'http'], args, logPath: join(directory, 'gateway.log') }),
    )
    await until(
      'the gateway reaches the app',
      async () => (await ask(at.gateway, '/hello/greet', jane)).status === 200,
      {
        timeoutMs: 60_000,
        why: () => started.map((one) => one.tail()).join('\n'),
      },
    )
    const answers: Answer[] = []
    for (const [listener, path, , body] of requests) answers.push(await ask(at[listener], path, body))
    return answers
  } finally {
    await Promise.all(started.map((one) => one.kill()))
    await cluster.close()
  }
}

async function ask(address: string, path: string, body: string | undefined): Promise<Answer> {
  const post = { method: 'POST', body, headers: { 'content-type': 'application/json' } }
  const response = await fetch(`http://${address}${path}`, body === undefined ? {} : post)
  const [type = ''] = (response.headers.get('content-type') ?? '').split(';')
  const text = await response.text()
  const parts = type === 'application/json' ? pathsOf(JSON.parse(text), '') : text.match(/^# TYPE nitrostate_.*$/gm)
  return { status: response.status, facts: [type, ...(parts ?? [])] }
}

/** The paths of all values in JSON, with their types. All elements of a list have the same path. */
function pathsOf(value: unknown, path: string): string[] {
  if (Array.isArray(value)) return value.flatMap((element) => pathsOf(element, `${path}[]`))
  if (typeof value !== 'object' || value === null) return [`${path}: ${typeof value}`]
  return Object.entries(value).flatMap(([name, member]) => pathsOf(member, `${path}.${name}`))
}
