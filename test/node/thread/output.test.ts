import { MessageChannel } from 'node:worker_threads'
import { expect, test, vi } from 'vitest'
import { Channel } from '../../../src/node/thread/channel.ts'
import { OutputSender, receiveOutput } from '../../../src/node/thread/output.ts'

test('while the application reads nothing, lines and samples are bounded and counters stay exact', () => {
  const { port1, port2 } = new MessageChannel()
  const [nodeEnd, applicationEnd, shared] = [new Channel(port1), new Channel(port2), new Int32Array(3)]
  const got = { lines: 0, samples: 0 }
  const logger = { info: () => got.lines++, warn: vi.fn() }
  const metrics = { add: vi.fn(), observe: () => got.samples++ }
  receiveOutput(applicationEnd, shared, { logger, metrics })
  const sender = new OutputSender(nodeEnd, shared)
  const ports = sender.options({ logger: true, metrics: true })

  for (let at = 0; at < 20_000; at++) {
    ports.logger.info({}, 'x'.repeat(10_000))
    ports.metrics.add('counter', 2)
    ports.metrics.observe('histogram', at)
  }
  sender.report()
  nodeEnd.flush()
  applicationEnd.drain()

  expect(got).toEqual({ lines: 409, samples: 16_384 })
  expect(logger.warn.mock.calls).toEqual([[{ lines: 19_591 }, 'output was dropped while the application was busy']])
  expect(metrics.add.mock.calls).toEqual([['counter', 40_000]])
  ports.logger.info({}, 'there is room again')
  applicationEnd.drain()
  expect(got.lines).toBe(410)
  port1.close()
})

test('console gets no debug lines from a thread', () => {
  const { port1, port2 } = new MessageChannel()
  const [nodeEnd, applicationEnd, shared] = [new Channel(port1), new Channel(port2), new Int32Array(3)]
  using debug = vi.spyOn(console, 'debug').mockReturnValue()
  using info = vi.spyOn(console, 'info').mockReturnValue()
  receiveOutput(applicationEnd, shared, { logger: console })
  const { logger } = new OutputSender(nodeEnd, shared).options({ logger: true })
  logger.debug({}, 'hidden')
  logger.info({}, 'shown')
  nodeEnd.flush()
  applicationEnd.drain()
  port1.close()
  expect([debug.mock.calls, info.mock.calls]).toEqual([[], [[{}, 'shown']]])
})
