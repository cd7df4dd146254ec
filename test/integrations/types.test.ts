import type { FastifyRateLimitStoreCtor } from '@fastify/rate-limit'
import type { SessionStore } from '@fastify/session'
import type { ThrottlerStorage } from '@nestjs/throttler'
import type { Store as LimiterStore } from 'express-rate-limit'
import session from 'express-session'
import type { KeyvStoreAdapter } from 'keyv'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { expectTypeOf, test } from 'vitest'
import {
  fastifyRateLimitStore,
  flexibleRateLimiter,
  keyvStore,
  rateLimitStore,
  sessionStore,
  throttlerStorage,
} from '../../src/integrations/index.ts'
import { simulated } from './world.ts'

test('the stores have the types that the frameworks declare', async () => {
  const store = (await simulated()).store!
  expectTypeOf(sessionStore(store, { base: session.Store })).toExtend<session.Store>()
  expectTypeOf(sessionStore(store)).not.toExtend<session.Store>()
  expectTypeOf(sessionStore(store)).toExtend<SessionStore>()
  expectTypeOf(() => sessionStore(store, { base: session.Store }).destroy('a')).returns.toEqualTypeOf<Promise<void>>()
  expectTypeOf(keyvStore(store, { maxBytes: Infinity })).toExtend<KeyvStoreAdapter>()
  expectTypeOf(rateLimitStore(store)).toExtend<LimiterStore>()
  expectTypeOf(throttlerStorage(store)).toExtend<ThrottlerStorage>()
  expectTypeOf(fastifyRateLimitStore(store)).toExtend<FastifyRateLimitStoreCtor>()
  const Limiter = flexibleRateLimiter(store, { base: RateLimiterRedis })
  expectTypeOf(new Limiter({ points: 1, duration: 1 })).toEqualTypeOf<RateLimiterRedis>()
})
