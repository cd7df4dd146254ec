import { expect, test } from 'vitest'
import { upTo } from '../../../src/platform/service/conformance/messaging-trial.ts'
import { Window } from '../../../src/platform/service/nats/window.ts'
import { pause } from '../../../src/waiting/index.ts'
import { VirtualTime } from '../../net/schedulers.ts'

const { signal } = new AbortController()

/** A link of 4 MB/s, which carries one message after the other. */
function setUp() {
  const time = new VirtualTime()
  const link = { freeMs: 0, slowestMs: 0, open: 0, most: 0 }
  const carry = async (bytes: number) => {
    link.freeMs = Math.max(link.freeMs, time.monotonicMs()) + Math.ceil(bytes / 4_000)
    link.slowestMs = Math.max(link.slowestMs, link.freeMs - time.monotonicMs())
    link.most = Math.max(link.most, ++link.open)
    await pause(time, link.freeMs - time.monotonicMs())
    link.open--
    return bytes
  }
  const window = new Window(time)
  const read = (bytes: number, stop = signal) => window.read(stop, () => carry(bytes), Number)
  return { time, link, carry, window, read }
}

test('a burst of large appends is sent in order, and none waits long for its answer', async () => {
  const { time, link, carry, window } = setUp()
  const sent: number[] = []
  await time.until(Promise.all(upTo(40).map((at) => window.write(1e6, () => (sent.push(at), carry(1e6))))))
  expect(sent).toEqual(upTo(40))
  expect(link.slowestMs).toBeLessThan(1_000)
})

test('small reads go together, and large ones a few at a time, at first and after a failure', async () => {
  const { time, link, window, read } = setUp()
  for (const _ of upTo(2)) {
    await time.until(Promise.all(upTo(40).map(() => read(1e6))))
    expect(link.slowestMs).toBeLessThan(1_000)
    await time.until(Promise.all(upTo(256).map(() => read(100))))
    expect(link.most).toBeGreaterThan(100)
    await expect(window.read(signal, () => Promise.reject(new Error('too late')), Number)).rejects.toThrow('too late')
  }
})

test('some empty answers do not let a burst of large ones through', async () => {
  const { time, link, read } = setUp()
  await time.until(Promise.all(upTo(200).map((at) => read(at % 100 < 50 ? 0 : 1e6))))
  expect(link.slowestMs).toBeLessThan(1_500)
})

test('reads finish although more are wanted than the link carries before their deadlines', async () => {
  const { time, read } = setUp()
  let finished = 0
  const reader = async (at: number) => {
    await pause(time, 40 * at)
    while (time.monotonicMs() < 60_000) {
      const deadline = new AbortController()
      time.after(10_000, () => deadline.abort())
      await read(1e6, deadline.signal).catch(() => undefined)
      if (!deadline.signal.aborted && time.monotonicMs() > 30_000) finished++
    }
  }
  await time.until(Promise.all(upTo(256).map(reader)))
  expect(finished).toBeGreaterThan(100)
})
