/**
 * Checks that this build reads all data of a release: data directories (also of processes that were killed while
 * writing), backups, exports and documents.
 */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, Load, ExpectedState, expect, nitrostate, writeCounterProgram } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { run } from './builds.ts'
import type { Build, Builds } from './builds.ts'
import { compile, expectSameLines, linesOf, scriptOf } from './frozen.ts'

export async function stored(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('what the release stored')
  const { released, current } = builds
  await compile(builds)
  for (const [mode, name] of [
    ['write', 'of a process that was closed'],
    ['die', 'of a process that was killed'],
  ] as const) {
    await report.check(`keys, history, leases, locks, users, programs and documents ${name}`, async () => {
      const kept = join(directory, mode)
      await keep(released, mode, kept)
      const [was, is] = [`${kept}-was`, `${kept}-is`]
      for (const copy of [was, is]) cpSync(kept, copy, { recursive: true })
      const [before, after] = await Promise.all([keep(released, 'read', was), keep(current, 'read', is)])
      expect(before.length > 5000, `the release itself reads only ${before}`)
      expectSameLines('this build', linesOf(after), linesOf(before))
      return `${linesOf(before).length} lines are the same`
    })
  }
  await cluster(report, builds, join(directory, 'cluster'))
}

const keep = (build: Build, mode: string, kept: string): Promise<string> =>
  run(process.execPath, [scriptOf(build, '0.1.0/keep'), mode, kept], build.project, mode === 'die' ? 'SIGKILL' : 0)

/** Kills three servers of the release at once under load, and restarts them with this build. */
async function cluster(report: Report, { released, current }: Builds, directory: string): Promise<void> {
  const founders = ['n1', 'n2', 'n3']
  const program = writeCounterProgram(`${directory}.mjs`)
  const servers = await Cluster.make({ directory, founders, args: ['--programs', program] })
  const fresh = await Cluster.make({
    directory: join(directory, 'fresh'),
    founders: ['n1'],
    args: ['--programs', program],
  })
  const backup = join(directory, 'backup.snap')
  const promises = new ExpectedState()
  const endpoints = ['--endpoints', servers.endpoints().join(',')]
  try {
    servers.main = released.main
    await servers.startWhole(founders)
    const load = new Load(await Promise.all([1, 2, 3, 4].map(() => servers.client())), promises)
    load.start()
    await load.progress(500)
    await runCommand(released.main, ['snapshot', 'save', backup, ...endpoints])
    const exported = await runCommand(released.main, ['export', ...endpoints])

    await report.check('directories of three servers that were killed under load', async () => {
      await load.progress(500)
      await Promise.all(founders.map((name) => servers.server(name).kill()))
      const stopped = load.stop()
      servers.main = current.main
      await servers.startWhole(founders)
      await stopped
      expectNoRepair(servers, founders)
      for (const name of founders) promises.verify(name, await servers.contents(name, 'linearizable'))
      return `${load.acknowledged} acknowledged writes, ${await servers.hashesAgree(founders)}`
    })
    await report.check('a backup becomes a new cluster', async () => {
      const { address, dataDir } = fresh.at('n1')
      await runCommand(current.main, ['snapshot', 'verify', backup])
      await runCommand(current.main, [
        'snapshot',
        'restore',
        backup,
        '--name',
        'n1',
        '--data-dir',
        dataDir,
        '--listen',
        address,
      ])
      fresh.main = current.main
      await fresh.startWhole(['n1'])
      const keys = (await fresh.contents('n1', 'linearizable')).size
      expect(keys > 200, `only ${keys} keys are there`)
      return `${keys} keys`
    })
    await report.check('an export is imported', async () => {
      const at = ['--endpoints', fresh.at('n1').address]
      await runCommand(current.main, ['del', '--all', ...at])
      await runCommand(current.main, ['import', ...at], exported)
      expectSameLines('this build', linesOf(await runCommand(current.main, ['export', ...at])), linesOf(exported))
      return `${linesOf(exported).length} keys`
    })
  } finally {
    await Promise.all([servers.close(), fresh.close()])
  }
}

/** A member that cannot read its state rebuilds it from the log or from a peer, which would hide a change of the stored form. */
export function expectNoRepair(servers: Cluster, names: readonly string[]): void {
  for (const name of names) {
    const { stderr } = servers.server(name)
    expect(!/state (?:is )?damaged/.test(stderr), `${name} could not read its state:\n${stderr}`)
  }
}

async function runCommand(main: string, args: readonly string[], input = ''): Promise<string> {
  const { code, out, err } = await nitrostate(args, input, main)
  expect(code === 0, `nitrostate ${args.join(' ')}: exit code ${code}\n${out}${err}`)
  return out
}
