/**
 * The two servers of the comparison. Their clocks, which expire locks, rate limits and deduplication, stand still between the
 * steps that let time pass. So a sequence gives the same answers however busy the machine is.
 */
import { type BackendFactory, createRedisBackend } from 'bullmq'
import { Redis } from 'ioredis'
import { systemClock } from '../../../base/index.ts'
import { bullmqBackend } from '../../../src/bullmq/index.ts'
import { openNode } from '../../../src/index.ts'

/** Every duration that a server counts is an odd multiple of this, and time passes in even multiples, so that no expiry is a tie. */
export const grainMs = 5_000

export interface Server extends AsyncDisposable {
  readonly backend: BackendFactory
  readonly connection: object
  /** Called after every step, mostly with 0. */
  pass(ms: number): Promise<unknown>
  /** Within one millisecond, a stream of Redis that is made anew repeats its ids, so that a listener misses those events. */
  nextMillisecond?(): Promise<unknown>
}

/** Log time takes a longer step for a pause of the process, and leaves it out. */
const strideMs = 1_000

export async function openOurs(): Promise<Server> {
  let nowMs = 0
  const node = await openNode({ ports: { clock: { monotonicMs: () => nowMs, wallMs: () => systemClock.wallMs() } } })
  return {
    backend: bullmqBackend(node),
    connection: {},
    async pass(ms) {
      for (let left = ms; left > 0; left -= strideMs) {
        nowMs += strideMs
        await node.store.put('clock', '')
      }
    },
    [Symbol.asyncDispose]: () => node.close(),
  }
}

/** Rounding up gives back the real time that a step has taken. PEXPIRE deletes a key whose time is over. */
const moveExpiries = `
  for _, key in ipairs(redis.call('KEYS', '*')) do
    local left = redis.call('PTTL', key)
    if left > 0 then redis.call('PEXPIRE', key, math.ceil(left / ${grainMs}) * ${grainMs} - ARGV[1]) end
  end`

/** Empties the Redis at this port, which the caller has started. */
export async function openRedis(port: number): Promise<Server> {
  const connection = { host: '127.0.0.1', port }
  const redis = new Redis(connection)
  await redis.flushall()
  return {
    backend: createRedisBackend,
    connection,
    pass: (ms) => redis.eval(moveExpiries, 0, ms),
    nextMillisecond: () => redis.blpop('empty', 0.002),
    [Symbol.asyncDispose]: async () => redis.disconnect(),
  }
}
