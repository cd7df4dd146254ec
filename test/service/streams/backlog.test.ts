/** `retainBacklog`: the size limit of a stream drops no job that has yet to run. */
import { describe, expect, test } from 'vitest'
import { StreamFixture, upTo } from './fixture.ts'

const retainBytes = 2_000
const count = 200

async function scene() {
  const fixture = await StreamFixture.begin(1, 1, { sizes: { streamSizes: { blockBytes: 500 } } })
  const { app, client, pause } = await fixture.startApp()
  const jobs = app.stream('jobs', { partitions: 2, retainBytes })
  const handled: number[] = []
  const consume = async (options, before = async () => {}) => {
    const handle = async ({ value }) => {
      await before()
      await pause(100)
      handled.push(value.number)
    }
    const consumer = jobs.consume('g', handle, { from: 'earliest', ...options })
    await fixture.answer(consumer.ready())
    return consumer
  }
  const fill = async () => {
    for (const number of upTo(count))
      await fixture.answer(jobs.append({ number, text: 'x'.repeat(3_000) }, { key: 'a' }))
  }
  const stored = async () => (await fixture.values(jobs)).length
  const finish = async () => {
    await fixture.until(() => handled.includes(count - 1))
    return handled
  }
  return { fixture, client, pause, consume, fill, stored, finish }
}

describe.each([{ order: 'key' }, { retryForMs: 600_000 }, { retainBacklog: true }])('a group with %o', (options) => {
  test('gets the jobs that were added while no consumer ran, which are dropped afterwards', async () => {
    const { fixture, client, consume, fill, stored, finish } = await scene()
    await fixture.answer((await consume(options)).close())
    await fill()
    await consume({})
    expect(await finish()).toEqual(upTo(count))
    await fixture.world.run(2_000)
    // An idle cluster applies size limits with its next entry.
    await fixture.answer(client.store.put('other', 'x'))
    expect(await stored()).toBe(1)
  })

  test('retries a job that fails after the stream has filled, and runs all that follow it', async () => {
    const { pause, consume, fill, finish } = await scene()
    let attempts = 0
    await consume(options, async () => {
      if (++attempts > 1) return
      await pause(10_000)
      throw new Error('the database restarts')
    })
    await fill()
    expect(await finish()).toEqual(upTo(count))
  })
})

test.each([[[{}]], [[{ order: 'key' }, { order: 'key', retainBacklog: false }]]])(
  'the stream keeps its size after consumers with %j',
  async (consumers) => {
    const { fixture, consume, fill, stored } = await scene()
    for (const options of consumers) await fixture.answer((await consume(options)).close())
    await fill()
    expect(await stored()).toBe(1)
  },
)
