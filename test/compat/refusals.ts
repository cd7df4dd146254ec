/**
 * Checks what users see when a release meets this build. Before 0.5.0 it is a message with the upgrade step, and no old member halts or
 * loses its data. Later releases are not refused.
 */
import { join } from 'node:path'
import { Cluster, expect, nitrostate, until } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { isSince } from './builds.ts'
import type { Build, Builds } from './builds.ts'

const step = /release before 0\.5\.0.*upgrade/
const names = ['n1', 'n2', 'n3']

export async function refusals(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('what a release and this build say to each other')
  const { released, current } = builds
  const isOld = !isSince('0.5.0', builds)
  const check = (what: string, founders: string[], run: (cluster: Cluster) => Promise<string | void>) =>
    report.check(what, async () => {
      const others = names.filter((name) => !founders.includes(name))
      const environment = { NITROSTATE_JOIN_SECRET_VALUE: '0123456789abcdef'.repeat(4) }
      const own = join(directory, what.replaceAll(/\W+/g, '-'))
      const cluster = await Cluster.make({
        directory: own,
        founders,
        others,
        ...(founders.length === 0 && { environment }),
      })
      try {
        return await run(cluster)
      } finally {
        await cluster.close()
      }
    })

  await check('clients of each at a server of the other', ['n1'], async (cluster) => {
    const use = async (client: Build, server: Build, isRefused: boolean): Promise<string> => {
      cluster.start('n1', server)
      await serves(cluster, 'n1', server)
      const { code, err } = await type(cluster, 'n1', client, 'put', 'key', 'value')
      expect(isRefused ? code !== 0 && step.test(err) : code === 0, `the exit code is ${code}: ${err}`)
      await cluster.server('n1').stop()
      return err
    }
    // Of the old clients, only that of 0.1.0 can be recognized.
    return (await use(current, released, isOld)) + (await use(released, current, !isSince('0.2.0', builds)))
  })
  if (!isOld) return

  await check('one member is upgraded, and goes back', names, async (cluster) => {
    for (const name of names) cluster.start(name, released)
    return upgradeOne(cluster, builds)
  })
  for (const [what, server, joiner] of [
    ['the release asks this build to join', current, released],
    ['this build asks the release to join', released, current],
  ] as const) {
    await check(what, ['n1'], async (cluster) => {
      cluster.start('n1', server)
      await serves(cluster, 'n1', server)
      await type(cluster, 'n1', server, 'member', 'add', 'n2', cluster.at('n2').address)
      await cluster.start('n2', { ...joiner, join: ['n1'] }).end()
      const line = await said(cluster, 'n2')
      expect(!line.includes('"level":"warn"'), `the joiner has not ended with the step: ${line}`)
      return line
    })
  }
  if (!isSince('0.3.0', builds)) return

  await check('one discovered replica is upgraded, and goes back', [], async (cluster) => {
    for (const name of names) cluster.start(name, { ...released, entry: ['--discover', cluster.endpoints().join()] })
    return upgradeOne(cluster, builds)
  })
}

/** The member n2 dials one of the two others, and is dialed by the other one. */
async function upgradeOne(cluster: Cluster, { released, current }: Builds): Promise<string> {
  for (const name of names) await serves(cluster, name, released)
  await cluster.server('n2').kill()
  cluster.start('n2', current)
  const [shown = ''] = await Promise.all(names.map((name) => said(cluster, name)))
  await serves(cluster, 'n1', released)
  expect(cluster.running.length === names.length, () => `a member has halted\n${cluster.tails(names)}`)
  await cluster.server('n2').stop()
  cluster.start('n2', released)
  await serves(cluster, 'n2', released)
  return shown
}

/** Resolves with the last line in the log of a server that names the upgrade step. */
function said(cluster: Cluster, name: string): Promise<string> {
  const line = async () =>
    cluster
      .server(name)
      .stderr.split('\n')
      .findLast((one) => step.test(one))
  return until(`${name} names the upgrade step`, line, { why: () => cluster.tails([name]) })
}

/** Asks with the command line of the server's own build, since the client of this one refuses an old server. */
async function serves(cluster: Cluster, name: string, build: Build): Promise<void> {
  const put = async () => ((await type(cluster, name, build, 'put', 'key', 'value')).code === 0 ? true : undefined)
  await until(`${name} serves`, put, { why: () => cluster.tails([name]) })
}

function type(cluster: Cluster, name: string, { main }: Build, ...words: string[]) {
  const { address, dataDir } = cluster.at(name)
  const login = cluster.command(name).includes('--discover') ? ['--data-dir', dataDir] : []
  return nitrostate([...words, '--endpoints', address, ...login], '', main)
}
