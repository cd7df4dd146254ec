/** An app leaves the event loop to other work between the callbacks of its application. */
import { expect, onTestFinished, test } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { openNode } from '../../src/node/index.ts'
import { createApp } from '../../src/platform/service/index.ts'
import { countedLoop } from '../support/counted-loop.ts'
import { upTo } from './streams/fixture.ts'
import { newWorld } from './support/dispatcher.ts'

const numbers = upTo(8)
const each = async (items, step) => {
  for await (const item of items) step(item)
}

const uses = {
  'the jobs of a worker': async (app, step) => {
    await app.queue('q').addMany(numbers.map((data) => ({ data })))
    app.queue('q').work(({ data }) => step(data), { concurrency: 8 })
  },
  'the jobs of several queues': async (app, step) => {
    for (const n of numbers) await app.queue(`q${n}`).add(n)
    for (const n of numbers) app.queue(`q${n}`).work(({ data }) => step(data))
  },
  'the events of several groups': async (app, step) => {
    const stream = app.stream('s', { partitions: 1 })
    await stream.append([0, 1])
    let count = 0
    for (const n of upTo(4)) stream.consume(`g${n}`, () => step(count++), { from: 'earliest' })
  },
  'the events of a reader': async (app, step) => {
    await app.stream('s').append(numbers)
    await each(app.stream('s').read({ from: 'earliest' }), ({ value }) => step(value))
  },
  'the subscribers of a topic': async (app, step) => {
    for (const n of numbers) app.subscribe('news', () => step(n))
    await app.start()
    await app.broadcast('news', 0)
  },
  'streamed answers': async (app, step) => {
    await app.handle({ count: () => numbers.values() }).start()
    await each(app.callMany('app', 'count'), step)
  },
  'found records': async (app, step) => {
    for (const n of numbers) await app.records('t').put(`${n}`, n)
    await each(app.records('t').find(), ({ value }) => step(value))
  },
  'the followers of a configuration': async (app, step) => {
    const config = await app.config({ sources: [] })
    for (const n of numbers) void each(config, () => step(n))
  },
}

test.each(Object.keys(uses))('%s keep their order, and slow ones get a turn each', async (name) => {
  const loop = countedLoop()
  const node = await openNode()
  const app = createApp({
    cluster: node,
    logger: silentLogger,
    ports: { clock: loop.clock, scheduler: loop.scheduler },
  })
  onTestFinished(() => app.close().then(() => node.close()))
  const seen = []
  await new Promise((resolve, reject) => {
    uses[name](app, (n) => {
      loop.compute(30)
      if (seen.push(n) === numbers.length) resolve()
    }).catch(reject)
  })
  expect([seen, loop.longestMs]).toEqual([numbers, 30])
})

test('a burst of calls is served in order over many turns, also during a drain', async () => {
  const loop = countedLoop()
  const { serving, begin } = newWorld({ clock: loop.clock, scheduler: loop.scheduler })
  const seen = []
  serving.add('s', { compute: (n) => loop.compute(30) ?? seen.push(n) })
  for (const input of numbers) begin('s', 'compute', { input })
  const late = begin('s', 'compute', { input: 'late', timeoutMs: 100 })
  await serving.drain(60_000)
  expect(seen).toEqual(numbers)
  expect(loop.longestMs).toBeLessThanOrEqual(60)
  expect(await late.answer).toMatchObject({ error: { code: 'Timeout', executed: 'no' } })
})

test('synchronous calls beyond callsMax are not refused for having waited', async () => {
  const loop = countedLoop()
  const app = createApp({
    logger: silentLogger,
    limits: { callsMax: 3 },
    ports: { clock: loop.clock, scheduler: loop.scheduler },
  })
  onTestFinished(() => app.close())
  await app.handle({ compute: (n) => loop.compute(30) ?? n }).start()
  expect(await Promise.all(numbers.map((n) => app.call('app', 'compute', n)))).toEqual(numbers)
})
