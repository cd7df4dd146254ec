/** The hits of express-rate-limit, `@fastify/rate-limit` and rate-limiter-flexible, and a block. */
import fastifyRateLimit from '@fastify/rate-limit'
import fastify from 'fastify'
import { fastifyRateLimitStore, flexibleRateLimiter, rateLimitStore } from 'nitrostate/stores'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { print } from '../../0.2.0/engine/output.ts'
import { centuryMs } from '../../0.3.0/state/subject.ts'
import type { Context, Subject } from '../../0.3.0/state/subject.ts'

function loginsOf({ node }: Context) {
  const limiter = rateLimitStore(node.store, { prefix: 'logins/' })
  limiter.init({ windowMs: centuryMs, limit: 5 })
  return limiter
}

function pointsOf({ node }: Context) {
  const Limiter = flexibleRateLimiter(node.store, { base: RateLimiterRedis })
  return new Limiter({ keyPrefix: 'api', points: 10, duration: centuryMs / 1000 })
}

/** Makes a request, and resolves with how many more its caller may make. */
async function askFastify({ node }: Context): Promise<unknown> {
  await using app = fastify()
  const store = fastifyRateLimitStore(node.store, { prefix: 'fastify-rate-limits/' })
  await app.register(fastifyRateLimit, { store, max: 10, timeWindow: centuryMs })
  app.get('/', () => 'hello')
  return (await app.inject('/')).headers['x-ratelimit-remaining']
}

export const limits: Subject = {
  async write(context) {
    for (const caller of ['ada', 'ada', 'bob']) {
      await loginsOf(context).increment(caller)
      await pointsOf(context).consume(caller, 3)
      await askFastify(context)
    }
    await pointsOf(context).block('eve', centuryMs / 1000)
  },

  async read(context) {
    for (const caller of ['ada', 'bob', 'eve']) {
      const [logins, points] = [await loginsOf(context).get(caller), await pointsOf(context).get(caller)]
      print(`logins and points of ${caller}`, [logins?.totalHits, points?.consumedPoints])
    }
  },

  async extend(context) {
    await loginsOf(context).increment('ada')
    await pointsOf(context).reward('ada', 2)
    print('requests that Fastify still admits', await askFastify(context))
  },
}
