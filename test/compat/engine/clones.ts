/** Checks that copies of a release's disks stay apart from their originals, whichever of the two runs this build. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { ServerProcess, expect } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import type { Build, Builds } from '../builds.ts'
import { prepare, scriptOf } from '../frozen.ts'

export async function clones(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('copies of the disks of replicas')
  const { released, current } = builds
  const { name, addresses } = await prepare(builds, '0.3.0/replica', 10)
  const running = new Map<number, ServerProcess>()
  const dataDirOf = (at: number): string => join(directory, String(at))
  /** Restarts a replica, and resolves with its ticket. Each three addresses are the list of one environment. */
  const start = async (build: Build, at: number, more: readonly string[] = []): Promise<number> => {
    await running.get(at)?.kill()
    const list = [...addresses.slice(at - (at % 3)).slice(0, 3), ...more]
    const args = [dataDirOf(at), addresses[at], list.join()]
    const replica = new ServerProcess({ main: scriptOf(build, name), words: [], args, logPath: `${dataDirOf(at)}.log` })
    running.set(at, replica)
    return Number((await replica.wrote(/^ticket \d+ for \w+\./m)).split(' ')[1])
  }
  const takes = async (expected: string, ...starts: Promise<number>[]): Promise<void> => {
    const tickets = (await Promise.all(starts)).toSorted((a, b) => a - b).join()
    expect(tickets === expected, `the tickets are ${tickets}, not ${expected}`)
  }
  const killAll = () => Promise.all([...running.values()].map((replica) => replica.kill()))
  try {
    await report.check('copies on this build leave originals on the release alone', async () => {
      await takes('1,2,3', ...[0, 1, 2].map((at) => start(released, at)))
      await killAll()
      for (const at of [3, 4, 6, 7]) cpSync(dataDirOf(at % 3), dataDirOf(at), { recursive: true })
      await takes('4,5', start(released, 1), start(released, 2))
      await takes('4,5', start(current, 3), start(current, 4))
      await takes('6', start(released, 0))
    })
    await report.check('the list changes in the deploy that upgrades the originals', async () => {
      for (const at of [0, 1, 2]) await takes(String(7 + at), start(current, at, [addresses[9]]))
    })
    await report.check('originals on this build refuse copies on the release', async () => {
      for (const at of [0, 3, 4]) await running.get(at)?.kill()
      await takes('4,5', start(released, 6), start(released, 7))
      await takes('10', start(current, 0))
    })
  } finally {
    await killAll()
  }
}
