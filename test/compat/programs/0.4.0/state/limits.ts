/** Hits and a block, stored by the calls that express-rate-limit and `@nestjs/throttler` make. */
import { rateLimitStore, throttlerStorage } from 'nitrostate/stores'
import { print } from '../../0.2.0/engine/output.ts'
import { centuryMs } from '../../0.3.0/state/subject.ts'
import type { Context, Subject } from '../../0.3.0/state/subject.ts'

function limiterOf({ node }: Context) {
  const limiter = rateLimitStore(node.store)
  limiter.init({ windowMs: centuryMs, limit: 100 })
  return limiter
}

async function throttle({ node }: Context, caller: string, windowMs: number, limit: number) {
  const record = await throttlerStorage(node.store).increment(caller, windowMs, limit, 2 * centuryMs, 'default')
  return record.isBlocked
    ? `blocked for ${Math.round((record.timeToBlockExpire * 1000) / centuryMs)} centuries`
    : `hit ${record.totalHits}`
}

export const limits: Subject = {
  async write(context) {
    for (const caller of ['ada', 'ada', 'ada', 'bob']) {
      await limiterOf(context).increment(caller)
      await throttle(context, caller, centuryMs, 2)
    }
    await limiterOf(context).decrement('ada')
    // The block of a window below a second is stored in another form.
    while ((await throttle(context, 'eve', 999, 1)) === 'hit 1');
  },

  async read(context) {
    for (const caller of ['ada', 'bob']) print(`hits of ${caller}`, (await limiterOf(context).get(caller))?.totalHits)
  },

  async extend(context) {
    await limiterOf(context).increment('ada')
    await limiterOf(context).resetKey('bob')
    for (const caller of ['ada', 'bob', 'bob'])
      print(`throttled ${caller}`, await throttle(context, caller, centuryMs, 2))
    print('throttled eve', await throttle(context, 'eve', 999, 1))
  },
}
