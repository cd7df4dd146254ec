/** Simulates continuous backup. `BACKUP_SEEDS=50` runs more seeds. */
import { describe, expect, test } from 'vitest'
import { checkArchive } from './checker.ts'
import { runWithFaults } from './scenario.ts'

const seeds = Array.from({ length: Number(process.env['BACKUP_SEEDS'] ?? 1) }, (_, at) => at + 1)

describe.each(['raft', 'bft'] as const)('on %s', (consensus) => {
  let snapshots = 0
  test.each(seeds)(
    "each merge has the cluster's state, and the newest lacks at most two intervals: seed %i",
    async (seed) => {
      const run = await runWithFaults(seed, consensus)
      const { violations, chains } = await checkArchive(run)
      expect([...run.violations, ...violations]).toEqual([])
      expect(chains).toBeGreaterThan(4)
      expect(run.promisedRevision).toBeGreaterThan(100)
      snapshots += run.lines.filter((line) => line.includes('state replaced by a snapshot')).length
    },
    120_000,
  )

  test('in these runs, members have caught up by snapshots', () => expect(snapshots).toBeGreaterThan(0))
})
