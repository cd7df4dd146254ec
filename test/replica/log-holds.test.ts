import { expect, test } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { LogHolds } from '../../src/replica/snapshots/log-holds.ts'

/** A peer has the snapshot at 100 of a log that ends at 1,100 and grows by 10 entries a second. */
function afterSnapshot() {
  const now = { ms: 0, first: 1, last: 1_100, position: 100, connected: true }
  const holds = new LogHolds({
    ports: { clock: { monotonicMs: () => now.ms }, logger: silentLogger },
    log: { firstIndex: () => now.first, lastIndex: () => now.last, dataBytes: () => 1 },
    sizes: { logRetainEntries: 100, logRetainBytes: 100 },
    connected: () => now.connected,
    matchOf: () => undefined,
  })
  holds.hold(2, 100)
  const neededAfter = (seconds: number, entriesPerSecond: number) => {
    for (let at = 0; at < seconds; at++) {
      now.ms += 1_000
      now.last += 10
      holds.reached(2, (now.position += entriesPerSecond))
      holds.reached(2, now.last)
      holds.tick()
    }
    return holds.neededFrom
  }
  return { now, neededAfter }
}

test('a hold follows a peer that gains, however slowly, until retention covers it', () => {
  const { neededAfter } = afterSnapshot()
  expect([neededAfter(900, 11), neededAfter(50, 11)]).toEqual([10_000, Infinity])
})

test.each([0, 10])('a hold ends if the peer takes only %i entries a second', (rate) => {
  const { neededAfter } = afterSnapshot()
  expect([neededAfter(29, rate), neededAfter(1, rate)]).toEqual([100 + 29 * rate, Infinity])
})

test('a hold waits two minutes for a link', () => {
  const { now, neededAfter } = afterSnapshot()
  now.connected = false
  expect([neededAfter(119, 0), neededAfter(1, 0)]).toEqual([100, Infinity])
})

test('a hold ends when its entries were compacted for lack of room', () => {
  const { now, neededAfter } = afterSnapshot()
  now.first = 500
  expect(neededAfter(1, 11)).toBe(Infinity)
})
