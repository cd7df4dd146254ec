import { Controller, Get } from '@nestjs/common'
import { APP_GUARD, NestFactory } from '@nestjs/core'
import { ExpressAdapter } from '@nestjs/platform-express'
import { ThrottlerGuard, ThrottlerModule } from '@nestjs/throttler'
import { expect, test } from 'vitest'
import { throttlerStorage } from '../../src/integrations/index.ts'
import { begin, serve } from './world.ts'

const quiet = { logger: false, abortOnError: false }

function AppModule() {}

class Home {
  index() {
    return 'home'
  }
}
Controller()(Home)
Get()(Home.prototype, 'index', Object.getOwnPropertyDescriptor(Home.prototype, 'index'))

async function throttled(store, ...throttlers) {
  const imports = [ThrottlerModule.forRoot({ throttlers, storage: throttlerStorage(store) })]
  const providers = [{ provide: APP_GUARD, useClass: ThrottlerGuard }]
  const app = await NestFactory.create(
    { module: AppModule, imports, providers, controllers: [Home] },
    new ExpressAdapter(),
    quiet,
  )
  await app.init()
  return serve(app.getHttpServer())
}

async function expectStatuses(send, ...statuses) {
  for (const status of statuses) expect((await send()).status).toBe(status)
}

// nestjs/throttler#1303 and #416
test('of concurrent requests on three replicas, exactly the limit is admitted', async () => {
  const { stores } = await begin(3)
  const throttlers = [
    { ttl: 60_000, limit: 15 },
    { name: 'wide', ttl: 60_000, limit: 20 },
  ]
  const replicas = await Promise.all(stores.map((store) => throttled(store, ...throttlers)))
  const responses = await Promise.all(Array.from({ length: 45 }, (_, at) => replicas[at % 3]()))
  expect([200, 429].map((code) => responses.filter(({ status }) => status === code).length)).toEqual([15, 30])
})

test.each([500, 2_000, 60_000])('a block lasts for its own time when the window is %i ms', async (ttl) => {
  const { store, pass } = await begin()
  const send = await throttled(store, { ttl, limit: 2, blockDuration: 5_000 })
  await expectStatuses(send, 200, 200, 429)
  await pass(3_500)
  expect((await send()).headers.get('retry-after')).toBe('2')
  await pass(1_600)
  await expectStatuses(send, 200, 200, 429)
})

// nestjs/throttler#2208
test('without a block, a caller is refused until the window ends', async () => {
  const { store, pass } = await begin()
  const send = await throttled(store, { ttl: 5_000, limit: 1, blockDuration: 0 })
  for (const status of [200, 429, 429, 200]) {
    await expectStatuses(send, status)
    await pass(2_000)
  }
})

// jmcdo29/nest-lab#55
test('a window or limit of zero is no error', async () => {
  const { store } = await begin()
  await expectStatuses(await throttled(store, { ttl: 0, limit: 1 }), 200, 200)
  await expectStatuses(await throttled(store, { ttl: 0, limit: 0 }), 429)
})

test('callers, throttlers and prefixes count apart', async () => {
  const { store } = await begin()
  const [usual, other] = [throttlerStorage(store), throttlerStorage(store, { prefix: 'other' })]
  const hit = (storage, caller, throttler) => storage.increment(caller, 60_000, 1, 0, throttler)
  const first = { totalHits: 1, timeToExpire: 60, isBlocked: false, timeToBlockExpire: 0 }
  expect(await hit(usual, 'ann', 'a')).toEqual(first)
  expect(await hit(usual, 'ann', 'a')).toEqual({
    totalHits: 2,
    timeToExpire: 60,
    isBlocked: true,
    timeToBlockExpire: 60,
  })
  expect([await hit(usual, 'bob', 'a'), await hit(usual, 'ann', 'b'), await hit(other, 'ann', 'a')]).toEqual([
    first,
    first,
    first,
  ])
})

test('the call of version 5 is counted, unless its ttl looks like the seconds of version 4', async () => {
  const storage = throttlerStorage((await begin()).store)
  expect(await storage.increment('ann', 60_000)).toMatchObject({ totalHits: 1, timeToExpire: 60 })
  await expect(storage.increment('ann', 60)).rejects.toThrow('upgrade to @nestjs/throttler 6')
})
