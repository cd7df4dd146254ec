/** The effect of the store's range and expiry options, and which objects callers may still pass as options. */
import { expect, test } from 'vitest'
import { del, get, keys, openNode, plainSync, put, range as rangeOp } from '../../src/index.ts'
import { service } from '../../src/platform/service/index.ts'
import { StreamFixture } from '../service/streams/fixture.ts'

// The store loads these on demand, and virtual time would run away meanwhile.
await Promise.all([import('../../src/documents/index.ts'), import('../../src/store/updates.ts')])

/** Runs a test with a client of a virtual cluster that holds the keys a/1, a/2 and b. */
async function withClient(run): Promise<void> {
  const fixture = await StreamFixture.begin()
  const instance = await fixture.startApp()
  await fixture.answer(Promise.all(['a/1', 'a/2', 'b'].map((key) => instance.client.store.put(key, 'v'))))
  await fixture.answer(run(instance.client, { ...instance, node: fixture.world.node('n1') }))
}

const invalid = { code: 'InvalidArgument' }

// https://github.com/prisma/orm/issues/20169
test.each(
  [
    [{}],
    [{ prefix: '' }],
    [{ start: '' }],
    [{ start: '\0' }],
    [{ start: '', end: 'b' }],
    [{ start: undefined, end: 'b' }],
    [{ start: 'a/2', end: undefined }],
    [{ all: 'false' }],
    [{ all: true, prefix: 'a/' }],
    [{ all: true, prefix: undefined }],
    [{ prefx: 'a/' }],
    [{ prefix: undefined }],
    [{ key: undefined }],
    [{ key: null }],
    [{ start: '', end: undefined }],
    [{ id: 7 }],
    [{ id: undefined }],
    [{ prefix: '', owner: 'ada' }],
    [{}, { prefix: 'a/' }],
    [[]],
    [Promise.resolve({ prefix: 'a/' })],
    [/^a/],
    [new Set(['b'])],
    [{ start: 'a', lt: 'b' }],
    [{ key: 'a', range_end: 'b' }],
    [{ key: 'a/1', prefix: 'a/' }],
    [{ prefix: 'a/', limit: 1 }],
    [{ prefix: 'a/' }, { dryRun: true }],
  ].map(([range, options]) => ({ range, options })),
)('a delete of $range with $options is refused', ({ range, options }) =>
  withClient(async ({ store }) => {
    await expect(store.deleteRange(range, options)).rejects.toMatchObject(invalid)
    expect(() => del(range, options)).toThrow(expect.objectContaining(invalid))
    expect((await store.range()).count).toBe(3)
  }),
)

test('a commit refuses a time to live, unless its options are evidently shared', () =>
  withClient(async ({ store }) => {
    const commit = (options) => store.txn().then(put('c', 'v')).commit(options)
    await expect(commit({ ttlMs: 5000 })).rejects.toMatchObject(invalid)
    expect(await store.get('c')).toBeUndefined()
    expect((await commit({ ttl: 5000, timeoutMs: 1000 })).succeeded).toBe(true)
  }))

test('the advice for an exclusive start or an inclusive end selects the same keys', () =>
  withClient(async ({ store }) => {
    await expect(store.range({ gt: 'a/1' })).rejects.toThrow("give key + '\\0' to begin after")
    await expect(store.range({ lte: 'a/2' })).rejects.toThrow("give key + '\\0' to end with")
    expect((await store.range({ start: 'a/1\0', end: 'a/2\0' })).count).toBe(1)
  }))

test.each([Promise.resolve({ n: 9 }), new Map([['n', 9]]), new URLSearchParams('n=9')])(
  'find refuses %o as where',
  (where) =>
    withClient(async (_, { app }) => {
      const find = async () => {
        const found = app.records('r', { indexes: ['n'] }).find({ where })
        return found[Symbol.asyncIterator]().next()
      }
      await expect(find()).rejects.toThrow('where must be an object')
    }),
)

test('jobs and assignments refuse a session or maxHoldMs', () =>
  withClient(async (client) => {
    const session = await client.session()
    expect(() => client.sync.once({ name: 'j', everyMs: 1000, maxHoldMs: 60_000 }, () => {})).toThrow('runTimeoutMs')
    expect(() => client.sync.assign({ group: 'g', items: ['i'], session }, () => {})).toThrow('end it with signal')
  }))

const first = (items) => items[Symbol.asyncIterator]().next()

// https://github.com/prisma/orm/issues/8231
test.each([undefined, null])('a selector or condition that is %s is refused', (missing) =>
  withClient(async ({ store, sync, streams, trust }, { node }) => {
    const users = store.collection('users/')
    const calls = {
      prefix: [
        (options) => store.range(options),
        (options) => first(store.entries(options)),
        (options) => store.watch(options).opened,
        (options) => first(store.follow(options)),
        (options) => first(store.docs(options)),
        (options) => store.keepDocs(options),
        (options) => first(users.list(options)),
        (options) => users.watch(options),
        (options) => first(streams.list(options)),
        (options) => sync.list(options),
        (options) => sync.jobs(options),
        (options) => sync.barriers(options),
        rangeOp,
        keys,
      ],
      key: [(options) => store.range(options), (options) => store.watch(options).opened, rangeOp, keys],
      start: [keys],
      end: [keys],
      id: [(options) => users.watch(options)],
      namespace: [(options) => sync.list(options), (options) => sync.jobs(options)],
      group: [(options) => streams.status('a/s', options)],
      guard: [(options) => streams.move('a/s', 'g', [], options), (options) => streams.moved('a/s', 'g', [], options)],
      createRevision: [async (options) => (await store.updates('y')).append(Uint8Array.of(0, 0), options)],
      token: [(options) => plainSync().unlock('l', options)],
      user: [(options) => trust.invite(options), (options) => node.trust.invite(options)],
      service: [(options) => trust.invite(options)],
    }
    for (const [name, all] of Object.entries(calls)) {
      for (const call of all)
        await expect((async () => call({ [name]: missing }))(), String(call)).rejects.toThrow(`${name} is ${missing};`)
    }
  }),
)

test('a read takes an empty prefix, and undefined as a cursor, a bound or a limit', () =>
  withClient(async ({ store }) => {
    const unset = { start: undefined, end: undefined, limit: undefined, revision: undefined }
    for (const query of [unset, { ...unset, prefix: '' }]) {
      expect((await store.range(query)).entries).toHaveLength(3)
      expect((await first(store.entries(query))).value.keyText()).toBe('a/1')
    }
    expect((await first(store.collection('c/').list(unset))).done).toBe(true)
  }))

test('a transaction deletes every key if it says so', () =>
  withClient(async ({ store }) => {
    const { results } = await store
      .txn()
      .then(del({ all: true }))
      .commit()
    expect(results[0].deleted).toBe(3)
  }))

test('half of an emoji is refused in names, where it would make two names one', () =>
  withClient(async ({ store, auth, sync }, { app }) => {
    const name = 'tag/😀'.slice(0, 5)
    await auth.roleAdd('r')
    for (const call of [
      () => store.put(name, 'v'),
      () => first(store.docs({ prefix: name })),
      () => store.doc(name),
      () => sync.lock(name),
      () => auth.roleGrantPermission('r', { access: 'read', key: name }),
      () => app.call('s', 'e', 1, { idempotencyKey: name }),
    ])
      await expect(call()).rejects.toThrow('has a lone surrogate')
  }))

test('a key or an entry selects one key, and an empty range selects all', () =>
  withClient(async ({ store }) => {
    const entry = await store.get('a/1')
    expect((await store.range({ key: 'b' })).count).toBe(1)
    expect((await store.range({ start: undefined })).count).toBe(3)
    expect(
      (
        await store
          .txn()
          .if(keys({ key: 'c' }).missing())
          .commit()
      ).succeeded,
    ).toBe(true)
    const followed = store.follow(entry)
    expect((await followed.next()).value.entries).toHaveLength(1)
    await store.put('b', 'other')
    const { deleted, revision } = await store.deleteRange(entry)
    expect(deleted).toBe(1)
    expect((await followed.next()).value.revision).toBe(revision)
    expect((await store.deleteRange({ all: true })).deleted).toBe(2)
  }))

test('options that stand in the range of a delete or follow are honoured', () =>
  withClient(async ({ store }) => {
    const range = { prefix: 'a/', signal: AbortSignal.abort('stop') }
    await expect(store.deleteRange(range)).rejects.toBe('stop')
    await expect(store.follow(range).next()).rejects.toBe('stop')
  }))

test('ttlMs expires what is written with it', () =>
  withClient(async ({ store, leases, session, sync }, { app, pause }) => {
    const options = { ttlMs: 2_000 }
    await store.put('t/put', 'v', options)
    await store.putIfAbsent('t/absent', 'v', options)
    await store.update('b', () => 'v', options)
    await store.put('t/lease', 'v', { lease: (await leases.grant(options)).id })
    await app.records('r').put('i', Uint8Array.of(1), options)
    expect((await session(options)).ttlMs).toBe(2_000)
    expect((await leases.timeToLive((await sync.lock('l', options)).lease)).grantedMs).toBe(2_000)
    await store
      .txn()
      .then(put('t/txn', 'v', options))
      .commit()
    await expect(store.doc('d', options)).rejects.toThrow('leases.grant')
    await expect(store.put('k', 'v', { ...options, lease: 1 })).rejects.toMatchObject(invalid)
    expect((await store.range({ start: 'b' })).count).toBe(5)
    await pause(5_000)
    expect((await store.range({ start: 'b' })).count).toBe(0)
    expect(await app.records('r').get('i')).toBeUndefined()
  }))

test('a duration without its unit is refused, and the error names the right option', () =>
  withClient(async ({ store, leases, session, sync, trust }) => {
    const nothing = () => undefined
    const calls = {
      ttl: [
        (options) => store.put('k', 'v', options),
        (options) => store.put('k', 'v', { ...options, ttlMs: undefined }),
        (options) => store.putIfAbsent('k', 'v', options),
        (options) => store.update('k', nothing, options),
        (options) => store.collection('c/').putIfAbsent('k', 1, options),
        (options) => put('k', 'v', options),
        (options) => leases.grant(options),
        (options) => session(options),
        (options) => sync.lock('l', options),
        (options) => trust.invite(options),
      ],
      wait: [(options) => sync.lock('l', options), (options) => sync.barrier('b').pass(options)],
      maxHold: [(options) => sync.lock('l', options), (options) => plainSync().lock('l', options)],
      every: [(options) => sync.once({ name: 'j', ...options }, nothing)],
      grace: [(options) => sync.assign({ group: 'g', items: [], ...options }, nothing)],
    }
    for (const [name, all] of Object.entries(calls)) {
      for (const call of all)
        await expect((async () => call({ [name]: 3_600 }))()).rejects.toThrow(`${name}Ms? It takes milliseconds`)
    }
    await expect(sync.lock('l', { wait: false })).rejects.toThrow('use waitMs')
  }))

test('an update may take longer than its time to live', () =>
  withClient(async ({ store }, { pause }) => {
    const { entry } = await store.update('b', () => pause(4_000).then(() => 'new'), { ttlMs: 1_000 })
    expect(entry.lease).toBeGreaterThan(0)
  }))

test('locks, jobs and waits keep to durations in Ms', () =>
  withClient(async ({ sync }, { pause }) => {
    const timeout = { code: 'Timeout', details: { waitMs: 100 } }
    let runs = 0
    sync.once({ name: 'job', everyMs: 500 }, () => runs++)
    const lock = await sync.lock('l', { maxHoldMs: 2_000 })
    await expect(sync.lock('l', { waitMs: 100 })).rejects.toMatchObject(timeout)
    expect(await sync.tryLock('l', { waitMs: 5_000 })).toBeUndefined()
    await expect(sync.latch('l', { count: 1 }).wait({ timeoutMs: 100 })).rejects.toMatchObject(timeout)
    await expect(sync.enter('e', { count: 2, waitMs: 100 })).rejects.toMatchObject(timeout)
    await expect(sync.latch('l', { count: 1, signal: AbortSignal.abort('stop') }).wait()).rejects.toBe('stop')
    await pause(3_000)
    expect(lock.state).toBe('lost')
    expect(runs).toBeGreaterThan(3)
  }))

test.each([
  { EX: 60 },
  { expireIn: 60 },
  { expiration: { type: 'EX', value: 60 } },
  { ttlSeconds: 60 },
  { NX: true },
  { KEEPTTL: true },
  { ifVersion: null },
  { leaseId: 1 },
  { timeout: '5s' },
  { deadline: 1 },
  { prev: 1 },
  new AbortController().signal,
  () => undefined,
  true,
  60,
  'NX',
])('a put with %o writes nothing', (options) =>
  withClient(async ({ store }) => {
    await expect(store.put('k', 'v', options)).rejects.toMatchObject(invalid)
    expect(await store.get('k')).toBeUndefined()
  }),
)

test('a mistake neither widens a permission nor removes a whole stream', () =>
  withClient(async ({ auth, streams }, { node }) => {
    await auth.roleAdd('r')
    for (const range of [
      { key: undefined, rangeEnd: '\0' },
      { key: 'a/', prefix: true },
      { key: 'a', end: 'b' },
      { key: '\0', rangeEnd: '\0', only: 'a/' },
    ]) {
      for (const one of [auth, node.auth])
        await expect(one.roleGrantPermission('r', { access: 'read', ...range })).rejects.toMatchObject(invalid)
    }
    for (const options of [{ group: undefined }, { groupId: 'g' }])
      await expect(streams.remove('a/s', options)).rejects.toMatchObject(invalid)
  }))

test('a typed client refuses a bare limit, but not the index of map(), and a broadcast refuses a selector', () =>
  withClient(async (_, { app }) => {
    const { e } = app.client(service('s', { e: {} }))
    await expect(e(1, 5_000)).rejects.toThrow('a call takes an object')
    for (const outcome of await Promise.allSettled([1, 2].map(e))) expect(outcome.reason.code).toBe('ServiceNotFound')
    await expect(app.broadcast('t', 1, { where: () => false })).rejects.toMatchObject(invalid)
  }))

test('the nested options of a node are checked', async () => {
  await expect(openNode({ sizes: { logSegmentByte: 1024 } })).rejects.toThrow('did you mean logSegmentBytes?')
  await expect(openNode({ companyLogins: { issuer: 'https://issuer.invalid', aud: 'a' } })).rejects.toThrow(
    'needs audience',
  )
})

test('a configuration, a context, an entry, a session or a lock may serve as options', () =>
  withClient(async ({ store, sync, leases, session: openSession }) => {
    const session = await openSession()
    const granted = await leases.grant({ ttlMs: 60_000 })
    const shared = [
      { env: 'test', port: '80', url: 'u', tls: true, release: 3, state: 'on', limits: {}, level: 'info', token: 't' },
      { signal: session.signal, deadline: 1, timeout: 5, timeoutMs: 5_000, session, NX: false, expires: undefined },
      { prefix: 'a/', limit: 5, consistency: 'committed', prev: true, keysOnly: 1, waitMs: 100 },
      { signal: session.signal, deadline: new Date(0), user: 'ada', headers: {}, labels: {}, wait() {}, timeout() {} },
      new Request('http://localhost/'),
      await store.get('b'),
      session,
      { ...session },
      { ...granted, lease: granted.id },
      await sync.lock('outer'),
    ]
    for (const options of shared) {
      await store.put('k', 'v', options)
      await store.update('k', () => 'w', options)
      await store
        .txn()
        .then(put('k', 'x', options))
        .commit(options)
      expect((await store.get('k', options)).lease).toBe(options.lease ?? 0)
      await store.range({ ...options })
      await store.delete('k', options)
      await (await sync.lock('l', options)).unlock(options)
      await sync.barrier('b').raise(options)
    }
  }))

test('null, false and the index of map() are no options', () =>
  withClient(async ({ store }) => {
    await store.put('b', 'new', false)
    expect((await store.get('b', null)).text()).toBe('new')
    await store
      .txn()
      .then(...['b'].map(get), ...['a/1', 'a/2'].map(del))
      .commit()
    expect(await Promise.all(['a/1', 'b'].map(store.get, store))).toEqual([undefined, await store.get('b')])
    expect(await Promise.all(['a/1', 'b'].map(store.delete, store))).toMatchObject([{ deleted: 0 }, { deleted: 1 }])
    await expect(store.get('b', 1)).rejects.toMatchObject(invalid)
  }))

test.each([
  ['once', { name: 'job', everyMs: 1_000 }],
  ['assign', { group: 'workers', items: ['a'] }],
])('%s reports a request that takes longer than timeoutMs', (method, options) =>
  withClient(async ({ sync }) => {
    let resolve
    const promise = new Promise((done) => (resolve = done))
    const member = sync[method]({ ...options, timeoutMs: 0.001, onError: resolve }, () => resolve({ code: 'none' }))
    expect(await promise).toMatchObject({ code: 'Timeout' })
    await member[Symbol.asyncDispose]()
  }),
)

test.each(['leader', 'semaphore'])('%s refuses ifAvailable instead of waiting', (method) =>
  withClient(async ({ sync }) => {
    await expect(sync[method]('s', { permits: 1, ifAvailable: true })).rejects.toThrow('waitMs: 0')
  }),
)

test.each([
  { order: 'desc' },
  { limt: 1 },
  { recursive: true },
  { offset: 2 },
  { descending: true },
  { reverse: 'false' },
  { rev: 1 },
  { prefx: 'a/' },
  { match: 'a*' },
  { minModRevison: 2 },
])('a range with %o is refused', (options) =>
  withClient(({ store }) => expect(store.range(options)).rejects.toMatchObject(invalid)),
)

test('a duration of null is absent, and one that is no number is refused', () =>
  withClient(async ({ store, sync }) => {
    await store.put('k', 'v', { ttl: null, ttlMs: null })
    expect((await store.get('k')).lease).toBe(0)
    await sync.lock('l', { ttlMs: null, maxHoldMs: null })
    await expect(sync.lock('m', { waitMs: '5s' })).rejects.toThrow('waitMs must be a number, not string')
  }))

test('a session closes and a lock is released as the listener of a signal, but a callback is refused', () =>
  withClient(async (client) => {
    const session = await client.session()
    await client.store.put('k', 'v', { lease: session.lease })
    await expect(session.close(() => undefined)).rejects.toMatchObject(invalid)
    await session.close('SIGTERM')
    expect(await client.store.get('k')).toBeUndefined()
    await (await client.sync.lock('l')).unlock('SIGTERM', 15)
    expect(await client.sync.tryLock('l')).toBeDefined()
  }))

test('a barrier refuses a time limit that no timer can keep, and takes Infinity for none', () =>
  withClient(async ({ sync }) => {
    await expect(sync.barrier('b').pass({ timeoutMs: 0 })).rejects.toThrow('timeoutMs is 0')
    await expect(sync.barrier('b').pass({ waitMs: 2 ** 31 })).rejects.toThrow('waitMs is 2147483648')
    expect(() => sync.barrier('b', { timeoutMs: 0 })).toThrow('timeoutMs is 0')
    await sync.barrier('b', { timeoutMs: Infinity }).pass({ waitMs: Infinity })
  }))

test('a mistake neither widens an invite nor allows plain text', async () => {
  await withClient(async ({ trust }) => {
    for (const options of [{ maxUses: 1 }, { expiresIn: 60 }])
      await expect(trust.invite({ service: 'a/s', ...options })).rejects.toThrow('did you mean')
  })
  await expect(openNode({ insecure: 'false' })).rejects.toThrow('insecure must be true or false')
})

test('a misspelt namespace gives no second holder, and a waitMs that is used up no endless wait', () =>
  withClient(async ({ sync }) => {
    const refused = { code: 'InvalidArgument' }
    await sync.lock('l', { namespace: 'a' })
    await expect(sync.tryLock('l', { namespce: 'a' })).rejects.toMatchObject(refused)
    for (const waitMs of [0, -5])
      await expect(sync.latch('g', { count: 2 }).wait({ waitMs })).rejects.toMatchObject({ code: 'Timeout' })
  }))

test('a waitMs of 0 checks once, and succeeds if there is nothing to wait for', () =>
  withClient(async ({ sync, store }) => {
    const [once, timeout] = [{ waitMs: 0 }, { code: 'Timeout', details: { waitMs: 0 } }]
    const [latch, barrier] = [sync.latch('l', { count: 1 }), sync.barrier('b')]
    await latch.countDown()
    await latch.wait(once)
    await barrier.pass(once)
    await barrier.raise()
    await expect(barrier.pass(once)).rejects.toMatchObject(timeout)
    await expect(sync.enter('e', { count: 2, ...once })).rejects.toMatchObject(timeout)
    await sync.enter('alone', { count: 1, ...once })
    const [early, last] = await Promise.all([1, 2].map(() => sync.enter('e', { count: 2 })))
    await expect(early.leave(once)).rejects.toMatchObject(timeout)
    await last.leave(once)
    const receipt = (await store.doc('d')).change((doc) => doc.counter('n').add(1))
    await expect(receipt.anchored(once)).rejects.toMatchObject(timeout)
    expect(await receipt.anchored()).toEqual(await receipt.anchored(once))
  }))

test('the index of map() is no option of a collection', () =>
  withClient(async ({ store }) => {
    const [users, ids] = [store.collection('users/'), ['ada', 'bob']]
    await users.put('bob', 2)
    expect(await Promise.all(ids.map(users.get))).toMatchObject([undefined, { value: 2 }])
    expect(await Promise.all(ids.map(users.delete))).toMatchObject([{ deleted: 0 }, { deleted: 1 }])
  }))
