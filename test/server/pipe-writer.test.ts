import { expect, test } from 'vitest'
import { text, utf8 } from '../../base/index.ts'
import { PipeWriter } from '../../src/server/pipe-writer.ts'
import { ManualScheduler } from './fixtures.ts'

/** A pipe of limited capacity, which the test drains. */
function setUp(roomBytes: number, keptBytesMax = 1_000) {
  const pipe = { roomBytes, read: '', gone: false, pauses: 0, whilePaused: () => {} }
  const scheduler = new ManualScheduler()
  const reader = new PipeWriter({
    write: (bytes) => {
      if (pipe.gone) throw new Error('EPIPE')
      const taken = Math.min(pipe.roomBytes, bytes.length)
      pipe.roomBytes -= taken
      pipe.read += text(bytes.subarray(0, taken))
      return taken
    },
    scheduler,
    pause: () => {
      pipe.pauses++
      pipe.whilePaused()
    },
    dropped: (lines) => reader.write(utf8(`dropped ${lines}\n`)),
    keptBytesMax,
  })
  const write = (from: number, to: number): void => {
    for (let line = from; line <= to; line++) reader.write(utf8(`line ${line}\n`))
  }
  const lines = (from: number, to: number): string =>
    Array.from({ length: to - from + 1 }, (_, at) => `line ${from + at}\n`).join('')
  return { pipe, scheduler, reader, write, lines }
}

test('lines that a full pipe does not take are written when its reader comes, in order and whole', () => {
  const { pipe, scheduler, write, lines } = setUp(10)
  write(1, 5)
  expect([pipe.read, scheduler.timers.size]).toEqual(['line 1\nlin', 1])
  pipe.roomBytes = 9
  scheduler.fire()
  write(6, 7)
  pipe.roomBytes = 1_000
  scheduler.fire()
  write(8, 8)
  expect([pipe.read, scheduler.timers.size]).toEqual([lines(1, 8), 0])
})

test('beyond the room for them the oldest lines go, and how many is told behind the others', () => {
  const { pipe, scheduler, write, lines } = setUp(3, 21)
  write(1, 8)
  pipe.roomBytes = 1_000
  scheduler.fire()
  while (scheduler.timers.size > 0) scheduler.fire()
  expect(pipe.read).toBe(`${lines(1, 1)}${lines(6, 8)}dropped 4\n`)
})

test('at the end of the process the last words wait for a reader that is slow', () => {
  const { pipe, reader, write, lines } = setUp(0)
  write(1, 100)
  pipe.whilePaused = () => void (pipe.roomBytes = pipe.pauses % 150 === 0 ? 200 : 0)
  reader.end()
  expect(pipe.read).toBe(lines(1, 100))
})

test('at the end of the process a reader that takes nothing for four seconds is given up, one that is gone at once', () => {
  const stuck = setUp(0)
  stuck.write(1, 2)
  stuck.reader.end()
  expect([stuck.pipe.pauses, stuck.pipe.read]).toEqual([200, ''])
  const gone = setUp(0)
  gone.write(1, 2)
  gone.pipe.gone = true
  gone.reader.end()
  gone.write(3, 3)
  expect(gone.pipe.pauses).toBe(0)
})
