/** Loggers without `child`, such as `console`. */
import { expect, test, vi } from 'vitest'
import { silentLogger, withChild } from '../../base/index.ts'
import { openNode } from '../../src/node/index.ts'
import { createApp } from '../../src/platform/service/index.ts'

test('an app that logs to console consumes a stream', async () => {
  await using node = await openNode()
  await using app = createApp({ cluster: node, logger: console })
  const mails = app.stream('mails')
  const handler = vi.fn()
  await mails.append('hello')
  await mails.consume('senders', handler, { from: 'earliest' }).ready()
  await expect.poll(() => handler).toHaveBeenCalledOnce()
})

test.each(['info', 'warn', 'error'])('children add their fields to %s, also if it is replaced later', (level) => {
  const child = withChild(console).child({ stream: 'mails' }).child({ group: 'senders' })
  using write = vi.spyOn(console, level).mockReturnValue()
  child[level]({ offset: 1 }, 'a line')
  expect(write.mock.calls).toEqual([[{ stream: 'mails', group: 'senders', offset: 1 }, 'a line']])
})

test('a logger with child is used as it is', () => {
  expect(withChild(silentLogger)).toBe(silentLogger)
})

test('console gets no debug lines, but a copy of it does', () => {
  using write = vi.spyOn(console, 'debug').mockReturnValue()
  withChild(console).debug({}, 'hidden')
  withChild(console).child({ a: 1 }).debug({}, 'hidden')
  withChild({ ...console })
    .child({ a: 1 })
    .debug({ b: 2 }, 'shown')
  expect(write.mock.calls).toEqual([[{ a: 1, b: 2 }, 'shown']])
})
