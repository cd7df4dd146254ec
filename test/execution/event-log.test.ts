import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { EventLog } from '../../execution/keys/event-log.ts'
import { Records } from '../../execution/keys/records.ts'
import type { RecordId } from '../../execution/keys/records.ts'
import { anyCapacity } from './capacities.ts'

/** A step appends events, or drops a fraction of the existing ones. */
const step = fc.oneof(
  fc.record({ pushed: fc.integer({ min: 1, max: 9 }) }),
  fc.record({ dropped: fc.double({ min: 0, max: 1, noNaN: true }) }),
)

test('a log of events has each at its place and finds revisions, whatever was dropped from its start', async () => {
  await fc.assert(
    fc.property(anyCapacity, fc.array(step, { maxLength: 60, size: 'max' }), (capacity, steps) => {
      const records = new Records()
      const entry = records.keys.add(Uint8Array.of(1))
      const log = new EventLog(records, capacity)
      const model: RecordId[] = []
      let revision = 0
      let gone = 0
      for (const one of steps) {
        if ('pushed' in one) {
          for (let i = 0; i < one.pushed; i++) {
            const record = records.add(entry)
            // Two events at each even revision, and none at the odd ones.
            records.setMod(record, 2 * (++revision >> 1))
            log.push(record)
            model.push(record)
          }
        } else {
          const count = Math.round(one.dropped * model.length)
          log.drop(count)
          model.splice(0, count)
          gone += count
        }
        expect([log.length, log.dropped]).toEqual([model.length, gone])
        expect(model.map((_, place) => log.at(place))).toEqual(model)
      }
      for (let asked = 0; asked <= revision + 2; asked++) {
        const first = model.findIndex((record) => records.mod(record) >= asked)
        expect(log.placeOf(asked)).toBe(first === -1 ? model.length : first)
      }
    }),
    { numRuns: 200 },
  )
})

test('a log of events takes no more memory for what has passed through it', () => {
  const records = new Records()
  const record = records.add(records.keys.add(Uint8Array.of(1)))
  const log = new EventLog(records, 4)
  for (let i = 0; i < 1000; i++) {
    log.push(record)
    if (i >= 3) log.drop(1)
  }
  expect(log['chunks'].length).toBeLessThanOrEqual(2)
})
