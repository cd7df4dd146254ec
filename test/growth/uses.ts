/** The ordinary uses of the public API. */
import { expect } from 'vitest'
import type { Node } from '../../src/node/index.ts'
import { put } from '../../src/store/index.ts'
import { codeOf } from '../node/auth/users.ts'
import type { Process, SmallCluster } from './cluster.ts'
import type { Counts } from './counts.ts'

export interface Round extends Process {
  readonly cluster: SmallCluster
  readonly name: string
  /** Lives as long as the process, and never aborts. */
  readonly signal: AbortSignal
  /** Registers what a process does that goes on. One that closes or vanishes leaves it undone. */
  readonly atEnd: (release: () => unknown) => void
}

export interface Use {
  readonly prepare?: (cluster: SmallCluster) => Promise<void>
  readonly run: (round: Round) => Promise<unknown>
  /** Removes what is meant to stay. It is not told any names, so it has to list them. */
  readonly remove?: (process: Process) => Promise<unknown>
  /** What may rise, up to a limit that the manual states and that no option lowers. */
  readonly bounds?: Counts
}

export const ttlMs = 1_000
const ignore = () => undefined
const first = <T>(items: AsyncIterable<T>) => items[Symbol.asyncIterator]().next()

/** Not `expect().rejects`, which keeps each error until the test ends. */
async function failsWith(code: string, request: Promise<unknown>) {
  expect(await codeOf(request)).toContain(code)
}

const removeKeys = ({ client }: Process) => client.store.deleteRange({ prefix: 'name' })

async function removeDocuments({ client: { store } }: Process) {
  for await (const { key } of store.docs()) await store.deleteDoc(key)
}

async function removeStreams({ client: { streams } }: Process) {
  for await (const { name } of streams.list()) await streams.remove(name)
}

async function enableAuth(cluster: SmallCluster) {
  const { auth } = cluster.node
  await auth.userAdd('root', { password: 'secret' })
  await auth.userGrantRole('root', 'root')
  await auth.enable()
  await cluster.node.streams.set('nitro/audit', { retainMs: 10_000 })
  cluster.login = { user: 'root', password: 'secret' }
}

const nameCaches = { 'NameCache.entries': 1_000 }
const loginCaches = { 'TokenCache.known': 10_000, 'PasswordCache.known': 10_000 }
/** Each has a record, so that its OIDC tokens are refused. Members keep a hash and a checksum of each record. */
const deletedUsers = {
  'records av': 10_000,
  'Auth.revocations': 10_000,
  'HashedRecords.stored': 10_000,
  'RecordChecksums.maps[]': 10_000,
}

/** The copy keeps the cache of tokens from holding the result. */
const actingAs = async (node: Node, token: string) => node.as({ ...(await node.auth.principalOf(token)) })

export const uses: Record<string, Use> = {
  keys: {
    async run({ client: { store }, name, signal }) {
      await store.putIfAbsent(name, '0', { signal })
      await Promise.all(
        [1, 2, 3].map((by) => store.update(name, (entry) => `${entry!.json<number>() + by}`, { signal })),
      )
      await store.txn().then(put(name, '1')).commit({ signal })
      await store.history(name, { signal })
    },
    remove: removeKeys,
  },
  'keys that expire': {
    async run({ client: { store }, name }) {
      await store.put(name, '1', { ttlMs })
      await store.putIfAbsent(name, '2', { ttlMs })
    },
  },
  'keys whose time to live slides': {
    async run({ client: { store }, name }) {
      const day = { ttlMs: 86_400_000 }
      await store.put(name, '1', day)
      await store.update(name, () => '2', day)
      await store
        .txn()
        .then(put(name, '3', day))
        .commit()
      await store.put(name, '4', { ttlMs })
    },
  },
  counters: {
    run: ({ client: { store }, name }) => Promise.all([1, 2, 3].map((by) => store.add(name, by, { ttlMs }))),
  },
  'keys that are deleted before they expire': {
    run: ({ client: { store }, name }) => store.put(name, '1', { ttlMs: 10_000 }),
    remove: removeKeys,
  },
  'keys that are deleted 30 days before they expire': {
    run: ({ client: { store }, name }) => store.put(name, '1', { ttlMs: 30 * 86_400_000 }),
    remove: removeKeys,
    // Each round leaves a lease that no quota counts. `memory.test.ts` checks that a limit on memory bounds them.
    bounds: { 'records l': 256, 'RecordChecksums.maps[]': 10_000 },
  },
  'leases and sessions': {
    async run({ client, name, signal, atEnd }) {
      const { id } = await client.leases.grant({ ttlMs })
      await client.store.put(name, '', { lease: id })
      await client.leases.keepAlive(id)
      const session = await client.session({ ttlMs, signal })
      await client.store.put(name, '', { lease: session.lease })
      atEnd(() => session.close())
    },
  },
  locks: {
    async run({ client: { sync }, name, signal, atEnd }) {
      const options = { ttlMs, signal }
      await Promise.all([1, 2].map(() => sync.withLock(name, ignore, { ...options, maxHoldMs: 86_400_000 })))
      const held = [
        await sync.lock(name, options),
        await sync.readLock(name, options),
        await sync.semaphore(name, { ...options, permits: 2 }),
      ]
      for (const lock of held) atEnd(() => lock.unlock())
    },
  },
  'waits for a lock that are given up': {
    async run({ client: { sync }, name, signal, atEnd }) {
      const lock = await sync.lock(name, { ttlMs })
      expect(await sync.tryLock(name, { ttlMs })).toBeUndefined()
      await failsWith('Timeout', sync.lock(name, { ttlMs, signal, waitMs: 1 }))
      await failsWith('Timeout', sync.lock(name, { ttlMs, signal, waitMs: 50 }))
      atEnd(() => lock.unlock())
    },
  },
  'tries of a lock that are aborted': {
    async run({ client: { sync }, cluster, name, atEnd }) {
      const lock = await sync.lock(name, { ttlMs })
      const request = new AbortController()
      cluster.world.time.endOfTurn(() => request.abort())
      await failsWith('AbortError', sync.tryLock(name, { ttlMs, signal: request.signal }))
      atEnd(() => lock.unlock())
    },
  },
  elections: {
    async run({ client: { sync }, name, signal, atEnd }) {
      const leader = await sync.leader(name, { ttlMs, signal })
      const successor = sync.leader(name, { ttlMs, signal }).then((next) => next.resign())
      successor.catch(ignore)
      await leader.proclaim('here')
      const views = sync.observe(name, { signal })
      await views.next()
      atEnd(() => Promise.all([leader.resign(), successor, views.return!()]))
    },
  },
  'barriers and latches': {
    async run({ client: { sync }, name, signal, atEnd }) {
      const barrier = sync.barrier(name)
      await barrier.raise()
      await failsWith('Timeout', barrier.pass({ signal, waitMs: 20 }))
      const latch = sync.latch(name, { count: 1 })
      await Promise.all([latch.wait({ signal }), latch.countDown()])
      atEnd(() => Promise.all([barrier.pass({ signal }), barrier.lift()]))
    },
    async remove({ client: { sync } }) {
      for (const one of await sync.barriers())
        await (one.kind === 'latch'
          ? sync.latch(one.name, { count: one.count }).reset()
          : sync.barrier(one.name).lift())
    },
  },
  'double barriers': {
    async run({ client: { sync }, name, signal, atEnd }) {
      const both = await Promise.all([1, 2].map(() => sync.enter(name, { count: 2, ttlMs, signal })))
      atEnd(() => Promise.all(both.map((one) => one.leave({ signal }))))
    },
  },
  schedules: {
    run: ({ client: { sync }, name, signal, atEnd }) =>
      new Promise((resolve, onError) => {
        const job = sync.once({ name, everyMs: 200, ttlMs, signal, onError }, resolve)
        atEnd(() => job.stop())
      }),
    async remove({ client: { sync } }) {
      for (const { name } of await sync.jobs()) await sync.removeJob(name)
    },
  },
  assignments: {
    run: ({ client: { sync }, name, signal, atEnd }) =>
      new Promise((resolve, onError) => {
        const member = sync.assign({ group: name, items: ['x', 'y'], ttlMs, signal, onError }, resolve)
        atEnd(() => member.leave())
      }),
  },
  watches: {
    async run({ client: { store }, name, signal, atEnd }) {
      const watches = [store.watch({ key: name, signal }), store.watch({ prefix: name, progressMs: 1_000 })]
      await Promise.all(watches.map(({ opened }) => opened))
      const { revision } = await store.put(name, '1')
      watches.push(store.watch({ key: name, fromRevision: revision }))
      await Promise.all(watches.map(first))
      store.watch({ key: name, signal }).close()
      const mirror = await store.collection(`${name}/`).mirror({ signal })
      for (const open of [...watches, mirror]) atEnd(() => open.close())
    },
    remove: removeKeys,
  },
  documents: {
    async run({ client: { store }, name, signal, atEnd }) {
      const document = await store.doc(name, { signal })
      document.presence.set({ name })
      await document.change((doc) => doc.text('body').insert(0, 'hello')).anchored({ signal })
      atEnd(() => document.close())
    },
    remove: removeDocuments,
  },
  presences: {
    async run({ client: { store }, name, atEnd }) {
      const [one, other] = [await store.presence(name), await store.presence(name)]
      one.set({ name })
      await new Promise((resolve) => other.watch(resolve))
      for (const open of [one, other]) atEnd(() => open.close())
    },
  },
  streams: {
    async run({ client: { streams }, name, signal }) {
      const stream = `default/${name}`
      await streams.append(stream, [
        { value: 'now', id: name },
        { value: 'tomorrow', delayMs: 86_400_000 },
      ])
      await streams.begin(stream, name, 1)
      const { next } = await streams.read(stream, { from: 1, signal })
      await streams.move(stream, name, [{ partition: 0, next }])
      streams.read(stream, { from: next, waitMs: 5_000, signal }).catch(ignore)
    },
    remove: removeStreams,
  },
  consumers: {
    bounds: nameCaches,
    run: ({ app, name, signal, atEnd }) =>
      new Promise((resolve, reject) => {
        const stream = app.stream<string>(name, { partitions: 1 })
        const handle = ({ value }) => (value === 'good' ? resolve(value) : Promise.reject(new Error(value)))
        const consumer = stream.consume(name, handle, { from: 'latest', attempts: 2, order: 'key', ttlMs })
        consumer
          .ready()
          .then(() => stream.append(['bad', 'good'], { key: name, signal }))
          .catch(reject)
        atEnd(() => consumer.close())
      }),
    remove: removeStreams,
  },
  records: {
    bounds: nameCaches,
    async run({ app, name }) {
      const table = app.records<{ name: string }>(name, { indexes: ['name'] })
      await table.put('lasting', { name })
      await table.put('expiring', { name }, { ttlMs })
      await first(table.find({ where: { name } }))
    },
    async remove({ app }) {
      for (const table of await app.tables()) await app.removeTable(table)
    },
  },
  logins: {
    bounds: loginCaches,
    prepare: enableAuth,
    async run({ client, cluster: { node }, name }) {
      await client.store.get(name)
      const { token } = await node.auth.authenticate('root', 'secret', { address: name })
      const user = await actingAs(node, token)
      await user.sync.withLock(name, ignore, { ttlMs })
      ;(await user.store.presence(name)).close()
    },
  },
  users: {
    bounds: { ...loginCaches, ...deletedUsers },
    prepare: enableAuth,
    async run({ client: { auth }, cluster: { node }, name }) {
      await auth.userAdd(name, { password: 'secret' })
      await auth.roleAdd(name)
      await auth.roleGrantPermission(name, { access: 'read', key: name })
      await auth.userGrantRole(name, name)
      await failsWith('AuthFailed', node.auth.authenticate(name, 'mistyped'))
      const { token } = await node.auth.authenticate(name, 'secret')
      await (await actingAs(node, token)).store.get(name)
    },
    async remove({ client: { auth } }) {
      for (const user of await auth.userList()) if (user !== 'root') await auth.userDelete(user)
      for (const role of await auth.roleList()) if (role !== 'root') await auth.roleDelete(role)
    },
  },
}
