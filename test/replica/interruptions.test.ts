/** What the reports of a Byzantine member can achieve, and damaged reports. */
import { expect, test } from 'vitest'
import { decide, skipsToAdopt } from '../../src/replica/interruptions/agreement.ts'
import { ReportFile } from '../../src/replica/interruptions/report-file.ts'
import { decodeReport, emptyReport, encodeReport } from '../../src/replica/interruptions/report.ts'
import type { Stance } from '../../src/replica/interruptions/report.ts'
import { MemoryFiles } from '../../src/disk/index.ts'
import { smallFilesIn } from '../../src/replica/index.ts'

const place = { index: 7, position: 2 }
const at = (stance: Stance, isApproved = false) => ({ ...emptyReport, blocked: { ...place, stance, isApproved } })
const completed = { ...emptyReport, appliedIndex: 7 }
const skipped = { ...completed, skipped: [place] }
const lies = [emptyReport, completed, skipped, at('promised'), at('promised', true), at('withdrawn'), at('retrying')]

test('no lie makes a member skip a call that an honest member may have completed', () => {
  for (const lie of lies) {
    for (const honest of [completed, emptyReport, at('retrying')]) {
      const others = [lie, honest, at('promised')]
      expect(decide(at('promised').blocked, others, 1)).not.toBe('skip')
      expect(skipsToAdopt(emptyReport, others, 1)).toEqual([])
    }
  }
  expect(skipsToAdopt(emptyReport, [skipped, skipped, skipped], 1)).toEqual([place])
})

test('no lie makes a member run a call again that an honest member may skip', () => {
  for (const lie of lies)
    for (const honest of [skipped, emptyReport, at('promised')])
      for (const own of [at('promised'), at('withdrawn')])
        expect(decide(own.blocked, [lie, honest, at('withdrawn')], 1)).not.toBe('retrying')
})

test('a report cannot count twice by naming a call twice', () => {
  expect(() => decodeReport(encodeReport({ ...skipped, skipped: [place, place] }))).toThrow('out of order')
})

test('the file of another member is refused', async () => {
  const files = new MemoryFiles({ mayCrash: false })
  await files.makeDirectory('data')
  await new ReportFile(smallFilesIn(files, 'data')['interrupted-calls'], Uint8Array.of(1)).write(skipped)
  await expect(
    new ReportFile(smallFilesIn(files, 'data')['interrupted-calls'], Uint8Array.of(2)).read(),
  ).rejects.toMatchObject({
    code: 'DataCorrupt',
    details: { removable: 'data/interrupted-calls' },
  })
})
