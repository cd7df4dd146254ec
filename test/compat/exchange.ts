/**
 * Checks wire compatibility between a release and this build: clients of each use servers of the other, and `etcdctl`
 * uses servers of this build.
 */
import { join } from 'node:path'
import { Cluster, expect } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { run } from './builds.ts'
import type { Build, Builds } from './builds.ts'
import { compile, expectSameLines, linesOf, scriptOf } from './frozen.ts'

export async function exchange(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('clients and servers of two releases')
  await compile(builds)
  const { released, current } = builds
  const usual = await visit(released, released, join(directory, 'usual'))
  expect(usual.split('\n').length > 50, `the release itself prints only\n${usual}`)
  for (const [name, client, server] of [
    ['clients of the release work at new servers', released, current],
    ['new clients work at servers of the release', current, released],
  ] as const) {
    await report.check(name, async () => {
      const seen = await visit(client, server, join(directory, name.replaceAll(' ', '-')))
      expectSameLines('the client', linesOf(seen), linesOf(usual))
      return `${usual.split('\n').length} lines are the same`
    })
  }
  await report.check('etcdctl works at new servers', async () => {
    const out = await at(current, join(directory, 'etcdctl'), async (address) => {
      const ctl = (...args: string[]): Promise<string> => run('etcdctl', ['--endpoints', address, ...args], directory)
      return [
        await ctl('put', 'a', '1'),
        await ctl('get', 'a'),
        await ctl('del', 'a'),
        await ctl('member', 'list'),
      ].join('')
    })
    expect(out.startsWith('OK\na\n1\n1\n') && out.includes('n1'), out)
  })
}

const visit = (client: Build, server: Build, directory: string): Promise<string> =>
  at(server, directory, (address) =>
    run(process.execPath, [scriptOf(client, '0.1.0/everything'), address], client.project),
  )

/** Starts a new server, calls `run` with its address, and stops the server. */
async function at<T>({ main }: Build, directory: string, run: (address: string) => Promise<T>): Promise<T> {
  const cluster = await Cluster.make({ directory, founders: ['n1'] })
  try {
    cluster.main = main
    await cluster.startWhole(['n1'])
    return await run(cluster.at('n1').address)
  } finally {
    await cluster.close()
  }
}
