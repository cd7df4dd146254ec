/** The stores and locks that an Express application would use on each system, with their default settings. */
import { RedisStore as RedisSessions } from 'connect-redis'
import type { Store as CounterStore } from 'express-rate-limit'
import session from 'express-session'
import { Redis } from 'ioredis'
import { RedisStore as RedisCounters } from 'rate-limit-redis'
import { createClient } from 'redis'
import Redlock from 'redlock'
import { openNode } from '../../src/index.ts'
import { rateLimitStore, sessionStore } from '../../src/stores/index.ts'
import type { Open } from './messages.ts'

const lockMs = 10_000

export interface Stores {
  readonly sessions: Required<Pick<session.Store, 'get' | 'set' | 'touch' | 'createSession'>>
  readonly counters: CounterStore
  readonly lock: (name: string) => PromiseLike<{ unlock(): PromiseLike<unknown> }>
}

export async function openOurs(options: Open['node']): Promise<Stores> {
  const node = await openNode(options)
  await node.ready()
  return {
    sessions: sessionStore(node.store, { base: session.Store }),
    counters: rateLimitStore(node.store),
    lock: (name) => node.sync.lock(name, { ttlMs: lockMs }),
  }
}

/** connect-redis needs the client `redis`, and Redlock needs `ioredis`. */
export async function openRedis(port: number): Promise<Stores> {
  const address = { host: '127.0.0.1', port }
  const client = await createClient({ socket: address }).connect()
  const redlock = new Redlock([new Redis(address) as unknown as Redlock.CompatibleRedisClient])
  return {
    sessions: new RedisSessions({ client }),
    counters: new RedisCounters({ sendCommand: (...words) => client.sendCommand(words) }),
    lock: (name) => redlock.lock(name, lockMs),
  }
}
