import { expect, test } from 'vitest'
import { EntryBuilder, maxEntryBytes, maxEntryCommands } from '../../execution/index.ts'
import { Batches, makeBatch, viewsAllowed } from '../../src/replica/simplex/batches.ts'
import type { Batch, Verdict } from '../../src/replica/simplex/batches.ts'
import { nodeCrypto } from '../../src/disk/index.ts'

const empty = new EntryBuilder().finish(0, 0)
const batchOf = (salt: number, lastView = 30): Batch => makeBatch(empty, lastView, salt, 1, nodeCrypto)
const sizeBytes = batchOf(0).bytes.length
/** A batch of 4 MiB, with one command. */
const largeOf = (salt: number): Batch => {
  const builder = new EntryBuilder()
  builder.add(new Uint8Array((4 << 20) - sizeBytes - 4))
  return makeBatch(builder.finish(0, 0), 30, salt, 1, nodeCrypto)
}
const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at)
const admitAll = (): Verdict => 'yes'
const timing = { everyMs: undefined, now: () => 0 }
const blockOf = (view: number, ...batches: string[]) => {
  return {
    epoch: 0,
    view,
    parentView: 1,
    parentHash: '',
    index: 2,
    logTime: 0,
    wallTime: 0,
    batches,
    change: undefined,
  }
}

test('a peer may have only so many batches that are not final', () => {
  const batches = new Batches(nodeCrypto, admitAll, timing, undefined, { batches: 2, bytes: Infinity })
  expect([1, 2, 3].map((salt) => batches.receive(batchOf(salt).bytes, 7))).toEqual([true, true, false])
  expect(batches.receive(batchOf(4).bytes, 8)).toBe(true)
  batches.ordered(blockOf(5, batchOf(1).id))
  expect(batches.receive(batchOf(3).bytes, 7)).toBe(true)
})

test('a peer may have only so many bytes that are not final', () => {
  const batches = new Batches(nodeCrypto, admitAll, timing, undefined, { batches: Infinity, bytes: 2 * sizeBytes })
  expect([1, 2, 3].map((salt) => batches.receive(batchOf(salt).bytes, 7))).toEqual([true, true, false])
})

test('what a proposal names is taken from a peer that has its share here, but not without end', () => {
  const batches = new Batches(nodeCrypto, admitAll, timing, undefined, { batches: 2, bytes: Infinity })
  for (const salt of [1, 2]) batches.receive(batchOf(salt).bytes, 7)
  const named = [3, 4, 5].map((salt) => batchOf(salt))
  expect(batches.judge(blockOf(5, ...named.map(({ id }) => id)), new Set())).toBe('wait')
  expect(named.map(({ bytes }) => batches.receive(bytes, 7))).toEqual([true, true, false])
  // It is still missing, so another member can bring it.
  expect(batches.receive(batchOf(5).bytes, 8)).toBe(true)
  expect(batches.judge(blockOf(5, ...named.map(({ id }) => id)), new Set())).toBe('yes')
})

test('a final batch is always taken', () => {
  const batches = new Batches(nodeCrypto, admitAll, timing, undefined, { batches: 0, bytes: 0 })
  batches.ordered(blockOf(5, batchOf(1).id))
  expect(batches.receive(batchOf(2).bytes, 7)).toBe(false)
  expect(batches.receive(batchOf(1).bytes, 7)).toBe(true)
})

test('as a rule a peer may have 64 batches, or 16 MiB', () => {
  const ofMany = new Batches(nodeCrypto, admitAll, timing)
  expect(range(65).filter((salt) => ofMany.receive(batchOf(salt).bytes, 7))).toHaveLength(64)
  const ofLarge = new Batches(nodeCrypto, admitAll, timing)
  expect(range(4).map((salt) => ofLarge.receive(largeOf(salt).bytes, 7))).toEqual([true, true, true, true])
  expect(ofLarge.receive(batchOf(4).bytes, 7)).toBe(false)
})

test('a block has at most 64 batches', () => {
  const batches = new Batches(nodeCrypto, admitAll, timing)
  for (const salt of range(65)) batches.add(batchOf(salt))
  expect(batches.next(5, new Set())).toHaveLength(64)
})

test('a block has batches of at most so many bytes, or one that is larger', () => {
  const batches = new Batches(nodeCrypto, admitAll, timing, 2 * sizeBytes)
  const ids = range(3).map((salt) => batchOf(salt).id)
  for (const salt of range(3)) batches.add(batchOf(salt))
  expect(batches.next(5, new Set())).toEqual(ids.slice(0, 2))
  expect(batches.judge(blockOf(5, ...ids.slice(0, 2)), new Set())).toBe('yes')
  expect(batches.judge(blockOf(5, ...ids), new Set())).toBe('never')
  const ofOne = new Batches(nodeCrypto, admitAll, timing, sizeBytes - 1)
  ofOne.add(batchOf(0))
  expect(ofOne.next(5, new Set())).toEqual([ids[0]])
  expect(ofOne.judge(blockOf(5, ids[0] as string), new Set())).toBe('yes')
})

test('as a rule these are 4 MiB', () => {
  const batches = new Batches(nodeCrypto, admitAll, timing)
  const [large, small] = [largeOf(0), batchOf(1)]
  for (const batch of [large, small]) batches.add(batch)
  expect(large.bytes).toHaveLength(4 << 20)
  expect(batches.next(5, new Set())).toEqual([large.id])
  expect(batches.judge(blockOf(5, large.id, small.id), new Set())).toBe('never')
})

test('no block has a batch that could come again when nobody knows it any more', () => {
  const batches = new Batches(nodeCrypto, admitAll, timing)
  const [timely, endless] = [batchOf(1, 5 + viewsAllowed), batchOf(2, 6 + viewsAllowed)]
  for (const { bytes } of [timely, endless]) batches.receive(bytes, 7)
  expect(batches.next(5, new Set())).toEqual([timely.id])
  expect(batches.judge(blockOf(5, timely.id), new Set())).toBe('yes')
  expect(batches.judge(blockOf(5, endless.id), new Set())).toBe('never')
  batches.ordered(blockOf(5, timely.id))
  batches.ordered(blockOf(4 + viewsAllowed))
  expect(batches.judge(blockOf(5 + viewsAllowed, timely.id), new Set())).toBe('never')
})

test('a batch for views far ahead does not keep the members busy', () => {
  const batches = new Batches(nodeCrypto, admitAll, timing)
  batches.receive(batchOf(1, 1_000_000).bytes, 7)
  expect(batches.isWaiting).toBe(true)
  expect(batches.expire(5, 1)).toEqual([])
  expect(batches.isWaiting).toBe(false)
})

test('an own batch that was made long after the last final block stays until it expires', () => {
  const batches = new Batches(nodeCrypto, admitAll, timing)
  batches.add(batchOf(1, 100))
  expect(batches.expire(5, 1)).toEqual([])
  expect(batches.expire(100, 1)).toEqual([batchOf(1, 100)])
})

test('a block waits for the batches of those before it, which perhaps nobody has any more', () => {
  const batches = new Batches(nodeCrypto, admitAll, timing)
  const [before, own] = [batchOf(1), batchOf(2)]
  batches.receive(own.bytes, 7)
  for (const block of [blockOf(5), blockOf(5, own.id)]) {
    expect(batches.judge(block, new Set([before.id]))).toBe('wait')
    expect(batches.missing.has(before.id)).toBe(true)
  }
  batches.receive(before.bytes, 8)
  expect(batches.judge(blockOf(5, own.id), new Set([before.id]))).toBe('yes')
})

function batchWith(commands: number, bytesEach = 1): Batch {
  const builder = new EntryBuilder()
  builder.fits = () => true
  for (let left = commands; left > 0; left--) builder.add(new Uint8Array(bytesEach))
  return makeBatch(builder.finish(0, 0), 30, 0, 1, nodeCrypto)
}

test.each([
  [maxEntryCommands, 1, 'yes'],
  [maxEntryCommands + 1, 1, 'wait'],
  [2, maxEntryBytes / 2 - 4, 'yes'],
  [2, maxEntryBytes / 2 - 3, 'wait'],
])('a batch must keep the limits of an entry: %i commands of %i bytes get %s', (commands, bytesEach, expected) => {
  const batches = new Batches(nodeCrypto, admitAll, timing)
  const { bytes, id } = batchWith(commands, bytesEach)
  batches.receive(bytes, 7)
  expect(batches.judge(blockOf(5, id), new Set())).toBe(expected)
})

test('a leader takes the batches of senders in turn', () => {
  const batches = new Batches(nodeCrypto, admitAll, timing)
  for (const salt of range(64)) batches.receive(batchOf(salt).bytes, 7)
  for (const salt of [100, 101]) batches.receive(batchOf(salt).bytes, 8)
  expect(batches.next(5, new Set()).slice(0, 5)).toEqual([0, 100, 1, 101, 2].map((salt) => batchOf(salt).id))
})

test('a voter that lags drops a batch, and fetches it again', () => {
  let verdict: Verdict = 'wait'
  const batches = new Batches(nodeCrypto, () => verdict, timing)
  const { bytes, id } = batchWith(1)
  expect(batches.judge(blockOf(5, id), new Set())).toBe('wait')
  expect(batches.receive(bytes, 7)).toBe(false)
  expect(batches.missing.has(id)).toBe(true)
  verdict = 'yes'
  batches.receive(bytes, 7)
  expect(batches.judge(blockOf(5, id), new Set())).toBe('yes')
})

test('a voter builds on a certified block whose batch it would not have approved', () => {
  const batches = new Batches(nodeCrypto, () => 'wait', timing)
  const { bytes, id } = batchWith(1)
  expect(batches.judge(blockOf(6), new Set([id]))).toBe('wait')
  batches.receive(bytes, 7)
  expect(batches.judge(blockOf(6), new Set([id]))).toBe('yes')
})

test('a command that no honest member sends ends the link', () => {
  const batches = new Batches(nodeCrypto, () => 'never', timing)
  expect(() => batches.receive(batchWith(1).bytes, 7)).toThrow('may not be in the log')
})

test('a batch that voters may refuse stays out of most blocks with other batches, and is checked again', () => {
  let verdict: Verdict = 'conditional'
  const batches = new Batches(nodeCrypto, () => verdict, timing)
  const sizes = () => [4, 5, 6].map((view) => batches.next(view, new Set()).length)
  batches.receive(batchWith(1).bytes, 7)
  expect(sizes()).toEqual([1, 1, 1])
  batches.add(batchOf(1))
  expect(sizes()).toEqual([1, 1, 2])
  verdict = 'wait'
  expect(sizes()).toEqual([1, 1, 1])
})
