/** Stream consumer groups without crashes: start positions, partition sharing, retries and shutdown. */
import { expect, test } from 'vitest'
import { z } from 'zod'
import type { Context, From } from '../../../src/platform/service/index.ts'
import { Scene, upTo } from './scene.ts'

const earliest = { from: 'earliest' } as const

test('a new group begins where it is told, and an old one where it was', async () => {
  const scene = await Scene.begin()
  const stream = (await scene.guest()).app.stream<number>('s', { partitions: 1 })
  await scene.answer(stream.append([1, 2]))
  await scene.world.run(5_000)
  await scene.answer(stream.append(3))
  const seen: Record<string, number[]> = {}
  const join = (group: string, from: From): AsyncDisposable =>
    stream.consume(group, ({ value }) => void (seen[group] ??= []).push(value), { from })
  const at = (await scene.read(stream, 3))[0]?.at as Date
  const consumers = [join('all', 'earliest'), join('new', 'latest'), join('second', 2), join('timed', at)]
  await scene.answer(stream.append(4))
  await scene.world.run(1_000)
  for (const consumer of consumers) await scene.answer(Promise.resolve(consumer[Symbol.asyncDispose]()))
  await scene.answer(stream.append(5))
  join('new', 'earliest')
  await scene.world.run(1_000)
  expect(seen).toEqual({ all: [1, 2, 3, 4], new: [4, 5], second: [2, 3, 4], timed: [3, 4] })
})

test('members share the partitions and hand them over without repeating an event or changing the order of a key', async () => {
  const scene = await Scene.begin()
  const guests = [await scene.guest(), await scene.guest(), await scene.guest()]
  const seen: number[] = []
  const counts = [0, 0, 0]
  const stream = (await scene.guest()).app.stream<number>('s')
  await scene.answer(Promise.all(upTo(600).map((at) => stream.append(at, { key: `k${at % 30}` }))))
  for (const [member, { app, pause }] of guests.entries()) {
    const handle = async ({ value }: { readonly value: number }): Promise<void> => {
      await pause(20)
      seen.push(value)
      counts[member] = (counts[member] ?? 0) + 1
    }
    app.stream<number>('s').consume('g', handle, earliest)
    await scene.world.run(300)
  }
  await scene.answer(guests[0]?.app.close() as Promise<void>)
  await scene.until(() => seen.length >= 600)
  await scene.world.run(1_000)
  expect(seen.toSorted((a, b) => (a % 30) - (b % 30))).toEqual(upTo(600).toSorted((a, b) => (a % 30) - (b % 30)))
  expect(Math.min(...counts)).toBeGreaterThan(50)
  expect((await scene.answer(stream.status())).groups).toEqual([{ name: 'g', position: 601, lag: 0 }])
  expect([scene.log, scene.metrics.get('nitrostate_stream_events_handled_total')]).toEqual([[], 600])
})

test('an event whose handler throws is tried again ever later, then buried, and the next one is handled', async () => {
  const scene = await Scene.begin()
  const { app } = await scene.guest()
  const stream = app.stream<string>('s')
  const tries: number[] = []
  const seen: string[] = []
  await scene.answer(stream.append(['a', 'bad', 'b'], { key: 'k' }))
  const handle = ({ value }: { readonly value: string }): void => {
    if (value !== 'bad') return void seen.push(value)
    tries.push(scene.nowMs)
    throw new Error('no such customer')
  }
  stream.consume('g', handle, earliest)
  await scene.until(() => seen.length === 2)
  const pauses = tries.slice(1).map((ms, at) => Math.round((ms - (tries[at] as number)) / 100))
  expect(pauses).toEqual([1, 2, 4, 8])
  expect(await scene.read(app.stream('s.dead.g'))).toMatchObject([
    { value: 'bad', key: 'k', burial: { sequence: 2, attempts: 5, reason: 'no such customer' } },
  ])
  expect(Object.fromEntries(scene.metrics)).toMatchObject({
    nitrostate_stream_events_appended_total: 3,
    nitrostate_stream_handlers_failed_total: 5,
    nitrostate_stream_dead_letters_total: 1,
  })
})

test('what the schema refuses, or what is no event of an app, is buried at once and never reaches the handler', async () => {
  const scene = await Scene.begin()
  const { app, client } = await scene.guest()
  await scene.answer(app.stream('s', { partitions: 1 }).append('text'))
  await scene.answer(client.streams.append('shop/s', [{ value: Uint8Array.of(0xc1) }]))
  await scene.answer(app.stream('s').append(7))
  const seen: number[] = []
  app.stream('s', { schema: z.number() }).consume('g', ({ value }) => seen.push(value), earliest)
  await scene.until(() => seen.length > 0, 500)
  const { events } = await scene.answer(client.streams.read('shop/s.dead.g', { from: 1 }))
  expect(events.map(({ burial }) => burial)).toMatchObject([
    { sequence: 1, attempts: 1, reason: expect.stringContaining('expected number') },
    { sequence: 2, attempts: 1 },
  ])
  expect(seen).toEqual([7])
})

test('the lag grows while a handler is stuck, and other partitions go on', async () => {
  const scene = await Scene.begin()
  const stream = (await scene.guest()).app.stream<number>('s', { partitions: 2 })
  let free = (): void => undefined
  const stuck = new Promise<void>((resolve) => (free = resolve))
  const seen: number[] = []
  const consumer = stream.consume('g', ({ value }) => (value === 0 ? stuck : seen.push(value)), earliest)
  await scene.answer(stream.append(0))
  await scene.world.run(500)
  await scene.answer(stream.append([1, 2, 3, 4]))
  await scene.world.run(1_500)
  expect([seen, consumer.lag, scene.metrics.get('nitrostate_stream_lag_events')]).toEqual([[1, 3], 5, 5])
  expect((await scene.answer(stream.status())).groups).toEqual([{ name: 'g', position: 1, lag: 5 }])
  free()
  await scene.world.run(1_500)
  expect([consumer.lag, scene.metrics.get('nitrostate_stream_lag_events')]).toEqual([0, 0])
})

test('an app that closes lets the event under way end, aborts one that outlasts drainMs, and begins no other', async () => {
  const scene = await Scene.begin()
  const { app, pause } = await scene.guest({ drainMs: 2_000 })
  const stream = app.stream<string>('s', { partitions: 2 })
  await scene.answer(stream.append(['slow', 'endless', 'later', 'later']))
  const seen: string[] = []
  const handle = async ({ value }: { readonly value: string }, { signal }: Context): Promise<void> => {
    signal.addEventListener('abort', () => value === 'endless' && seen.push('aborted'))
    await pause(value === 'slow' ? 1_000 : 100_000)
    await app.stream('done').append(value)
    seen.push(value)
  }
  stream.consume('g', handle, earliest)
  await scene.world.run(300)
  const fromMs = scene.nowMs
  await scene.answer(app.close())
  expect([seen, Math.round((scene.nowMs - fromMs) / 1_000)]).toEqual([['slow', 'aborted'], 2])
  const next: string[] = []
  ;(await scene.guest()).app.stream<string>('s').consume('g', ({ value }) => next.push(value), earliest)
  await scene.world.run(500)
  expect(next.toSorted()).toEqual(['endless', 'later', 'later'])
})

test('a handler can close its own consumer, and plugins go around it', async () => {
  const scene = await Scene.begin()
  const seen: unknown[] = []
  const { app } = await scene.guest({
    plugins: [
      { name: 'p', handle: ({ service, endpoint, input }, next) => (seen.push([service, endpoint, input]), next()) },
    ],
  })
  const stream = app.stream('s', { partitions: 1 })
  const consumer = stream.consume('g', (): Promise<void> => consumer.close(), earliest)
  await scene.answer(stream.append(['a', 'b']))
  await scene.world.run(500)
  expect(seen).toEqual([['streams', 's', 'a']])
  expect((await scene.answer(stream.status())).groups).toEqual([{ name: 'g', position: 2, lag: 1 }])
})

test('a consumer goes on with the new stream when its stream is removed', async () => {
  const scene = await Scene.begin()
  const { app, client } = await scene.guest()
  const seen: unknown[] = []
  app.stream('s').consume('g', ({ value }) => seen.push(value), { from: 'latest' })
  await scene.answer(app.stream('s').append(['a', 'b', 'c'], { key: 'k' }))
  await scene.world.run(500)
  await scene.answer(client.streams.remove('shop/s'))
  await scene.answer(app.stream('s').append('d'))
  await scene.until(() => seen.length > 3)
  expect(seen).toEqual(['a', 'b', 'c', 'd'])
})

test('a consumer that retention has overtaken says so, and goes on with what is left', async () => {
  const scene = await Scene.begin()
  const { app, pause } = await scene.guest()
  const stream = app.stream('s', { partitions: 1, retainBytes: 100_000 })
  const seen: number[] = []
  stream.consume('g', ({ sequence }) => (seen.push(sequence) === 1 ? pause(5_000) : undefined), earliest)
  await scene.answer(stream.append('first'))
  await scene.until(() => seen.length === 1)
  for (const _ of upTo(10)) await scene.answer(stream.append(new Uint8Array(40_000)))
  const { first } = await scene.answer(stream.status())
  await scene.until(() => seen.includes(11))
  expect(first).toBeGreaterThan(2)
  expect(seen).toEqual([1, ...upTo(12).slice(first)])
  expect([scene.log, scene.metrics.get('nitrostate_stream_gaps_total')]).toEqual([
    [expect.stringContaining('retention')],
    1,
  ])
})

test('a consumer has all 256 partitions of a stream', async () => {
  const scene = await Scene.begin()
  const { app } = await scene.guest()
  const stream = app.stream('s', { partitions: 256 })
  let seen = 0
  await scene.answer(stream.append(upTo(256)))
  const consumer = stream.consume('g', () => seen++, earliest)
  await scene.until(() => seen === 256)
  await scene.answer(consumer.close())
  expect([(await scene.answer(stream.status())).groups[0]?.lag, scene.log]).toEqual([0, []])
})

test('a consumer that is busy while its stream is removed moves no group of the new one', async () => {
  const scene = await Scene.begin()
  const [old, fresh] = [await scene.guest(), await scene.guest()]
  const options = { partitions: 1 }
  let isBusy = false
  old.app.stream('s', options).consume('g', ({ value }) => (isBusy = value === 'c') && old.pause(500), earliest)
  await scene.answer(old.app.stream('s').append(['a', 'b', 'c']))
  await scene.until(() => isBusy)
  await scene.world.run(100)
  const { streams } = fresh.client
  await scene.answer(streams.remove('shop/s'))
  await scene.answer(fresh.app.stream('s', options).append(['d', 'e', 'f', 'g']))
  // As another member does that has noticed the removal first.
  await scene.answer(streams.begin('shop/s', 'g', 1))
  const seen: unknown[] = []
  await scene.world.run(200)
  await scene.answer(old.app.close())
  fresh.app.stream('s', options).consume('g', ({ value }) => seen.push(value), earliest)
  await scene.until(() => seen.includes('g'))
  expect(seen).toEqual(['d', 'e', 'f', 'g'])
})

test('the dead letters of the longest names can be read', async () => {
  const scene = await Scene.begin()
  const { app } = await scene.guest()
  const [name, group] = ['s'.repeat(255), 'g'.repeat(63)]
  const dead = app.stream(`${name}.dead.${group}`)
  app.stream(name).consume(group, () => Promise.reject(new Error('no')), { ...earliest, attempts: 1 })
  await scene.answer(app.stream(name).append('a'))
  await scene.until(() => scene.metrics.has('nitrostate_stream_dead_letters_total'))
  expect(await scene.values(dead)).toEqual(['a'])
})

test('partitions that wait while retention drops the events of others have missed nothing', async () => {
  const scene = await Scene.begin()
  const { app } = await scene.guest()
  const stream = app.stream('s', { retainBytes: 200_000 })
  let seen = 0
  stream.consume('g', () => seen++, earliest)
  await scene.world.run(1_000)
  for (const sent of upTo(10)) {
    await scene.answer(stream.append(new Uint8Array(70_000), { key: 'k' }))
    await scene.until(() => seen > sent)
  }
  await scene.world.run(11_000)
  expect((await scene.answer(stream.status())).first).toBeGreaterThan(5)
  expect([scene.log, scene.metrics.get('nitrostate_stream_gaps_total')]).toEqual([[], undefined])
})
