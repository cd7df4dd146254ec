/** Checks that three replicas of the previous release can be updated to this build and rolled back under load, without an option or a failed request. */
import { writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { transform } from 'esbuild'
import { flagsUpTo } from '../../execution/index.ts'
import { TestProcess, expect, freePorts, root, sleep } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import type { Build, Builds } from './builds.ts'
import { lastFlagBefore, lastFlagOf } from './flags.ts'
import type { LifeReport } from './rollback/replica.ts'
import { readUpgraded, stepsUpTo } from './upgrade-steps.ts'

const places = [0, 1, 2]
/** Flags that are not deferred come on well within this time. */
const updatedMs = 5_000
/** Guards against a hang in the steps that go through all users. */
const hangTimeoutMs = 300_000
const threeDaysMs = 3 * 86_400_000

interface RollbackOptions {
  /** They are logged in on the release, and keep visiting. */
  readonly users?: number
  /** Whether the release's own flags are still off, as in the three days after its upgrade. */
  readonly hasFlagsOff?: boolean
}

export async function rollback(
  report: Report,
  builds: Builds,
  directory: string,
  options: RollbackOptions = {},
): Promise<void> {
  const { users = 30, hasFlagsOff = false } = options
  report.section(`three replicas with ${users} logins, sessions, caches, expiring keys, queues, streams and locks`)
  const { released, current } = builds
  // Parts that run at the same time share the projects.
  const programOf = ({ project }: Build): string => join(project, `${basename(directory)}.mjs`)
  for (const build of [released, current]) {
    const source = readUpgraded(join(root, 'test/compat'), 'rollback/replica.ts', stepsUpTo(build.version))
    writeFileSync(programOf(build), (await transform(source, { loader: 'ts' })).code)
  }
  const addresses = (await freePorts(places.length)).map((port) => `127.0.0.1:${port}`)
  const running: TestProcess[] = []
  const reports: LifeReport[] = []
  const incarnations: string[] = []
  let lives = 0

  const start = (by: Build, at: number, ...more: string[]): TestProcess => {
    const dataDir = join(directory, String(at))
    const isFounder = lives < places.length
    const environment = { ...process.env, FLAGS_UP_TO: hasFlagsOff && isFounder ? String(lastFlagBefore(builds)) : '' }
    const args = [programOf(by), dataDir, addresses[at], addresses.join(), String(lives++), String(users), ...more]
    running[at] = new TestProcess(process.execPath, args, { logPath: `${dataDir}.log`, environment })
    return running[at]
  }
  const work = async (by: Build, at: number): Promise<void> => {
    const said = await start(by, at).wrote(/^(?:is at work|has failed)\..*/m, hangTimeoutMs)
    expect(said === 'is at work.', said)
  }
  const stop = async (at: number): Promise<LifeReport> => {
    const replica = running[at]
    replica.signal('SIGTERM')
    const { code } = await replica.end()
    expect(code === 0, () => `replica ${at} ended with ${code}:\n${replica.tail()}`)
    const last: LifeReport = JSON.parse(replica.out)
    reports.push(last)
    expect(last.failures.length === 0, last.failures.join('\n'))
    // A replica that cannot read its directory sets it aside and joins anew, which would hide a change of the stored form.
    incarnations[at] ??= last.status.incarnation
    expect(last.status.incarnation === incarnations[at], `replica ${at} has become a new member`)
    return last
  }
  const deploy = async (by: Build): Promise<void> => {
    for (const at of places) await stop(at).then(() => work(by, at))
  }

  const steps: Readonly<Record<string, () => Promise<string | void>>> = {
    async 'they run on the release'() {
      await Promise.all(places.map((at) => work(released, at)))
      if (hasFlagsOff) await deploy(released)
    },
    'they are updated one by one, and no request fails': () => deploy(current).then(() => sleep(updatedMs)),
    async 'nobody is logged out on this build'() {
      running[0].signal('SIGHUP')
      await running[0].wrote(/^has found every login\./m, hangTimeoutMs)
    },
    'they are rolled back one by one, and no request fails': () => deploy(released),
    'the flags of the release are on, no later one is, and the status said until when the way back was open'() {
      const flagsIn = ({ status }: LifeReport): string => status.active.filter((name) => name.startsWith('flag')).join()
      const namesUpTo = (last?: number): string =>
        flagsUpTo(last)
          .map((flag) => `flag ${flag}`)
          .join()
      const [beforeUpdate] = reports.slice(-2 * places.length)
      const updated = reports.slice(-places.length)
      const first = hasFlagsOff ? lastFlagBefore(builds) : lastFlagOf(builds)
      expect(flagsIn(beforeUpdate) === namesUpTo(first), `the update began with ${flagsIn(beforeUpdate)}`)
      for (const flags of updated.map(flagsIn))
        expect(flags === namesUpTo(lastFlagOf(builds)), `in force were ${flags}`)
      if (flagsUpTo().every((flag) => flag <= lastFlagOf(builds))) return Promise.resolve('this build has no new flag')
      const leftMs = (updated[0].status.rollbackUntilMs ?? 0) - Date.now()
      expect(Math.abs(leftMs - threeDaysMs) < 3_600_000, `${leftMs} ms were left`)
      return Promise.resolve()
    },
    async 'after a restart of all, the release has every login and the result of every request'() {
      // The last requests of each replica need a majority.
      for (const replica of running) replica.signal('SIGUSR2')
      await Promise.all(running.map((replica) => replica.wrote(/^is idle\./m)))
      await Promise.all(places.map(stop))
      const earlier = JSON.stringify(reports.map(({ life, done }) => ({ life, done })))
      await Promise.all(
        places.map((at) => start(released, at, earlier).wrote(/^has found everything\./m, hangTimeoutMs)),
      )
      return `${reports.flatMap(({ done }) => Object.values(done)).reduce((sum, count) => sum + count)} requests`
    },
  }
  try {
    for (const [name, step] of Object.entries(steps)) if (!(await report.check(name, step))) return
  } finally {
    await Promise.all(running.map((replica) => replica.kill()))
  }
}
