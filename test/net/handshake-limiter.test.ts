/** The order and rate of TLS handshakes, under a clock that only the handshakes advance. */
import { expect, test } from 'vitest'
import { HandshakeLimiter } from '../../net/sockets/handshake-limiter.ts'
import { VirtualTime } from './schedulers.ts'

/** Time in which a handshake takes `costMs`: it passes after `begin` has returned, as in Node. */
class HandshakeClock extends VirtualTime {
  costMs = 2
  private owedMs = 0

  owe(): void {
    this.owedMs += this.costMs
  }

  endOfTask(run: () => void): void {
    this.nowMs += this.owedMs
    this.owedMs = 0
    this.after(0, run)
  }
}

function start(): { time: HandshakeClock; begun: [name: string, atMs: number][]; turns: HandshakeLimiter; come: Come } {
  const time = new HandshakeClock()
  const begun: [string, number][] = []
  const turns = new HandshakeLimiter({ clock: time, scheduler: time, windowMs: 50, shareMs: 25 })
  const come: Come = (name, isMember = false, isThere = true) =>
    turns.take(() => {
      if (isThere) {
        begun.push([name, time.monotonicMs()])
        time.owe()
      }
      return isThere
    }, isMember)
  return { time, begun, turns, come }
}

type Come = (name: string, isMember?: boolean, isThere?: boolean) => void

test('whoever comes alone begins at once', async () => {
  const { time, begun, come } = start()
  for (const name of ['a', 'b', 'c']) {
    come(name)
    await time.pass(30)
  }
  expect(begun.map(([name]) => name)).toEqual(['a', 'b', 'c'])
  expect(begun[0]?.[1]).toBe(0)
})

test('members come first, then the newest, and nobody is forgotten', async () => {
  const { time, begun, turns, come } = start()
  for (let at = 0; at < 100; at++) come(`${at}`, at % 30 === 10)
  expect([turns.waiting, begun.length]).toEqual([99, 1])
  await time.pass(2_000)
  const clients = Array.from({ length: 99 }, (_, at) => `${99 - at}`).filter((name) => Number(name) % 30 !== 10)
  expect(begun.map(([name]) => name)).toEqual(['0', '70', '40', '10', ...clients])
  expect(turns.waiting).toBe(0)
})

test('handshakes get their share of each window and no more', async () => {
  const { time, begun, come } = start()
  for (let at = 0; at < 100; at++) come(`${at}`)
  await time.pass(2_000)
  const perWindow = new Map<number, number>()
  for (const [, atMs] of begun) {
    const window = Math.floor(atMs / 50)
    perWindow.set(window, (perWindow.get(window) ?? 0) + 1)
  }
  // Each takes 2 ms at first and as much again when the other end has answered: seven are the first to fill 25 ms.
  expect(Math.max(...perWindow.values())).toBe(7)
  expect(perWindow.size).toBe(Math.ceil(100 / 7))
})

test('whoever has left costs nothing', async () => {
  const { time, begun, turns, come } = start()
  come('first')
  come('last')
  for (let at = 0; at < 1_000; at++) come('gone', false, false)
  await time.pass(1)
  await time.pass(1)
  expect(begun.map(([name]) => name)).toEqual(['first', 'last'])
  expect(turns.waiting).toBe(0)
})
