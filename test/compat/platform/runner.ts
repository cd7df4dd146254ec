/** Checks that this build's runner takes over the data directory and the running services of a release's runner. */
import { readFileSync, realpathSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connect, ownerOf } from '../../../src/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { Cluster, expect, until } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import type { Daemon } from '../../e2e/run/daemon.ts'
import { expectOnlyReported } from '../../e2e/run/programs.ts'
import { withFixture, signal } from '../../e2e/run/fixture.ts'
import type { RunnerFixture } from '../../e2e/run/fixture.ts'
import { Machine } from '../../e2e/trust/machine.ts'
import { isSince } from '../builds.ts'
import type { Build, Builds } from '../builds.ts'
import { compile, expectSameLines, scriptOf } from '../frozen.ts'

interface Context {
  readonly report: Report
  readonly stage: RunnerFixture
  readonly current: Build
  /** Calls an endpoint of the app `greeter`. */
  readonly call: (endpoint: string, input?: string) => Promise<string>
}

const services = ['greeter', 'mailer', 'site']

export async function runner(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section("a runner's directory with live services")
  await compile(builds)
  const cluster = await Cluster.make({
    directory,
    founders: ['n1'],
    args: ['--tls', 'on'],
    entering: async () => ({ owner: await ownerOf(join(directory, 'n1')) }),
  })
  try {
    cluster.main = builds.released.main
    cluster.start('n1', { entry: [] })
    await cluster.whole(['n1'])
    await withFixture(cluster, directory, 'stage', async (fixture) => {
      const old = await runServices(fixture, builds)
      await using client = await connect({ identity: join(fixture.directory, 'admin.json') })
      await using app = createApp({ cluster: client })
      const call: Context['call'] = (endpoint, input) => app.call('greeter', endpoint, input, { timeoutMs: 60_000 })
      const context = { report, stage: fixture, current: builds.current, call }
      const history = await historyOf(fixture)
      await (isSince('0.3.0', builds) ? takeOver : replace)(context, old)
      await report.check('the history of releases is the same', async () => {
        expect(history.length === 2, `the release itself reads\n${history.join('\n')}`)
        expectSameLines('this build', await historyOf(fixture), history)
      })
      await startAgain(context)
    })
  } finally {
    await cluster.close()
  }
}

/** Deploys a service of each kind with the release, upgrades the server, and resolves with the release's runner. */
async function runServices(fixture: RunnerFixture, { released, current }: Builds): Promise<Daemon> {
  const { cluster } = fixture
  const owner = new Machine(fixture.directory, 'owner', released.main)
  const invite = (flags: string): Promise<string> =>
    owner.invite(`invite ${flags} --data-dir ${cluster.at('n1').dataDir}`)
  const deploy = async (name: string, flags: string, files = {}): Promise<void> => {
    const code = readFileSync(scriptOf(released, `runner/${name}`), 'utf8')
    const folder = fixture.folder(name, { 'service.mjs': code, ...files })
    await fixture.ok(`run ${name} ${flags}`)
    rmSync(folder, { recursive: true })
  }
  fixture.main = released.main
  const old = await fixture.runner('m1', ['--invite', await invite('--service nitro/runner')])
  fixture.environment['NITROSTATE_IDENTITY'] = join(fixture.directory, 'admin.json')
  await fixture.ok(`login ${await invite('--user admin --role root')}`)
  await fixture.ok('service config set greeter password lovelace --secret')
  await deploy('greeter', '--env LEVEL=info --env PASSWORD=config:password', { 'edition.txt': 'first' })
  await deploy('greeter', '--env LEVEL=debug', { 'edition.txt': 'second' })
  await deploy('site', '--kind port --health /')

  await cluster.server('n1').kill()
  cluster.main = current.main
  await cluster.startWhole(['n1'])
  // A `--single` service stops when the cluster is unavailable for long, so it is deployed after the restart.
  await deploy('mailer', '--kind worker --single')
  return old
}

async function takeOver({ report, stage: fixture, current, call }: Context, old: Daemon): Promise<void> {
  const written: string[] = []
  const write = async (): Promise<void> => {
    written.push(`call ${written.length}`)
    await call('log', written.at(-1))
  }
  const readLog = (): Promise<string[]> =>
    until('the log has the last call', async () => {
      const lines = await logOf(fixture)
      return lines.some((line) => line.endsWith(` out ${written.at(-1)}`)) && lines
    })
  const instances = await instancesOf(fixture)
  await write()
  const log = await readLog()

  await report.check('after kill -9 of the runner, the next one adopts all processes, and no call fails', async () => {
    await old.kill()
    await write()
    const next = startNext(fixture, current)
    const failures: unknown[] = []
    const hasAdopted = async (): Promise<boolean> => {
      await write().catch((error: unknown) => failures.push(error))
      const adopted = (await fixture.reports()).filter((one) => one.adopted)
      return adopted.length === services.length || failures.length > 0
    }
    await until('all processes are adopted', hasAdopted, { why: () => next.tail() })
    expect(failures.length === 0, `a call has failed: ${String(failures[0])}\n${next.tail()}`)
    expectSameLines('this build', await instancesOf(fixture), instances)
    await expectOnlyReported(fixture)
    return `${written.length} calls`
  })
  await report.check('the log has the lines of both releases, and goes on without a gap or a duplicate', async () => {
    expect(
      log.some((line) => line.endsWith('the first edition starts')),
      `the release itself reads\n${log.join('\n')}`,
    )
    await write()
    const found = await readLog()
    expectSameLines('this build', found.slice(0, log.length), log)
    expectSameLines(
      'this build',
      found.flatMap((line) => /call \d+$/.exec(line) ?? []),
      written,
    )
  })
}

/** Apps of 0.2.0 do not answer this build, so they and their runner are stopped first. */
async function replace({ report, stage: fixture, current }: Context, old: Daemon): Promise<void> {
  for (const name of services) await fixture.ready(name)
  const log = await logOf(fixture)
  await report.check('after a stop of everything, the next runner starts all services, and has their log', async () => {
    expect(
      log.some((line) => line.endsWith('the first edition starts')),
      `the release itself reads\n${log.join('\n')}`,
    )
    const processes = fixture.processes()
    await old.kill()
    for (const { pid } of processes) signal(pid, 'SIGKILL')
    const next = startNext(fixture, current)
    const isNew = ({ pid, state }): boolean => state === 'ready' && processes.every((one) => one.pid !== pid)
    await until('all run again', async () => (await fixture.reports()).filter(isNew).length === services.length, {
      why: () => next.tail(),
    })
    expectSameLines('this build', (await logOf(fixture)).slice(0, log.length), log)
  })
}

/** The runner gets neither an invite nor an identity, so it has to use the identity in its directory. */
function startNext(fixture: RunnerFixture, current: Build): Daemon {
  fixture.main = current.main
  const line = ['service', 'runner', '--name', 'm1', '--data-dir', join(fixture.directory, 'm1'), '--exit-with-parent']
  return fixture.start('m1', line, { environment: { NITROSTATE_IDENTITY: '' } })
}

function logOf(fixture: RunnerFixture): Promise<string[]> {
  return rowsOf(fixture, 'logs greeter --tail all', ['time', 'host', 'instance', 'stream', 'text'])
}

function historyOf(fixture: RunnerFixture): Promise<string[]> {
  return rowsOf(fixture, 'services greeter --releases', ['release', 'wanted', 'kind', 'source', 'by', 'at', 'env'])
}

async function startAgain({ report, stage: fixture, current, call }: Context): Promise<void> {
  const expectAnswer = async (endpoint: string, expected: string): Promise<void> => {
    const answer = await until('the app answers', () => call(endpoint))
    expect(answer === expected, `the app answers ${answer} instead of ${expected}`)
  }
  const fencingToken = (): Promise<number> =>
    until('the worker stores its token', async () =>
      (await fixture.client.store.get('default/mailer/token'))?.json<number>(),
    )

  await report.check('killed instances start again from the stored code, with variables and secret', async () => {
    const [folder, token] = [await call('folder'), await fencingToken()]
    // Spare the process that holds the lock of the `--single` service, to avoid waiting for its lease to expire.
    for (const { pid, group, name } of fixture.processes())
      if (name !== 'mailer' || pid !== group) signal(pid, 'SIGKILL')
    await until('all are restarted', async () => (await fixture.reports()).every(({ restarts }) => restarts > 0))
    for (const name of services) await fixture.ready(name)
    await until('the worker has a higher fencing token', async () => (await fencingToken()) > token)
    await expectAnswer('describe', 'second, debug, lovelace')
    await expectAnswer('folder', folder)
    const library = fileURLToPath(await call('library'))
    expect(library.startsWith(realpathSync(current.path)), `the app still imports ${library}`)
  })
  await report.check('a rollback brings back the code and the variables of the first release', async () => {
    await fixture.ok('service update greeter --to 1')
    await fixture.ready('greeter')
    await expectAnswer('describe', 'first, info, lovelace')
    await expectOnlyReported(fixture)
  })
}

/** Waits until all services are ready, and describes their processes. */
async function instancesOf(fixture: RunnerFixture): Promise<string[]> {
  const reports = (await Promise.all(services.map((name) => fixture.ready(name)))).flat()
  return reports.map(({ name, release, pid, address, restarts }) =>
    JSON.stringify({ name, release, pid, address, restarts }),
  )
}

/** Returns only the given columns of a command's output, since later builds may add others. */
async function rowsOf(fixture: RunnerFixture, command: string, columns: readonly string[]): Promise<string[]> {
  const rows = (await fixture.ok(`${command} -o jsonl`)).split('\n').map((line) => JSON.parse(line))
  return rows.map((row) => columns.map((column) => String(row[column])).join(' '))
}
