/** The kinds of data with which a cluster is filled, and how each is deleted. */
import { randomBytes } from 'node:crypto'
import { put } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'

export interface Filler {
  readonly name: string
  /** The resource that this data uses up. */
  readonly resource: 'disk' | 'memory'
  /** Writes one portion. */
  write(client: Client, portion: number): Promise<unknown>
  /** Deletes all portions. */
  remove(client: Client): Promise<unknown>
}

const prefix = 'fill/'
const longValue = randomBytes(500_000)

function putKeys(client: Client, portion: number, count: number, keyBytes: number, lease?: number): Promise<unknown> {
  const puts = Array.from({ length: count }, (_, at) =>
    put(prefix.padEnd(keyBytes, `${portion}.${at}/`), 'v', { lease }),
  )
  return client.store
    .txn()
    .then(...puts)
    .commit()
}

const removeKeys = (client: Client): Promise<unknown> => client.store.deleteRange({ prefix }, { atomic: false })

export const fillers = {
  keys: {
    name: 'short keys',
    resource: 'memory',
    write: (client, portion) => putKeys(client, portion, 100, 35),
    remove: removeKeys,
  },
  longKeys: {
    name: 'long keys',
    resource: 'memory',
    write: (client, portion) => putKeys(client, portion, 50, 4_000),
    remove: removeKeys,
  },
  values: {
    name: 'long values',
    resource: 'disk',
    write: (client, portion) => client.store.put(`${prefix}${portion}`, longValue),
    remove: removeKeys,
  },
  rewrites: {
    name: 'rewrites of one key',
    resource: 'disk',
    write: (client) => client.store.put(prefix, longValue),
    remove: removeKeys,
  },
  events: {
    name: 'events',
    resource: 'disk',
    write: (client, portion) =>
      client.streams.append(`fill/s${portion % 8}`, [{ value: longValue.subarray(0, 200_000) }]),
    async remove(client) {
      for await (const { name } of client.streams.list({ prefix })) await client.streams.remove(name)
    },
  },
  documents: {
    name: 'documents',
    resource: 'disk',
    async write(client, portion) {
      await using document = await client.store.doc(`${prefix}${portion}`)
      await document.exclusive((doc) => doc.register('data').set(new Uint8Array(longValue.subarray(0, 200_000))))
    },
    async remove(client) {
      const keys: string[] = []
      for await (const { key } of client.store.docs({ prefix })) keys.push(key)
      await Promise.all(keys.map((key) => client.store.deleteDoc(key)))
    },
  },
  leases: {
    name: 'leases',
    resource: 'memory',
    // A cluster has at most 100,000 leases, which need not fill even a small heap. So each has a key.
    write: (client, portion) =>
      Promise.all(
        Array.from({ length: 50 }, async (_, at) => {
          const { id } = await client.leases.grant({ ttlMs: 3_600_000 })
          await putKeys(client, 50 * portion + at, 1, 2_000, id)
        }),
      ),
    async remove(client) {
      const ids = [...(await client.leases.list())]
      while (ids.length > 0) await Promise.all(ids.splice(0, 500).map((id) => client.leases.revoke(id)))
    },
  },
} satisfies Record<string, Filler>
