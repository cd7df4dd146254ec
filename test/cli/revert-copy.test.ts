/** The local copy of `snapshot revert` against the machine, on stored states whose records were moved and compacted. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { fromLatin1, latin1, utf8 } from '../../base/index.ts'
import { storedChanges } from '../../execution/index.ts'
import { KeyCopy } from '../../src/cli/revert/copy.ts'
import { MemoryFiles, MemoryKvFactory } from '../../src/disk/index.ts'
import { MachineHarness, del, put } from '../execution/harness.ts'

const step = fc.record({
  key: fc.oneof(fc.constant('hot'), fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f')),
  value: fc.option(fc.string({ maxLength: 200, size: 'max' }), { freq: 3 }),
  after: fc.constantFrom('nothing', 'flush', 'reclaim'),
})

/** Old keys are deleted one by one and then moved, so that their records stay on disk longer than their deletions. */
const outlivingRecords = [
  ...Array.from({ length: 10 }, (_, at) => ({ key: `cold${at}`, value: 'old', after: 'nothing' as const })),
  ...Array.from({ length: 300 }, (_, at) => ({
    ...(at % 20 === 19 ? { key: `cold${Math.floor(at / 20)}`, value: null } : { key: 'hot', value: 'new'.repeat(20) }),
    after: 'flush' as const,
  })),
]

test('the copy of a stored state has the keys that the machine has', async () => {
  const steps = fc.array(step, { maxLength: 60, size: 'max' })
  await fc.assert(
    fc.property(steps, fc.integer({ min: 1, max: 20 }), async (all, historyRevisions) => {
      const harness = new MachineHarness({ garbageBytes: 0, limits: { historyRevisions } })
      const copies: [KeyCopy, string[]][] = []
      for (const { key, value, after } of all) {
        harness.run(value === null ? del({ start: utf8(key) }) : put(key, value))
        if (after === 'nothing') continue
        harness[after]()
        const copy = new KeyCopy(await new MemoryKvFactory(new MemoryFiles()).open('copy', { create: true }))
        // Newest block first, since the result must not depend on the order.
        for (const [name, block] of [...harness.disk].toReversed())
          await copy.add(storedChanges(fromLatin1(name), block))
        const { records } = harness.range({ start: utf8('a'), fromKey: true })
        copies.push([copy, records.map(lineOf)])
      }
      for (const [copy, wanted] of copies) {
        const found: string[] = []
        for await (const key of copy.keys()) found.push(lineOf(key))
        expect(found).toEqual(wanted)
      }
    }),
    { numRuns: 30, examples: [[outlivingRecords, 30]] },
  )
})

const lineOf = ({ key, value, modRevision }): string => `${latin1(key)} ${modRevision} ${latin1(value)}`
