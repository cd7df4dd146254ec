/** Mistakes of callers, and calls at awkward moments. */
import { expect, test } from 'vitest'
import { z } from 'zod'
import { upTo } from '../streams/fixture.ts'
import { begin } from './fixture.ts'

const invalid = { code: 'InvalidArgument' }

test('an id that is given to a method for all jobs changes none', async () => {
  const { queue, answer } = await begin()
  await answer(queue.add(1))
  for (const method of ['remove', 'discardAll', 'retryAll']) {
    for (const given of ['a', '', 7, ['a'], [], { id: 'a' }, null])
      await expect(answer(queue[method](given))).rejects.toMatchObject(invalid)
  }
  expect(await answer(queue.remove({ timeoutMs: 1_000 }))).toBe(1)
})

test('an id that no job can have does not cancel another job', async () => {
  const { queue, answer } = await begin()
  await answer(queue.add(1, { id: '\ufffd' }))
  await expect(answer(queue.cancel('\ud800'))).rejects.toMatchObject(invalid)
  await expect(answer(queue.add(1, { id: '\ud800' }))).rejects.toThrow('surrogate pair')
})

test('a page does not begin after something that no page has given', async () => {
  const { queue, answer } = await begin()
  for (const options of [{ after: 'invoice-3' }, { after: '1'.repeat(600) }, { after: null }, null])
    await expect(answer(queue.jobs('waiting', options))).rejects.toMatchObject(invalid)
})

test('a generator is refused as a handler, since its jobs would succeed without running', async () => {
  const { queue } = await begin()
  expect(() =>
    queue.work(async function* () {
      yield 1
    }),
  ).toThrow(/generator/)
})

test('data is refused if it fits the schema only until it is stored', async () => {
  const { app, answer } = await begin()
  await answer(app.state())
  const queue = app.queue('q', { schema: z.instanceof(URL) })
  const data = new URL('https://example.org')
  await expect(answer(queue.add(data))).rejects.toMatchObject(invalid)
  await expect(answer(queue.addMany([{ data }]))).rejects.toMatchObject(invalid)
  expect(() => queue.added(data)).toThrow(/URL/)
})

test('the error of a very long key names the limit of queues', async () => {
  const { queue, answer } = await begin()
  await expect(answer(queue.add(1, { key: 'k'.repeat(5_000) }))).rejects.toMatchObject({ details: { limit: 512 } })
})

test('the jobs of a key are in the order of the calls, even if those are not awaited', async () => {
  const { queue, answer } = await begin()
  const list = (from) => queue.addMany(upTo(300).map((_, at) => ({ data: from + at, key: 'k' })))
  await answer(Promise.all([queue.add(0, { key: 'k' }), list(1), list(301), queue.add(601, { key: 'k' })]))
  const { jobs } = await answer(queue.jobs('waiting', { limit: 1_000 }))
  expect(jobs.map(({ data }) => data)).toEqual(upTo(602).map((_, at) => at))
})

test('an app that closes waits for a list that is being added', async () => {
  const { app, queue, answer } = await begin()
  await answer(app.state())
  const [added] = await answer(Promise.all([queue.addMany(upTo(600).map((data) => ({ data }))), app.close()]))
  expect(added).toHaveLength(600)
})
