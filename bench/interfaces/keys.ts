/** The calls on plain keys, and how a node or client, etcd's client, Redis's client and a command line make them. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { Etcd3 } from 'etcd3'
import type { Redis } from 'ioredis'
import type * as Engine from '../../src/client/index.ts'
import { expectCount, numbered, timeOnce, timeRepeated } from './timing.ts'
import type { TimedCall } from './timing.ts'

export interface Keys {
  put(key: string, value: string): PromiseLike<unknown>
  get(key: string): Promise<string | undefined>
  putAtomically(keys: readonly string[], value: string): PromiseLike<unknown>
  /** Reads keys and values, and returns their number. */
  readPrefix(prefix: string): Promise<number>
  deletePrefix(prefix: string): Promise<number>
}

const small = 'x'.repeat(100)
/** etcd takes 128 operations in a transaction. */
const fillBatch = 100

/** The calls that a command line can make too. */
export const singleKeyCalls: readonly TimedCall<Keys>[] = [
  {
    title: 'put N bytes',
    usualSize: 1_000,
    time(keys, size, name) {
      const value = 'x'.repeat(size)
      return timeRepeated(() => keys.put(name, value))
    },
  },
  {
    title: 'get N bytes',
    usualSize: 1_000,
    async time(keys, size, name) {
      await keys.putAtomically([name], 'x'.repeat(size))
      return timeRepeated(async () => expectCount((await keys.get(name))?.length, size))
    },
  },
  {
    title: 'read a prefix of N keys',
    usualSize: 1_000,
    async time(keys, size, name) {
      await fill(keys, name, size)
      const ms = await timeRepeated(async () => expectCount(await keys.readPrefix(name), size))
      await keys.deletePrefix(name)
      return ms
    },
  },
  {
    title: 'delete a prefix of N keys',
    usualSize: 1_000,
    async time(keys, size, name) {
      await fill(keys, name, size)
      return timeOnce(async () => expectCount(await keys.deletePrefix(name), size))
    },
  },
]

export const keyCalls: readonly TimedCall<Keys>[] = [
  ...singleKeyCalls,
  {
    title: 'N puts at once',
    usualSize: 100,
    time(keys, size, name) {
      const all = numbered(name, size)
      return timeRepeated(() => Promise.all(all.map((key) => keys.put(key, small))))
    },
  },
  {
    title: 'a transaction of N puts',
    usualSize: 12,
    time(keys, size, name) {
      const all = numbered(name, size)
      return timeRepeated(() => keys.putAtomically(all, small))
    },
  },
]

async function fill(keys: Keys, prefix: string, count: number): Promise<void> {
  const all = numbered(prefix, count)
  const batches = Array.from({ length: count / fillBatch }, (_, at) => all.slice(at * fillBatch, (at + 1) * fillBatch))
  await Promise.all(batches.map((batch) => keys.putAtomically(batch, small)))
}

/** `put` comes from the same build as the store. */
export function storeKeys(store: Engine.Client['store'], put: typeof Engine.put): Keys {
  return {
    put: (key, value) => store.put(key, value),
    get: async (key) => (await store.get(key))?.text(),
    putAtomically: (keys, value) =>
      store
        .txn()
        .then(...keys.map((key) => put(key, value)))
        .commit(),
    readPrefix: async (prefix) => (await store.range({ prefix })).entries.map((one) => one.text()).length,
    deletePrefix: async (prefix) => (await store.deleteRange({ prefix })).deleted,
  }
}

export function etcdKeys(client: Etcd3): Keys {
  return {
    put: (key, value) => client.put(key).value(value).exec(),
    get: async (key) => (await client.get(key).string()) ?? undefined,
    putAtomically: (keys, value) =>
      client.kv.txn({
        success: keys.map((key) => ({ request_put: { key: Buffer.from(key), value: Buffer.from(value) } })),
      }),
    readPrefix: async (prefix) => Object.keys(await client.getAll().prefix(prefix).strings()).length,
    deletePrefix: async (prefix) => Number((await client.delete().prefix(prefix)).deleted),
  }
}

/** Redis has no order of keys, so a prefix takes a pass over all of them. */
export function redisKeys(client: Redis): Keys {
  const find = (prefix: string): Promise<string[]> => client.keys(`${prefix}*`)
  return {
    put: (key, value) => client.set(key, value),
    get: async (key) => (await client.get(key)) ?? undefined,
    putAtomically: (keys, value) => client.mset(keys.flatMap((key) => [key, value])),
    readPrefix: async (prefix) => (await client.mget(await find(prefix))).length,
    deletePrefix: async (prefix) => client.del(await find(prefix)),
  }
}

export interface CommandLine {
  /** The program, and the arguments before a command. */
  readonly program: readonly [string, ...string[]]
  /** The command that lists keys. */
  readonly range: string
}

/** Transactions only prepare other calls, so `client` makes them. */
export function commandKeys({ program: [file, ...leading], range }: CommandLine, address: string, client: Keys): Keys {
  const run = async (...words: string[]): Promise<string> => {
    const args = [...leading, ...words, '--endpoints', address]
    return (await promisify(execFile)(file, args, { maxBuffer: 2 ** 26 })).stdout
  }
  return {
    put: (key, value) => run('put', key, value),
    get: async (key) => /^x+$/m.exec(await run('get', key))?.[0],
    putAtomically: (keys, value) => client.putAtomically(keys, value),
    readPrefix: async (prefix) => (await run(...range.split(' '), '--prefix', prefix)).split(small).length - 1,
    deletePrefix: async (prefix) => Number(/\d+/.exec(await run('del', '--prefix', prefix))?.[0]),
  }
}
