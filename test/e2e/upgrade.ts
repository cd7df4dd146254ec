/**
 * Tests rolling upgrades from the previous release to this build, back, and forward again. Clients of both versions and
 * of etcd meanwhile write, read, watch and hold locks, and must be unaffected. If this build has flags (feature gates)
 * that the release lacks, they are activated at the end, and the release must then be rejected. Documents,
 * streams, draws and modules are in use throughout, and a BFT cluster is upgraded too, and switched to TLS. In the end each
 * cluster must have kept its history, and takes a quota.
 *
 * `--seconds` is how long clients work, by default 180.
 * `--only-bft` leaves the Raft clusters out.
 * `--flags-off` begins with clusters whose flags of the previous release are still off, as in the three days after their last upgrade.
 * `--short` is the quick run for every change: ten clients of each version, and members are replaced as fast as
 * possible. Needs the packed release and npm's registry (see `../compat/builds.ts`).
 */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { install, packedPrevious } from '../compat/builds.ts'
import { lastFlagBefore } from '../compat/flags.ts'
import { atExit, expect, main } from './harness/index.ts'
import { upgradeBft } from './upgrade/bft.ts'
import { upgradeRaft } from './upgrade/raft.ts'

await main('upgrade', async ({ report, directory, only }) => {
  const { values } = parseArgs({
    args: [...only],
    options: {
      'only-bft': { type: 'boolean', default: false },
      'flags-off': { type: 'boolean', default: false },
      seconds: { type: 'string', default: '180' },
      short: { type: 'boolean', default: false },
    },
  })
  const seconds = values.short ? 0 : Number(values.seconds)
  const clientsEach = values.short ? 10 : 50
  expect(seconds >= 0, `--seconds ${values.seconds}`)
  removeWhenInterrupted(directory)
  const [builds] = await install(directory, [packedPrevious()])
  const foundingArgs = values['flags-off'] ? ['--flags-up-to', String(lastFlagBefore(builds))] : []
  if (!values['only-bft'])
    await upgradeRaft(report, builds, { directory: join(directory, 'raft'), seconds, clientsEach, foundingArgs })
  await upgradeBft(report, builds, join(directory, 'bft'), foundingArgs)
})

/** Removes the directory if the user interrupts the script. After a failure it is kept. */
function removeWhenInterrupted(directory: string): void {
  let isInterrupted = false
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.prependOnceListener(signal, () => (isInterrupted = true))
  atExit(() => {
    // Use a detached process, because the script's parent may not wait until thousands of files are deleted.
    if (isInterrupted) spawn('rm', ['-rf', directory], { detached: true, stdio: 'ignore' }).unref()
  })
}
