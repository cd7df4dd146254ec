/** Checks that identical replicas of a release and of this build discover each other, as they must during a deploy. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { ServerProcess, expect } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import type { Build, Builds } from '../builds.ts'
import { prepare, scriptOf } from '../frozen.ts'

export async function replicas(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('replicas that form their own cluster')
  const { released, current } = builds
  const { name, addresses } = await prepare(builds, '0.3.0/replica', 3)
  const running: ServerProcess[] = []
  const incarnations: string[] = []
  const dataDirOf = (at: number): string => join(directory, String(at))
  /** Resolves with the replica's ticket, and with whether it is the same member as before. */
  const start = async (build: Build, at: number): Promise<{ ticket: number; isSame: boolean }> => {
    const args = [dataDirOf(at), addresses[at], addresses.join()]
    running[at] = new ServerProcess({ main: scriptOf(build, name), words: [], args, logPath: `${dataDirOf(at)}.log` })
    const [, ticket, , incarnation] = (await running[at].wrote(/^ticket \d+ for \w+\./m)).split(' ')
    const isSame = incarnation === incarnations[at]
    incarnations[at] = incarnation
    return { ticket: Number(ticket), isSame }
  }
  try {
    const isFormed = await report.check('replicas of both builds found one cluster', async () => {
      const tickets = (await Promise.all([released, released, current].map(start))).map(({ ticket }) => ticket)
      expect(tickets.toSorted((a, b) => a - b).join() === '1,2,3', `they have taken the tickets ${tickets.join()}`)
    })
    if (!isFormed) return
    // A replica that cannot read its directory sets it aside and joins anew, which would hide a change of the stored form.
    await report.check("this build goes on as the same member in the release's directory", async () => {
      await running[0].kill()
      const found = await start(current, 0)
      expect(found.ticket === 4 && found.isSame, JSON.stringify(found))
    })
    await report.check('this build replaces a replica of the release whose volume is lost', async () => {
      await running[1].kill()
      rmSync(dataDirOf(1), { recursive: true })
      const { ticket } = await start(current, 1)
      expect(ticket === 5, `it has taken the ticket ${ticket}`)
    })
  } finally {
    await Promise.all(running.map((replica) => replica.kill()))
  }
}
