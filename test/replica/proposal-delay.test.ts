import { expect, test } from 'vitest'
import { ProposalDelay } from '../../src/replica/simplex/proposal-delay.ts'

/** A batch's id is its number of 256-byte commands. A block of view 1 was seen at time 0. */
function after(commands: number) {
  const time = { nowMs: 0 }
  const get = (id: string) => ({ commands: Number(id), bytes: { length: 256 * Number(id) } }) as never
  const gathering = new ProposalDelay({ get }, () => time.nowMs)
  gathering.seen(1, [`${commands}`])
  const proposes = (nowMs: number, id = '1', view = 2): boolean => {
    time.nowMs = nowMs
    return gathering.next(view, [id]).length > 0
  }
  return { gathering, proposes, time }
}

test('after a block of few commands, or a view without a block, nobody waits', () => {
  expect([after(63).proposes(5), after(64).proposes(5, '1', 3)]).toEqual([true, true])
})

test.each([
  [3, 9],
  [100, 125],
])('after votes that took %i ms the next block comes at %i ms', (tookMs, atMs) => {
  const { gathering, proposes, time } = after(64)
  expect([proposes(tookMs), proposes(atMs - 1), gathering.untilMs, gathering.hasElapsed()]).toEqual([
    false,
    false,
    atMs,
    false,
  ])
  time.nowMs = atMs
  expect([gathering.hasElapsed(), gathering.hasElapsed(), proposes(atMs)]).toEqual([true, false, true])
})

test('a MiB does not wait, nor is a wait of less than a ms worth it', () => {
  expect([after(64).proposes(5, '4095'), after(64).proposes(5, '4096'), after(64).proposes(0.4)]).toEqual([
    false,
    true,
    true,
  ])
})
