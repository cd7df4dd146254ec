import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { readSingly } from '../../../src/platform/service/nats/single-reads.ts'

const eventsAt = (sequences: number[]) => sequences.map((sequence) => ({ sequence, value: new Uint8Array(10) }))

test('a page of single reads leaves no event out and keeps to its size, whichever requests fail', async () => {
  const sequences = fc.uniqueArray(fc.integer({ min: 1, max: 150 }), { minLength: 1, maxLength: 100, size: 'max' })
  const failing = fc.array(fc.integer({ min: 1, max: 150 }), { maxLength: 5 })
  const property = fc.property(
    sequences,
    failing,
    fc.integer({ min: 1, max: 1_500 }),
    async (given, failures, maxBytes) => {
      const events = eventsAt(given.sort((a, b) => a - b))
      const get = async (from) =>
        failures.includes(from) ? undefined : events.find(({ sequence }) => sequence >= from)
      const page = await readSingly(events[0], { get, maxBytes, end: 151 })
      expect(page.map(({ sequence }) => sequence)).toEqual(given.slice(0, Math.max(1, page.length)))
      expect(page.length).toBeLessThanOrEqual(Math.ceil(maxBytes / 10))
    },
  )
  await fc.assert(property, { seed: 1 })
})

test('a backlog is read with many requests at a time, and with few more than it has events', async () => {
  const events = eventsAt(Array.from({ length: 1_000 }, (_, at) => 8 * at + 1))
  let [requests, open, most] = [0, 0, 0]
  const get = async (from) => {
    requests++
    most = Math.max(most, ++open)
    await Promise.resolve()
    open--
    return events.find(({ sequence }) => sequence >= from)
  }
  const { length } = await readSingly(events[0], { get, maxBytes: 1 << 20, end: 8_000 })
  expect({ length, most, requests }).toEqual({ length: 131, most: 64, requests: 130 })
})
