/** The stores and locks that an application would use on each system. */
import type { RateLimitPluginOptions } from '@fastify/rate-limit'
import { RedisStore as RedisSessions } from 'connect-redis'
import type { Store as CounterStore } from 'express-rate-limit'
import session from 'express-session'
import { Redis } from 'ioredis'
import { Keyv } from 'keyv'
import { RedisStore as RedisCounters } from 'rate-limit-redis'
import { createClient } from 'redis'
import Redlock from 'redlock'
import type * as Engine from '../../src/index.ts'
import type * as ReadyStores from '../../src/integrations/index.ts'
import { importFrom } from '../budgets/release.ts'
import { redisKeys, storeKeys } from '../interfaces/keys.ts'
import type { Keys } from '../interfaces/keys.ts'
import { oneConnection, waitingPool } from './connections.ts'
import type { Connections } from './connections.ts'
import type { Framework, Limiter, NodeBackend, RedisBackend, SessionOptions } from './messages.ts'

/** Longer than the turns of the other systems, during which nothing renews a lease. */
const lockMs = 600_000
const cacheBytes = 64_000_000

/** `@fastify/session` needs this from its store, and connect-redis lacks it. The arguments are the id, the generation, the session and its time to live. */
const compareAndSetScript = `
local stored = redis.call('GET', KEYS[1])
if not stored then return 0 end
local metadata = cjson.decode(stored).__fastifySessionMetadata
if (metadata and metadata.generation or ARGV[1]) ~= ARGV[2] then return 0 end
redis.call('SET', KEYS[1], ARGV[3], 'PX', ARGV[4])
return 1`

export type Sessions = Required<Pick<session.Store, 'get' | 'set' | 'touch' | 'destroy' | 'createSession'>>

export interface Stores {
  sessions(framework: Framework, options?: SessionOptions): Sessions
  readonly cache: Keyv<string>
  /** Its writes never wait for a replica of Redis. */
  readonly keys: Keys
  put(key: string, value: string): PromiseLike<unknown>
  expressLimiter(options: Limiter['options']): CounterStore
  fastifyLimiter(options: Limiter['options']): Pick<RateLimitPluginOptions, 'store' | 'redis'>
  lock(name: string): PromiseLike<{ unlock(): PromiseLike<unknown> }>
  leads(): boolean
}

export async function openOurs({ root, options }: NodeBackend): Promise<Stores> {
  const { openNode, put } = await importFrom<typeof Engine>(root, 'nitrostate')
  const stores = await importFrom<typeof ReadyStores>(root, 'nitrostate/stores')
  const node = await openNode(options)
  await node.ready({ timeoutMs: 120_000 })
  const { store } = node
  return {
    sessions: (framework, given) =>
      stores.sessionStore(store, {
        ...given,
        ...(framework === 'express' ? { base: session.Store } : { renewLazily: true }),
      }) as Sessions,
    cache: new Keyv({ store: stores.keyvStore(store, { maxBytes: cacheBytes }), throwOnErrors: true }),
    keys: storeKeys(store, put),
    put: (key, value) => store.put(key, value),
    expressLimiter: (limiter) => stores.rateLimitStore(store, { ...limiter, prefix: 'rate-limits/' }),
    fastifyLimiter: (limiter) => ({
      store: stores.fastifyRateLimitStore(store, { ...limiter, prefix: 'fastify-rate-limits/' }),
    }),
    lock: (name) => node.sync.lock(name, { ttlMs: lockMs }),
    leads: () => node.status().role === 'leader',
  }
}

/** connect-redis needs the client `redis`, while Redlock and `@fastify/rate-limit` need `ioredis`. */
export async function openRedis({ port, waits }: RedisBackend): Promise<Stores> {
  const address = { host: '127.0.0.1', port }
  const connect = () => createClient({ socket: address }).connect()
  const connectIo = async () => {
    const io = new Redis(address)
    await io.ping()
    return Object.assign(io, { locks: new Redlock([io as unknown as Redlock.CompatibleRedisClient]) })
  }
  const reader = await connect()
  const writers = waits ? await waitingPool(connect, (client) => client.wait(1, 0)) : oneConnection(reader)
  const ios = waits ? await waitingPool(connectIo, (io) => io.wait(1, 0)) : oneConnection(await connectIo())
  const client = {
    get: (key: string) => reader.get(key),
    set: (...args: Parameters<typeof reader.set>) => writers.write((one) => one.set(...args)),
    expire: (key: string, seconds: number) => writers.write((one) => one.expire(key, seconds)),
    del: (keys: string[]) => writers.write((one) => one.del(keys)),
  }
  const script = await reader.scriptLoad(compareAndSetScript)
  const compareAndSet = (id: string, generation: string, data: session.SessionData, done: (error?: Error) => void) => {
    const args = [id, generation, JSON.stringify(data), String(data.cookie.originalMaxAge)]
    writers
      .write((one) => one.evalSha(script, { keys: [`sess:${id}`], arguments: args }))
      .then((isSet) => done(isSet === 1 ? undefined : new Error(`the session ${id} has ended`)), done)
  }
  // No adapter of Keyv for Redis can do less.
  const cacheStore = {
    get: async (key: string) => (await client.get(key)) ?? undefined,
    set: (key: string, text: string, ttlMs: number) =>
      client.set(key, text, { expiration: { type: 'PX', value: ttlMs } }),
    delete: async (key: string) => (await client.del([key])) > 0,
    clear: () => Promise.reject(new Error('the benchmark clears no cache')),
  }
  return {
    sessions: () => Object.assign(new RedisSessions({ client }), { compareAndSet }),
    cache: new Keyv({ store: cacheStore, throwOnErrors: true }),
    keys: redisKeys(ios.all[0] as Redis),
    put: (key, value) => client.set(key, value),
    expressLimiter: () =>
      new RedisCounters({ sendCommand: async (...words) => writers.write((one) => one.sendCommand(words)) }),
    fastifyLimiter: () => ({ redis: scriptClient(ios) }),
    async lock(name) {
      const held = await ios.write(({ locks }) => locks.lock(name, lockMs))
      return { unlock: () => ios.write(({ locks }) => locks.unlock(held)) }
    },
    leads: () => false,
  }
}

/** What `@fastify/rate-limit` uses of `ioredis`: it defines its scripts as commands, and calls them with a callback. */
function scriptClient(connections: Connections<Redis>): object {
  type Scripts = Record<string, (...args: unknown[]) => Promise<unknown>>
  const client = {
    defineCommand(name: string, definition: { lua: string }): void {
      for (const io of connections.all) io.defineCommand(name, definition)
      const command = (...args: unknown[]): void => {
        const done = args.pop() as (error: unknown, result?: unknown) => void
        connections
          .write((io) => (io as unknown as Scripts)[name]?.(...args) as Promise<unknown>)
          .then((result) => done(null, result), done)
      }
      Object.assign(client, { [name]: command })
    },
  }
  return client
}
