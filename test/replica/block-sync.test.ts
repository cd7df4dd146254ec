import { expect, test } from 'vitest'
import { latin1 } from '../../base/index.ts'
import type { Simplex } from '../../consensus/simplex/index.ts'
import { BlockSync } from '../../src/replica/simplex/block-sync.ts'
import type { BlockSyncOptions } from '../../src/replica/simplex/block-sync.ts'

test('who has just taken a state tells nobody else what comes behind one, as it does not know what was ordered before', () => {
  const told: unknown[] = []
  const options = {
    clock: { monotonicMs: () => 0 },
    buffered: () => 0,
    batches: { historyMissingUntil: 50 },
    finalLog: { historyFrom: () => undefined, firstBlock: 27 },
    outbox: { gone: (to: number, index: number) => told.push([to, index]) },
  } as unknown as BlockSyncOptions
  const questions = new BlockSync(options)
  const coreAt = (view: number): Simplex => ({ view, chain: { get: () => undefined } }) as unknown as Simplex
  const behindState = latin1(new Uint8Array(32))
  questions.serveBlocks(coreAt(20), 3, behindState, 28)
  expect(told).toEqual([])
  questions.serveBlocks(coreAt(51), 3, behindState, 28)
  expect(told).toEqual([[3, 27]])
})

test.each<[string, (questions: BlockSync, from: number) => void]>([
  ['batches', (questions, from) => questions.serveBatches(from, ['id'])],
  ['the log', (questions, from) => questions.serveBlocks(undefined, from, 'hash', 1)],
  ['past blocks', (questions, from) => questions.serveBackfill(from, 2)],
])('each peer has a quota of bytes a second for %s', (_what, ask) => {
  let nowMs = 0
  const answered: number[] = []
  const answer = (to: number) => answered.push(to)
  const blocks = [{ index: 1, batches: [] }]
  const questions = new BlockSync({
    answerBytesPerSecond: 1_024,
    buffered: () => 0,
    reached: () => undefined,
    clock: { monotonicMs: () => nowMs },
    batches: { get: () => ({ bytes: new Uint8Array(512) }) },
    finalLog: { historyFrom: () => ({ blocks, tail: [], batches: [] }), blocksBefore: () => blocks },
    outbox: { add: answer, batch: answer, sendOnBulk: answer },
  } as unknown as BlockSyncOptions)
  for (const from of [3, 3, 3, 3, 4]) ask(questions, from)
  expect(answered.splice(0)).toEqual([3, 3, 4])
  nowMs = 60_000
  for (const from of [3, 3, 3]) ask(questions, from)
  expect(answered).toEqual([3, 3])
})
