/**
 * A running cluster is upgraded from each packed release to this build, one member after the other, back, and forth again, while clients of
 * both releases and of etcd write, read, watch and hold locks. Nobody may notice. If this build has flags that the release lacks, they come
 * into force at last, and the release has to stay out. From 0.2.0 on, documents, streams, draws and modules are in use all the time, and a
 * BFT cluster is upgraded too.
 *
 * `--release VERSION` chooses one release. `--seconds` is how long clients work for each release, by default 180. `--short` is a run for
 * every change: ten clients of each release, and members are replaced as fast as it goes. Takes the packed releases, and npm's registry
 * (see `../compat/builds.ts`).
 */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { install, isSince, packedReleases } from '../compat/builds.ts'
import { atExit, expect, main } from './harness/index.ts'
import { upgradeBft } from './upgrade/bft.ts'
import { upgradeRaft } from './upgrade/raft.ts'

await main('upgrade', async ({ report, directory, only }) => {
  const { values } = parseArgs({
    args: [...only],
    options: {
      release: { type: 'string' },
      seconds: { type: 'string', default: '180' },
      short: { type: 'boolean', default: false },
    },
  })
  const seconds = values.short ? 0 : Number(values.seconds)
  const clientsEach = values.short ? 10 : 50
  expect(seconds >= 0, `--seconds ${values.seconds}`)
  removeWhenInterrupted(directory)
  for (const builds of await install(directory, packedReleases(values.release))) {
    const { version } = builds
    await upgradeRaft(report, builds, { directory: join(directory, version, 'raft'), seconds, clientsEach })
    if (isSince('0.2.0', builds)) await upgradeBft(report, builds, join(directory, version, 'bft'))
  }
})

/** After a failure the directory is kept; somebody who ends the script wants nothing of it. */
function removeWhenInterrupted(directory: string): void {
  let isInterrupted = false
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.prependOnceListener(signal, () => (isInterrupted = true))
  atExit(() => {
    // By a process of its own: whoever started this script may not wait until thousands of files are gone.
    if (isInterrupted) spawn('rm', ['-rf', directory], { detached: true, stdio: 'ignore' }).unref()
  })
}
