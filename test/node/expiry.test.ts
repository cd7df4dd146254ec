/** Expiring keys, counters and contended updates on whole nodes, also through restarts. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { createLeases, createStore, key, put, txn } from '../../src/store/index.ts'
import { World } from './world.ts'

const dayMs = 86_400_000
const all = (length, run) => Promise.all(Array.from({ length }, (_, n) => run(n)))
const increment = (entry) => String(Number(entry?.text() ?? 0) + 1)
let world
let nodes

async function form(count, options = {}) {
  world.usual = { consensus: 'raft', ...options }
  nodes = await world.form(...['a', 'b', 'c', 'd'].slice(0, count))
  await world.pass(500)
  return nodes[0]
}

async function remainingMs({ store, leases }, name) {
  return (await leases.timeToLive((await store.get(name)).lease)).remainingMs
}

beforeEach(() => void (world = new World()))
afterEach(async () => {
  await Promise.all(nodes.map((node) => node.close()))
  world.stop()
})

describe.each([
  ['raft', 3],
  ['bft', 4],
])('on %s', (consensus, count) => {
  test('a put with a time to live is one command, and so is an add', async () => {
    const { engine } = await form(count, { consensus })
    const sent = []
    const command = (...args) => (sent.push(args[1]), engine.command(...args))
    const store = createStore({ command }, world.clientPorts)
    await store.put('k', 'v', { ttlMs: 1000 })
    await store.putIfAbsent('k', 'v', { ttlMs: dayMs })
    expect(await store.add('n', 2, { ttlMs: 1000 })).toMatchObject({ value: 2, remainingMs: 1000 })
    expect(sent).toEqual(['write', 'txn', 'write'])
    await world.pass(3500)
    expect([(await nodes[1].store.range()).count, await nodes[1].leases.list()]).toEqual([0, []])
  })

  test.each(['together', 'one by one'])('members that stop %s keep the time that a granted lease ran', async (how) => {
    const { leases, store } = await form(count, { consensus })
    await store.put('k', 'v', { lease: (await leases.grant({ ttlMs: 60_000 })).id })
    // Closing a node that has written makes an entry anyway.
    await Promise.all(nodes.map((node) => node.close()))
    const beforeMs = await remainingMs(await form(count, { consensus }), 'k')
    await world.pass(8000)
    if (how === 'together') await Promise.all(nodes.map((node) => node.close()))
    else
      for (const node of nodes.toSorted((a, b) => (a.status().role === 'leader') - (b.status().role === 'leader')))
        await node.close()
    await world.pass(10_000)
    const passedMs = beforeMs - (await remainingMs(await form(count, { consensus }), 'k'))
    expect(passedMs).toBeGreaterThanOrEqual(8000)
    expect(passedMs).toBeLessThan(12_000)
  })
})

test('a quiet node stores its time twice a minute, but only while something waits for it', async () => {
  const node = await form(1)
  const entriesIn = async (ms) => {
    const before = node.status().appliedIndex
    await world.pass(ms)
    return node.status().appliedIndex - before
  }
  expect(await entriesIn(31_000)).toBe(0)
  await node.store.put('k', 'v', { ttlMs: dayMs })
  expect(await entriesIn(61_000)).toBe(2)
})

test('keys that expire together do not wait for a tick each', async () => {
  const { store } = await form(1, { limits: { leaseExpiriesPerEntry: 2 } })
  await all(100, (n) => store.put(`k${n}`, 'v', { ttlMs: 1000 }))
  await world.pass(1300)
  expect((await store.range()).count).toBe(0)
})

test('at a full quota a key can still slide, a new one is refused, and locks work', async () => {
  const { admin, store, sync } = await form(1)
  await store.put('k', 'v', { ttlMs: 30_000 })
  await admin.configure({ quotaKeys: 2 })
  await all(5, () => store.put('k', 'v', { ttlMs: 30_000 }))
  await expect(store.add('n', 1, { ttlMs: 1000 })).rejects.toMatchObject({ code: 'NoSpace' })
  expect(await sync.withLock('l', () => 'held')).toBe('held')
})

test('add needs permission to read and to write', async () => {
  const node = await form(1)
  const { auth } = node
  for (const name of ['root', 'ada']) {
    await auth.userAdd(name, { password: 'secret' })
    await auth.roleAdd(name)
    await auth.userGrantRole(name, name)
  }
  for (const access of ['read', 'write', 'readwrite']) await auth.roleGrantPermission('ada', { access, key: access })
  await auth.enable()
  const { store } = node.as(await auth.principalOf((await auth.authenticate('ada', 'secret')).token))
  for (const name of ['read', 'write'])
    await expect(store.add(name, 1)).rejects.toMatchObject({ code: 'PermissionDenied' })
  expect((await store.add('readwrite', 1)).value).toBe(1)
})

describe('a time to live and a counter', () => {
  test('only the puts that run leave a lease, and all leases are listed', async () => {
    const { engine, store } = await form(1)
    const expiring = (name) => put(name, 'v', { ttlMs: 5000 })
    const inner = txn().if(key('x').exists()).then(expiring('b')).else(expiring('c'))
    await store.txn().then(expiring('a'), inner).else(expiring('d')).commit()
    await store.put('e', 'v', { ttlMs: 5000 })
    await expect(store.put('f', '', { ttlMs: 5000, ignoreValue: true })).rejects.toMatchObject({ code: 'NotFound' })
    await world.pass(100)
    const { entries } = await store.range()
    expect(entries.map((entry) => entry.keyText())).toEqual(['a', 'c', 'e'])
    expect(await createLeases(engine, world.time, 2).list()).toEqual(entries.map(({ lease }) => lease))
  })

  test('writes that are repeated at another member succeed once', async () => {
    await form(3)
    const client = await world.connect('a', 'b', 'c')
    await client.store.put('k', 'v')
    await world.pass(1000)
    const leader = nodes.find((node) => node.status().role === 'leader')
    for (const name of 'abc'.replace(leader.status().name, '')) world.network.partition(leader.status().name, name)
    const writes = [client.store.add('n', 1), client.store.put('k', 'v', { ttlMs: dayMs })]
    expect((await Promise.all(writes))[0].value).toBe(1)
    await client.close()
  })

  test('concurrent adds of three members get a sum each, and keep the first expiry', async () => {
    const { store } = await form(3)
    await store.add('n', 0, { ttlMs: 60_000 })
    const results = await all(60, (n) => nodes[n % 3].store.add('n', 1, { ttlMs: dayMs }))
    expect(results.map(({ value }) => value).sort((a, b) => a - b)).toEqual(await all(60, (n) => n + 1))
    expect(results.every((one) => one.remainingMs > 50_000 && one.remainingMs <= 60_000)).toBe(true)
  })
})

describe('update', () => {
  test('1,000 concurrent calls succeed, in two attempts each', async () => {
    const { store } = await form(1)
    const results = await all(1000, () => store.update('n', increment))
    expect(Math.max(...results.map(({ attempts }) => attempts))).toBe(2)
    expect((await store.get('n')).text()).toBe('1000')
  })

  test('a long queue at the leader does not starve the followers', async () => {
    const { store } = await form(3)
    const leader = nodes.find((node) => node.status().role === 'leader')
    for (const from of 'abc') for (const to of 'abc'.replace(from, '')) world.network.delay(from, to, 2)
    await Promise.all(
      nodes.map((node) => all(node === leader ? 300 : 1, () => node.store.update('n', increment, { attempts: 50 }))),
    )
    expect((await store.get('n')).text()).toBe('302')
  })

  test('a function that updates its own key during its turn does not wait for itself', async () => {
    const { store } = await form(1)
    let calls = 0
    const nesting = async (entry) => {
      if (++calls === 2) await all(3, () => store.update('n', increment))
      return increment(entry)
    }
    await Promise.all([increment, nesting, increment].map((change) => store.update('n', change)))
    expect((await store.get('n')).text()).toBe('6')
  })

  test('calls that are aborted or throw in the queue let the others go on, whatever they did to their record', async () => {
    const { store } = await form(1)
    const stop = new AbortController()
    const aborting = (entry) => (entry && stop.abort({ code: 'aborted' }), increment(entry))
    const throwing = (entry) => {
      if (entry === undefined) return '1'
      entry.value.fill(0x39)
      throw Object.assign(new Error(), { code: 'thrown' })
    }
    const calls = [[increment], [aborting], [increment, { signal: stop.signal }], [throwing], [increment]]
    const outcomes = calls.map((args) =>
      store.update('n', ...args).then(
        ({ entry }) => entry.text(),
        ({ code }) => code,
      ),
    )
    expect(await Promise.all(outcomes)).toEqual(['1', '2', 'aborted', 'thrown', '3'])
  })

  test.each([
    { callers: 200, takesMs: 100, seats: 3 },
    { callers: 20, takesMs: 300, seats: 20 },
    { callers: 150, takesMs: 10, seats: 150 },
  ])(
    '$callers functions of $takesMs ms, of which $seats write, all end in time',
    async ({ callers, takesMs, seats }) => {
      const { store } = await form(1)
      const book = (entry) => world.pass(takesMs).then(() => (entry?.version === seats ? undefined : increment(entry)))
      await all(callers, () => store.update('n', book))
      expect((await store.get('n')).text()).toBe(String(seats))
    },
  )

  test('takes every value that put takes', async () => {
    const { store } = await form(1)
    const value = 'x'.repeat(1_200_000)
    await store.putIfAbsent('k', value)
    expect((await store.update('k', () => `${value}y`)).entry.value.length).toBe(1_200_001)
    expect(
      (
        await store
          .txn()
          .if(key('k').value.eq(`${value}y`))
          .commit()
      ).succeeded,
    ).toBe(true)
  })
})
