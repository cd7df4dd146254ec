import { expect, test, vi } from 'vitest'
import { copyInTurns, equalInTurns } from '../../src/waiting/index.ts'

const bytesOf = (length) => Uint8Array.from({ length }, (_, at) => at + 1)

test.each([0, 1, 3, 4, 9, 10])('%i bytes are copied and compared three in a turn', async (length) => {
  const scheduler = { endOfTurn: vi.fn((run) => queueMicrotask(run)) }
  const bytes = bytesOf(length + 2).subarray(2)
  const copy = await copyInTurns(scheduler, bytes, 3)
  expect(new Uint8Array(copy.buffer)).toEqual(bytes)
  expect(await equalInTurns(scheduler, bytes, copy, 3)).toBe(true)
  expect(scheduler.endOfTurn).toHaveBeenCalledTimes(2 * Math.max(0, Math.ceil(length / 3) - 1))
})

test('a difference in any byte or in the length is found', async () => {
  const bytes = bytesOf(9)
  for (const other of [bytesOf(6), bytesOf(12), ...Array.from(bytes, (_, at) => bytes.with(at, 0))]) {
    expect(await equalInTurns({ endOfTurn: (run) => queueMicrotask(run) }, bytes, other, 3), other.join()).toBe(false)
  }
})
