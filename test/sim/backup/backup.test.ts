/** Simulates continuous backup. `BACKUP_SEEDS=50` runs more seeds. */
import { describe, expect, test } from 'vitest'
import { checkArchive } from './checker.ts'
import { runWithFaults } from './scenario.ts'

const seeds = Array.from({ length: Number(process.env['BACKUP_SEEDS'] ?? 1) }, (_, at) => at + 1)

describe.each(['raft', 'bft'] as const)('on %s', (consensus) => {
  test.each(seeds)(
    "each merge has the cluster's state, and the newest lacks at most two intervals: seed %i",
    async (seed) => {
      const run = await runWithFaults(seed, consensus)
      const { violations, chains } = await checkArchive(run)
      expect([...run.violations, ...violations]).toEqual([])
      expect(chains).toBeGreaterThan(4)
      expect(run.promisedRevision).toBeGreaterThan(100)
      console.log(
        chains,
        [
          ...new Set(
            run.lines
              .filter((l) => /snapshot|backup/.test(l))
              .map((l) =>
                l
                  .replace(/\d+|\{.*/g, '')
                  .trim()
                  .slice(0, 90),
              ),
          ),
        ].slice(0, 14),
      )
    },
    120_000,
  )
})
