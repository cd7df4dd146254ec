/** Removals, shutdowns and retention lose no event silently, in a cluster and on an adapter. */
import { fileURLToPath } from 'node:url'
import { compileFunction } from 'node:vm'
import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import { FinalError } from '../../../src/platform/service/index.ts'
import { Section } from '../../e2e/day/manual.ts'
import { earliest, setUp } from '../brokers/apps.ts'
import { StreamFixture, upTo } from './fixture.ts'

const generous = { retainBytes: 2 ** 30, retainMs: 30 * 86_400_000 }
const never = () => new Promise(() => {})
const fail = () => Promise.reject(new Error('not now'))

async function inCluster() {
  const fixture = await StreamFixture.begin()
  const { streams } = (await fixture.startApp()).client
  return {
    log: fixture.log,
    start: async () => {
      const { app, process, pause } = await fixture.startApp({ drainMs: 300 })
      return { app, pause, kill: () => process.kill() }
    },
    answer: (promise) => fixture.answer(promise),
    pass: (ms) => fixture.world.run(ms),
    until: (isSo) => fixture.until(isSo),
    settings: (name) => fixture.answer(streams.status(`shop/${name}`)),
    removeStream: () => fixture.answer(streams.remove('shop/s')),
    removeGroup: () => fixture.answer(streams.remove('shop/s', { group: 'g' })),
  }
}

async function onAdapter() {
  const { broker, time, log, start, until } = setUp()
  const pause = (ms) => new Promise((resolve) => time.after(ms, resolve))
  return {
    log,
    start: async () => ({ ...start(undefined, {}, { drainMs: 300 }), pause }),
    answer: (promise) => time.until(promise),
    pass: (ms) => time.pass(ms),
    until,
    settings: async (name) => broker.logs.get(`default/${name}`)?.settings,
    removeStream: async () => broker.logs.delete('default/s'),
    removeGroup: async () => {
      for (const key of broker.values.keys()) if (key.includes(' group.g.')) broker.values.delete(key)
    },
  }
}

describe.each([
  ['in a cluster', inCluster],
  ['on an adapter', onAdapter],
])('%s', (_where, begin) => {
  test.each(['producer', 'consumer'])(
    "a removed stream that its %s creates again has the producer's settings",
    async (who) => {
      const { start, answer, pass, settings, removeStream } = await begin()
      const stream = (await start()).app.stream('s', { partitions: 2, ...generous })
      await answer(stream.append(1))
      await removeStream()
      await pass(1_500)
      if (who === 'consumer')
        await answer((await start()).app.stream('s', { partitions: 2 }).consume('g', never, earliest).ready())
      await answer(stream.append(2))
      expect(await settings('s')).toMatchObject({ partitions: 2, ...generous })
    },
  )

  test('a group that is created again takes no offset from a consumer of the removed one', async () => {
    const { start, answer, pass, until, removeGroup } = await begin()
    const [old, fresh] = [await start(), await start()].map(({ app }) => app.stream('s', { partitions: 1 }))
    let finish
    const first = old.consume(
      'g',
      ({ value }) => value === 'b' && new Promise((resolve) => (finish = resolve)),
      earliest,
    )
    for (const value of 'ab') await answer(old.append(value))
    await until(() => finish !== undefined)
    await pass(100)
    await removeGroup()
    const second = fresh.consume('g', never, earliest)
    await answer(second.ready())
    await pass(30)
    finish()
    await pass(70)
    await answer(first.close())
    await answer(second.close())
    expect((await answer(fresh.status())).groups).toEqual([{ name: 'g', position: 1, lag: 2 }])
  })

  test.each([
    ['key', 'hang hang hang hang fail fail pass'],
    ['partition', 'fail hang hang hang fail pass'],
    ['partition', 'crash hang hang hang pass'],
    ['key', 'fail crash crash hang return hang pass'],
    ['partition', 'expire expire expire return return fail fail pass'],
  ])('with order by %s, shutdowns use up none of three attempts: %s', async (order, script) => {
    const { start, answer, until, settings } = await begin()
    const steps = script.split(' ')
    await answer((await start()).app.stream('s', { partitions: 1 }).append('export'))
    while (steps.length > 0) {
      const { app, kill, pause } = await start()
      let step = 'fail'
      const handle = async (_, context) => {
        step = steps.shift()
        if (step === 'fail') await fail()
        if (step === 'hang' || step === 'crash') await never()
        if (step === 'return') await new Promise((resolve) => context.signal.addEventListener('abort', resolve))
        if (step !== 'expire') return
        while (context.remainingMs > 5) await pause(2)
        await fail()
      }
      app.stream('s').consume('g', handle, { ...earliest, order, attempts: 3, ttlMs: 2_000 })
      await until(() => step !== 'fail')
      if (step === 'crash') void kill()
      else await answer(app.close())
    }
    expect(await settings('s.dead.g')).toBeUndefined()
  })

  test('dead letters follow the size limit of their stream unless they have their own, and keep their time limit', async () => {
    const { start, answer, pass, settings } = await begin()
    const { app } = await start()
    const stream = app.stream('s', { partitions: 1, ...generous })
    // On an adapter, the apps apply the default period.
    const week = { retainMs: begin === inCluster ? 7 * 86_400_000 : Infinity }
    const own = { retainBytes: 64 << 20, retainMs: 9 * 86_400_000 }
    await answer(app.stream('s.dead.h', own).append(0))
    for (const group of 'gh') stream.consume(group, fail, { ...earliest, attempts: 1 })
    await answer(stream.append(1))
    await pass(1_000)
    expect(await settings('s.dead.g')).toMatchObject({ ...generous, ...week })
    const larger = { retainBytes: 2 * generous.retainBytes }
    // An adapter takes the limit over in its next pass of retention, before it drops anything.
    await pass(6_000)
    await answer(app.stream('s', larger).append(2))
    await pass(6_000)
    expect(await settings('s.dead.g')).toMatchObject({ ...larger, ...week })
    expect(await settings('s.dead.h')).toMatchObject(own)
  })

  test('a consumer that takes over an idle partition does not warn of expired events of the others', async () => {
    const { start, answer, pass, log } = await begin()
    const stream = (await start()).app.stream('s', { partitions: 2, retainMs: 2_000 })
    const first = stream.consume('g', () => {}, earliest)
    await pass(2_000)
    await answer(stream.append(1))
    await pass(5_000)
    await answer(first.close())
    stream.consume('g', () => {}, earliest)
    await pass(12_000)
    expect(log).toEqual([])
  })

  test('a new group at earliest says once how many events were dropped before', async () => {
    const { start, answer, pass, log } = await begin()
    const stream = (await start()).app.stream('s', { partitions: 1, retainMs: 1_000 })
    for (const value of upTo(3)) await answer(stream.append(value))
    await pass(3_000)
    for (const from of ['latest', 'earliest', 'earliest']) await answer(stream.consume(from, never, { from }).ready())
    expect(log).toEqual([expect.stringContaining('dropped 3 of them')])
  })

  test("the manual's group consumes its own dead letters, and no other group sees them again", async () => {
    const { start, answer, pass } = await begin()
    const { app } = await start()
    const Transfer = z.object({ amount: z.int() })
    const transfers = app.stream('transfers', { schema: Transfer, partitions: 1 })
    const [booked, audited] = [[], []]
    const book = (event) => (event.burial ? booked.push(event) : Promise.reject(new FinalError('not now')))
    const root = fileURLToPath(new URL('../../..', import.meta.url))
    const { text } = new Section(root, 'docs/coding/streams.md#Consuming dead letters').program('consume')
    compileFunction(text, ['app', 'transfers', 'Transfer', 'book'])(app, transfers, Transfer, book)
    transfers.consume('audit', ({ value }) => audited.push(value), earliest)
    await answer(transfers.append({ amount: 30 }, { key: 'ada' }))
    await pass(65_000)
    expect(booked).toMatchObject([{ value: { amount: 30 }, key: 'ada', burial: { sequence: 1 } }])
    expect(audited).toEqual([{ amount: 30 }])
  })
})

test('a transaction creates a removed stream with its settings', async () => {
  const { start, answer, settings, removeStream } = await inCluster()
  const { app } = await start()
  const { store } = await answer(app.state())
  const stream = app.stream('s', { partitions: 2, ...generous })
  await answer(stream.append(1))
  await removeStream()
  await answer(
    store
      .txn()
      .then(store.txn().then(stream.appended(2)))
      .commit(),
  )
  expect(await settings('s')).toMatchObject({ partitions: 2, next: 2, ...generous })
})

test('a program can create its group again under a lock of its own, and move it', async () => {
  const fixture = await StreamFixture.begin()
  const { streams, sync } = (await fixture.startApp()).client
  const guard = (await fixture.answer(sync.lock('reader'))).guard()
  await fixture.answer(streams.append('shop/s', [{ value: 'x' }]))
  for (const _ of upTo(2)) {
    await fixture.answer(streams.begin('shop/s', 'g', 1))
    expect(await fixture.answer(streams.move('shop/s', 'g', [{ partition: 0, next: 2 }], { guard }))).toBe(true)
    await fixture.answer(streams.remove('shop/s', { group: 'g' }))
  }
})

test('a list that is too large is refused with its whole size, and with the number of events that fit', async () => {
  const { start, answer, settings, removeStream } = await inCluster()
  const stream = (await start()).app.stream('s', { partitions: 2 })
  const list = Array(5_000).fill('x'.repeat(500))
  const { message } = await answer(stream.append(list).catch((error) => error))
  expect(message).toContain(`5000 events has ${5_000 * 511} bytes`)
  const fitting = Number(/first (\d+)/.exec(message)[1])
  await expect(answer(stream.append(list.slice(0, fitting + 1)))).rejects.toMatchObject({ code: 'RequestTooLarge' })
  await answer(stream.append('first'))
  await removeStream()
  await answer(stream.append(list.slice(0, fitting)))
  expect(await settings('s')).toMatchObject({ partitions: 2, next: fitting + 1 })
})
