/**
 * Compares servers of a release and of this build: HTTP and gRPC paths, metrics and their labels, and the exit codes
 * and output of CLI commands.
 */
import { connect as http2 } from 'node:http2'
import { join } from 'node:path'
import { Cluster, expect, nitrostate } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import type { Build, Builds } from './builds.ts'
import { sessions } from './command-lines.ts'
import { expectIntended } from './differences.ts'
import { loadInternal } from './internals.ts'
import { shownNames } from './user-docs.ts'

interface Method {
  readonly path: string
  readonly http: readonly string[]
}

export async function servers(report: Report, builds: Builds, directory: string): Promise<void> {
  const { released, current } = builds
  report.section('servers and what is typed at them')
  const was = await start(released, join(directory, 'was'))
  const is = await start(current, join(directory, 'is'))
  const [before = '', after = ''] = [was, is].map((cluster) => `http://${cluster.at('n1').address}`)
  try {
    await report.check('commands end with the same exit codes and print the same data', async () => {
      const lines = Object.values(sessions).flat()
      const differences: string[] = []
      for (const [line, input = ''] of lines) {
        const [old, now] = await Promise.all([
          type(was, line, input, released.main),
          type(is, line, input, current.main),
        ])
        if (old !== now) differences.push(`nitrostate ${line}: ${old} => ${now}`.replaceAll('\n', ' '))
      }
      expectIntended('the output of commands', differences)
      return `${lines.length} lines`
    })
    await report.check('every path of HTTP answers', async () => {
      const paths = (await methodsOf(builds)).flatMap(({ http }) => http)
      expect(paths.length > 40, `only ${paths.length} paths were found in the release`)
      for (const path of ['/health', '/livez', '/readyz', '/readyz?verbose', '/metrics', '/version']) {
        const { status } = await fetch(`${after}${path}`)
        expect(status === 200, `${path} answers ${status}`)
      }
      for (const path of paths) {
        const { status } = await fetch(`${after}${path}`, { method: 'POST', body: '[]' })
        expect(status !== 404 && status !== 405, `${path} answers ${status}`)
      }
      return `${paths.length + 6} paths`
    })
    await report.check('every method of gRPC is there', async () => {
      const methods = await methodsOf(builds)
      const refused = await grpcStatus(after, '/etcdserverpb.KV/Nothing')
      expect(refused === '12', `a method that does not exist ends with ${refused} instead of 12`)
      for (const { path } of methods) expect((await grpcStatus(after, path)) !== '12', `there is no ${path}`)
      return `${methods.length} methods`
    })
    await report.check(
      'every metric that the user docs show is there, of the same kind and with the same labels',
      async () => {
        const [old, now] = [await metrics(before), await metrics(after)]
        expect(old.size > 25, `only ${old.size} metrics were found in the release`)
        const shown = shownNames(released.path)
        const changed = [...old].filter(([name, kind]) => shown.has(name) && now.get(name) !== kind)
        expectIntended(
          'a metric',
          changed.map(([name, kind]) => `${name}: ${kind} => ${now.get(name)}`),
        )
        return `${old.size} metrics`
      },
    )
  } finally {
    await Promise.all([was.close(), is.close()])
  }
}

async function start({ main }: Build, directory: string): Promise<Cluster> {
  const cluster = await Cluster.make({ directory, founders: ['n1'] })
  cluster.main = main
  await cluster.startWhole(['n1'])
  return cluster
}

/** Runs a command and returns its exit code and output, without the parts that vary between runs. */
async function type(cluster: Cluster, line: string, input: string, main: string): Promise<string> {
  const { address } = cluster.at('n1')
  const words = line.split(' ')
  const end = words.includes('--') ? words.indexOf('--') : words.length
  const args = [...words.slice(0, end), '--endpoints', address, ...words.slice(end)]
  const { code, out } = await nitrostate(args, input, main)
  const steady = out
    .replaceAll(address, 'ADDRESS')
    .replaceAll(/\b[1-5]\d{4}\b/g, 'TIME LEFT')
    .replaceAll(/^\d+\.\d+\.\d+(?:-\w+)?$/gm, 'VERSION')
    .replaceAll(/"(?:clusterId|incarnation|hash|uptimeMs|version|logTime|\w*Ms)":\s*"?[\w.-]*"?/g, 'VARIES')
  return `exit code ${code}\n${steady}`
}

/** Loads the release's table of etcd methods. No node is needed, since no handler is called. */
async function methodsOf(builds: Builds): Promise<readonly Method[]> {
  const anything: unknown = new Proxy(() => {}, { get: () => anything, apply: () => anything })
  const names = ['kv', 'auth', 'cluster', 'election', 'health', 'lease', 'lock', 'maintenance', 'watch']
  const tables = names.map(async (name) => {
    const service = await loadInternal(
      builds.released.path,
      `src/platform/gateway/etcd/services/${name}.js`,
      `${name}Service`,
    )
    return service(anything, 0) as readonly Method[]
  })
  return (await Promise.all(tables)).flat()
}

/**
 * Sends an empty message and resolves with the `grpc-status`. Resolves with undefined if the call stays open after its
 * first response, or waits for a lock.
 */
function grpcStatus(origin: string, path: string): Promise<string | undefined> {
  return new Promise((done, failed) => {
    const session = http2(origin)
    session.once('error', failed)
    const call = session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
    })
    const end = (headers?: { readonly 'grpc-status'?: unknown }): void => {
      if (headers !== undefined && headers['grpc-status'] === undefined) return
      done(headers === undefined ? undefined : String(headers['grpc-status']))
      session.destroy()
    }
    call
      .on('response', end)
      .on('trailers', end)
      .on('data', () => end())
      .once('error', failed)
    call.once('close', () => end()).setTimeout(1000, () => end())
    call.end(Buffer.alloc(5))
  })
}

/** Kind and label names of each metric. */
async function metrics(origin: string): Promise<Map<string, string>> {
  const text = await (await fetch(`${origin}/metrics`)).text()
  const labels = new Map<string, Set<string>>()
  for (const [, name = '', list = ''] of text.matchAll(/^(\w+?)(?:_bucket|_sum|_count)?(?:\{(.*)\})? \S+$/gm))
    for (const [, label = ''] of list.matchAll(/(\w+)="/g)) labels.set(name, (labels.get(name) ?? new Set()).add(label))
  const kinds = [...text.matchAll(/^# TYPE (\w+) (\w+)$/gm)].filter(([, name = '']) => name.startsWith('nitrostate_'))
  return new Map(
    kinds.map(([, name = '', kind = '']) => [name, `${kind} ${[...(labels.get(name) ?? [])].toSorted().join(',')}`]),
  )
}
