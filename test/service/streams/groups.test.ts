/** Stream consumer groups without crashes: start positions, partition sharing, retries and shutdown. */
import { expect, test } from 'vitest'
import { z } from 'zod'
import type { Context, From } from '../../../src/platform/service/index.ts'
import { StreamFixture, upTo } from './fixture.ts'

const earliest = { from: 'earliest' } as const

test('a new group begins where it is told, and an old one where it was', async () => {
  const fixture = await StreamFixture.begin()
  const stream = (await fixture.startApp()).app.stream<number>('s', { partitions: 1 })
  await fixture.answer(stream.append([1, 2]))
  await fixture.world.run(5_000)
  await fixture.answer(stream.append(3))
  const seen: Record<string, number[]> = {}
  const join = (group: string, from: From): AsyncDisposable =>
    stream.consume(group, ({ value }) => void (seen[group] ??= []).push(value), { from })
  const at = (await fixture.read(stream, 3))[0]?.at as Date
  const consumers = [join('all', 'earliest'), join('new', 'latest'), join('second', 2), join('timed', at)]
  await fixture.answer(stream.append(4))
  await fixture.world.run(1_000)
  for (const consumer of consumers) await fixture.answer(Promise.resolve(consumer[Symbol.asyncDispose]()))
  await fixture.answer(stream.append(5))
  join('new', 'earliest')
  await fixture.world.run(1_000)
  expect(seen).toEqual({ all: [1, 2, 3, 4], new: [4, 5], second: [2, 3, 4], timed: [3, 4] })
})

test('members share the partitions and hand them over without repeating an event or changing the order of a key', async () => {
  const fixture = await StreamFixture.begin()
  const guests = [await fixture.startApp(), await fixture.startApp(), await fixture.startApp()]
  const seen: number[] = []
  const counts = [0, 0, 0]
  const stream = (await fixture.startApp()).app.stream<number>('s')
  await fixture.answer(Promise.all(upTo(600).map((at) => stream.append(at, { key: `k${at % 30}` }))))
  for (const [member, { app, pause }] of guests.entries()) {
    const handle = async ({ value }: { readonly value: number }): Promise<void> => {
      await pause(20)
      seen.push(value)
      counts[member] = (counts[member] ?? 0) + 1
    }
    app.stream<number>('s').consume('g', handle, earliest)
    await fixture.world.run(300)
  }
  await fixture.answer(guests[0]?.app.close() as Promise<void>)
  await fixture.until(() => seen.length >= 600)
  await fixture.world.run(1_000)
  expect(seen.toSorted((a, b) => (a % 30) - (b % 30))).toEqual(upTo(600).toSorted((a, b) => (a % 30) - (b % 30)))
  expect(Math.min(...counts)).toBeGreaterThan(50)
  expect((await fixture.answer(stream.status())).groups).toEqual([{ name: 'g', position: 601, lag: 0 }])
  expect([fixture.log, fixture.metrics.get('nitrostate_stream_events_handled_total')]).toEqual([[], 600])
})

test('an event whose handler throws is tried again ever later, then buried, and the next one is handled', async () => {
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp()
  const stream = app.stream<string>('s')
  const tries: number[] = []
  const seen: string[] = []
  await fixture.answer(stream.append(['a', 'bad', 'b'], { key: 'k' }))
  const handle = ({ value }: { readonly value: string }): void => {
    if (value !== 'bad') return void seen.push(value)
    tries.push(fixture.nowMs)
    throw new Error('no such customer')
  }
  stream.consume('g', handle, { ...earliest, attempts: 5 })
  await fixture.until(() => seen.length === 2)
  const pauses = tries.slice(1).map((ms, at) => Math.round((ms - (tries[at] as number)) / 100))
  expect(pauses).toEqual([1, 2, 4, 8])
  expect(await fixture.read(app.stream('s.dead.g'))).toMatchObject([
    { value: 'bad', key: 'k', burial: { sequence: 2, attempts: 5, reason: 'no such customer' } },
  ])
  expect(Object.fromEntries(fixture.metrics)).toMatchObject({
    nitrostate_stream_events_appended_total: 3,
    nitrostate_stream_handlers_failed_total: 5,
    nitrostate_stream_dead_letters_total: 1,
  })
})

test('what the schema refuses, or what is no event of an app, is buried at once and never reaches the handler', async () => {
  const fixture = await StreamFixture.begin()
  const { app, client } = await fixture.startApp()
  await fixture.answer(app.stream('s', { partitions: 1 }).append('text'))
  await fixture.answer(client.streams.append('shop/s', [{ value: Uint8Array.of(0xc1) }]))
  await fixture.answer(app.stream('s').append(7))
  const seen: number[] = []
  app.stream('s', { schema: z.number() }).consume('g', ({ value }) => seen.push(value), earliest)
  await fixture.until(() => seen.length > 0, 500)
  const { events } = await fixture.answer(client.streams.read('shop/s.dead.g', { from: 1 }))
  expect(events.map(({ burial }) => burial)).toMatchObject([
    { sequence: 1, attempts: 1, reason: expect.stringContaining('expected number') },
    { sequence: 2, attempts: 1 },
  ])
  expect(seen).toEqual([7])
})

test('the lag grows while a handler is stuck, and other partitions go on', async () => {
  const fixture = await StreamFixture.begin()
  const stream = (await fixture.startApp()).app.stream<number>('s', { partitions: 2 })
  let free = (): void => undefined
  const stuck = new Promise<void>((resolve) => (free = resolve))
  const seen: number[] = []
  const consumer = stream.consume('g', ({ value }) => (value === 0 ? stuck : seen.push(value)), earliest)
  await fixture.answer(stream.append(0))
  await fixture.world.run(500)
  await fixture.answer(stream.append([1, 2, 3, 4]))
  await fixture.world.run(1_500)
  expect([seen, consumer.lag, fixture.metrics.get('nitrostate_stream_lag_events')]).toEqual([[1, 3], 5, 5])
  expect((await fixture.answer(stream.status())).groups).toEqual([{ name: 'g', position: 1, lag: 5 }])
  free()
  await fixture.world.run(1_500)
  expect([consumer.lag, fixture.metrics.get('nitrostate_stream_lag_events')]).toEqual([0, 0])
})

test('an app that closes lets the event under way end, aborts one that outlasts drainMs, and begins no other', async () => {
  const fixture = await StreamFixture.begin()
  const { app, pause } = await fixture.startApp({ drainMs: 2_000 })
  const stream = app.stream<string>('s', { partitions: 2 })
  await fixture.answer(stream.append(['slow', 'endless', 'later', 'later']))
  const seen: string[] = []
  const handle = async ({ value }: { readonly value: string }, { signal }: Context): Promise<void> => {
    signal.addEventListener('abort', () => value === 'endless' && seen.push('aborted'))
    await pause(value === 'slow' ? 1_000 : 100_000)
    await app.stream('done').append(value)
    seen.push(value)
  }
  stream.consume('g', handle, earliest)
  await fixture.world.run(300)
  const fromMs = fixture.nowMs
  await fixture.answer(app.close())
  expect([seen, Math.round((fixture.nowMs - fromMs) / 1_000)]).toEqual([['slow', 'aborted'], 2])
  const next: string[] = []
  ;(await fixture.startApp()).app.stream<string>('s').consume('g', ({ value }) => next.push(value), earliest)
  await fixture.world.run(500)
  expect(next.toSorted()).toEqual(['endless', 'later', 'later'])
})

test('a handler can close its own consumer, and plugins go around it', async () => {
  const fixture = await StreamFixture.begin()
  const seen: unknown[] = []
  const { app } = await fixture.startApp({
    plugins: [
      { name: 'p', handle: ({ service, endpoint, input }, next) => (seen.push([service, endpoint, input]), next()) },
    ],
  })
  const stream = app.stream('s', { partitions: 1 })
  const consumer = stream.consume('g', (): Promise<void> => consumer.close(), earliest)
  await fixture.answer(stream.append(['a', 'b']))
  await fixture.world.run(500)
  expect(seen).toEqual([['streams', 's', 'a']])
  expect((await fixture.answer(stream.status())).groups).toEqual([{ name: 'g', position: 2, lag: 1 }])
})

test('a consumer goes on with the new stream when its stream is removed', async () => {
  const fixture = await StreamFixture.begin()
  const { app, client } = await fixture.startApp()
  const seen: unknown[] = []
  app.stream('s').consume('g', ({ value }) => seen.push(value), { from: 'latest' })
  await fixture.answer(app.stream('s').append(['a', 'b', 'c'], { key: 'k' }))
  await fixture.world.run(500)
  await fixture.answer(client.streams.remove('shop/s'))
  await fixture.answer(app.stream('s').append('d'))
  await fixture.until(() => seen.length > 3)
  expect(seen).toEqual(['a', 'b', 'c', 'd'])
})

test('a consumer that retention has overtaken says so, and goes on with what is left', async () => {
  const fixture = await StreamFixture.begin()
  const { app, pause } = await fixture.startApp()
  const stream = app.stream('s', { partitions: 1, retainBytes: 100_000 })
  const seen: number[] = []
  stream.consume('g', ({ sequence }) => (seen.push(sequence) === 1 ? pause(5_000) : undefined), earliest)
  await fixture.answer(stream.append('first'))
  await fixture.until(() => seen.length === 1)
  for (const _ of upTo(10)) await fixture.answer(stream.append(new Uint8Array(40_000)))
  const { first } = await fixture.answer(stream.status())
  await fixture.until(() => seen.includes(11))
  expect(first).toBeGreaterThan(2)
  expect(seen).toEqual([1, ...upTo(12).slice(first)])
  expect([fixture.log, fixture.metrics.get('nitrostate_stream_gaps_total')]).toEqual([
    [expect.stringContaining('retention')],
    1,
  ])
})

test('a consumer has all 256 partitions of a stream', async () => {
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp()
  const stream = app.stream('s', { partitions: 256 })
  let seen = 0
  await fixture.answer(stream.append(upTo(256)))
  const consumer = stream.consume('g', () => seen++, earliest)
  await fixture.until(() => seen === 256)
  await fixture.answer(consumer.close())
  expect([(await fixture.answer(stream.status())).groups[0]?.lag, fixture.log]).toEqual([0, []])
})

test('a consumer that is busy while its stream is removed moves no group of the new one', async () => {
  const fixture = await StreamFixture.begin()
  const [old, fresh] = [await fixture.startApp(), await fixture.startApp()]
  const options = { partitions: 1 }
  let isBusy = false
  old.app.stream('s', options).consume('g', ({ value }) => (isBusy = value === 'c') && old.pause(500), earliest)
  await fixture.answer(old.app.stream('s').append(['a', 'b', 'c']))
  await fixture.until(() => isBusy)
  await fixture.world.run(100)
  const { streams } = fresh.client
  await fixture.answer(streams.remove('shop/s'))
  await fixture.answer(fresh.app.stream('s', options).append(['d', 'e', 'f', 'g']))
  // As another member does that has noticed the removal first.
  await fixture.answer(streams.begin('shop/s', 'g', 1))
  const seen: unknown[] = []
  await fixture.world.run(200)
  await fixture.answer(old.app.close())
  fresh.app.stream('s', options).consume('g', ({ value }) => seen.push(value), earliest)
  await fixture.until(() => seen.includes('g'))
  expect(seen).toEqual(['d', 'e', 'f', 'g'])
})

test('the dead letters of the longest names can be read', async () => {
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp()
  const [name, group] = ['s'.repeat(255), 'g'.repeat(63)]
  const dead = app.stream(`${name}.dead.${group}`)
  app.stream(name).consume(group, () => Promise.reject(new Error('no')), { ...earliest, attempts: 1 })
  await fixture.answer(app.stream(name).append('a'))
  await fixture.until(() => fixture.metrics.has('nitrostate_stream_dead_letters_total'))
  expect(await fixture.values(dead)).toEqual(['a'])
})

test('partitions that wait while retention drops the events of others have missed nothing', async () => {
  const fixture = await StreamFixture.begin()
  const { app } = await fixture.startApp()
  const stream = app.stream('s', { retainBytes: 200_000 })
  let seen = 0
  stream.consume('g', () => seen++, earliest)
  await fixture.world.run(1_000)
  for (const sent of upTo(10)) {
    await fixture.answer(stream.append(new Uint8Array(70_000), { key: 'k' }))
    await fixture.until(() => seen > sent)
  }
  await fixture.world.run(11_000)
  expect((await fixture.answer(stream.status())).first).toBeGreaterThan(5)
  expect([fixture.log, fixture.metrics.get('nitrostate_stream_gaps_total')]).toEqual([[], undefined])
})
