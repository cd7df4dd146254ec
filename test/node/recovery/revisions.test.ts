/** The revisions at which repeated recoveries continue. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { recoveryRevision, revisionGapOf, saveMinRevision } from '../../../src/replica/data/seed-revision.ts'
import { MemoryFiles } from '../../../src/disk/index.ts'

const startMs = Date.UTC(2030, 0, 1)

async function restored(backup, minRevision) {
  const files = new MemoryFiles()
  await files.makeDirectory('data')
  await saveMinRevision(files, 'data', minRevision, backup)
  return backup.revision + (await revisionGapOf(files, 'data', backup.revision))
}
const recovered = (backup, nowMs) => restored(backup, recoveryRevision(backup, nowMs))

test('a recovery from any earlier cluster continues above all of them', async () => {
  const steps = fc.array(fc.tuple(fc.nat(), fc.constantFrom(1, 1_000, 2_000_000)))
  await fc.assert(
    fc.property(steps, async (recoveries) => {
      const clusters = [{ revision: 5, lastWriteMs: startMs }]
      for (const [from, afterMs] of recoveries) {
        const nowMs = clusters.at(-1).lastWriteMs + afterMs
        const revision = await recovered(clusters[from % clusters.length], nowMs)
        expect(revision).toBeGreaterThan(clusters.at(-1).revision)
        clusters.push({ revision: revision + 100_000, lastWriteMs: nowMs + 1_000 })
      }
    }),
  )
})

test('a cluster that is ahead of the clock keeps the gap, and each recovery of it begins higher', async () => {
  const backup = { revision: startMs * 1000 + 1e9, lastWriteMs: startMs }
  const first = await recovered(backup, startMs + 1_000)
  expect(first).toBeGreaterThan(backup.revision + 1e9)
  expect(await recovered(backup, startMs + 2_000)).toBeGreaterThan(first + 100_000)
})

test('the gap stays if the clock is behind the last write, or the given revision is no later time', async () => {
  const backup = { revision: startMs * 1000, lastWriteMs: startMs + 60_000 }
  expect(await recovered(backup, startMs + 1)).toBe(backup.revision + 1e9)
  expect(await restored(backup, backup.revision + 1)).toBe(backup.revision + 1e9)
})
