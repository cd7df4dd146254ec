/** What an application throws, and what it does to its data, harms neither its process nor what is stored. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { StreamFixture } from './streams/fixture.ts'

const fail = (): never => {
  throw new Error('a slip')
}
const broken = { ...silentLogger, error: fail, warn: async () => fail(), child: () => broken }

test.each([
  ['an error that cannot be read', Object.defineProperty(new Error('odd'), 'cause', { get: fail }), {}],
  ['an object that cannot be shown', { [Symbol.for('nodejs.util.inspect.custom')]: fail }, {}],
  ['an error that the logger fails to write', new Error('down'), { logger: broken }],
])('handlers of all kinds may reject with %s', async (_, thrown, options) => {
  const warning = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => warning.mockRestore())
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp(options)
  const handle = vi.fn(() => Promise.reject(thrown as Error))
  app.queue('q').work(handle, { attempts: 1 })
  app.stream('s', { partitions: 1 }).consume('g', handle, { from: 'earliest', attempts: 1 })
  await fixture.answer(app.handle({ handle }).subscribe('news', handle).start())
  for (const n of [1, 2]) {
    await fixture.answer(Promise.all([app.queue('q').add(n), app.stream('s').append(n), app.broadcast('news', n)]))
    await expect(fixture.answer(app.call('app', 'handle'))).rejects.toMatchObject({ code: 'HandlerFailed' })
  }
  await fixture.world.run(2_000)
  expect(handle).toHaveBeenCalledTimes(8)
})

test('wiping data that was given or received changes no retry, failed job, dead letter, record or setting', async () => {
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp()
  const [queue, stream] = [app.queue('q'), app.stream('s', { partitions: 1 })]
  const wipe = (data) => void new Uint8Array(data.bytes.buffer).fill(0)
  const given = { bytes: Uint8Array.of(7) }
  const writes = [
    queue.add(given, { id: 'a' }),
    queue.addMany([{ data: given }]),
    stream.append(given),
    app.records('t').put('a', given),
    app.settings().set('a', given),
  ]
  wipe(given)
  await fixture.answer(Promise.all(writes))
  const seen = []
  const look = (data) => seen.push(data.bytes[0]) && wipe(data)
  queue.work(({ data }) => look(data) ?? fail(), { attempts: 2 })
  stream.consume('g', ({ value }) => look(value) ?? fail(), { from: 'earliest', attempts: 2 })
  await fixture.world.run(4_000)
  for (const _ of [1, 2]) {
    look((await fixture.answer(queue.get('a'))).data)
    look((await fixture.values(app.stream('s.dead.g')))[0])
    look((await fixture.answer(app.records('t').get('a'))).value)
    look(await fixture.answer(app.settings().get('a')))
  }
  expect(seen).toEqual(Array.from({ length: 14 }, () => 7))
})
