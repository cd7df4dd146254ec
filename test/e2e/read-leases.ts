/**
 * Replicas in real processes write, watch and read under leases, while one of them is killed, paused, blocked, cut off, replaced as
 * leader or removed. No read may be stale, and most reads of a calm cluster must be answered under a lease. Needs Linux.
 *
 * The parts are `three` (voters) and `five` (voters, and a learner). Each fault comes five times, or once with `--short`.
 */
import { join } from 'node:path'
import { chosenParts, expect, main, sleep } from './harness/index.ts'
import { faults, removeHolder } from './read-leases/faults.ts'
import { staleReads } from './read-leases/history.ts'
import { Replicas } from './read-leases/replicas.ts'

const { chosen, isShort } = chosenParts('read-leases', {
  three: { voters: 3, learners: 0 },
  five: { voters: 5, learners: 1 },
})

await main('read-leases', async ({ report, directory }) => {
  for (const [part, { voters, learners }] of chosen) {
    report.section(`${voters} voters and ${learners} learners`)
    const replicas = await Replicas.start(join(directory, part), voters, learners)

    /** Resolves with the share of reads that were taken under a lease meanwhile. */
    const judge = async (during: () => Promise<void>): Promise<{ share: number; remark: string }> => {
      const from = replicas.history.length
      const leasedBefore = replicas.leasedReads
      await during()
      await replicas.allWrite()
      const stale = staleReads(replicas.history, from)
      expect(stale.length === 0, `${stale.length} reads were stale, such as ${JSON.stringify(stale[0])}`)
      const reads = replicas.history.slice(from).filter(({ kind }) => kind === 'leased').length
      expect(reads > 0, 'no read was answered')
      const leased = replicas.leasedReads - leasedBefore
      return { share: leased / reads, remark: `${reads} reads were answered, and ${leased} taken under a lease` }
    }

    await report.check('most reads of a calm cluster are answered under a lease, and none is stale', async () => {
      // A process that has just started is slow, and may be refused its lease for fifteen seconds.
      for (let left = 6; ; left--) {
        const { share, remark } = await judge(() => sleep(4_000))
        if (share > 0.5) return remark
        expect(left > 1, remark)
      }
    })
    for (const [name, fault] of Object.entries(faults)) {
      await report.check(`no read is stale when ${name}`, async () => {
        const { remark } = await judge(async () => {
          for (let left = isShort ? 1 : 5; left > 0; left--) {
            await fault(replicas)
            await sleep(700)
          }
        })
        return remark
      })
    }
    await report.check('no read is stale when a holder is removed', async () => {
      const { remark } = await judge(() => removeHolder(replicas))
      return remark
    })
    await replicas.close()
  }
})
