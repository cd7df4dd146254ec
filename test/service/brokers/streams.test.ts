/** Streams of apps on an adapter: what is refused, and what holds while requests fail and processes die. */
import { describe, expect, test } from 'vitest'
import { NitroError, below, utf8 } from '../../../base/index.ts'
import { upTo } from '../../../src/platform/service/conformance/messaging-trial.ts'
import { earliest, setUp } from './apps.ts'

describe('what an adapter cannot promise', () => {
  test('a handler that uses context.txn() is refused before any event, as is appended()', () => {
    const { orders } = setUp().start()
    expect(() => orders.consume('billing', (_, context) => context.txn().commit(), earliest)).toThrow(
      /can't commit together with keys/,
    )
    expect(() => orders.appended(1)).toThrow(/Call append\(\) with an id/)
  })

  test('a transaction that is begun elsewhere stops the consumer, and no event is blamed for it', async () => {
    const { start, until, log, time, read } = setUp()
    const begin = (context) => context.txn()
    await time.until(start().orders.append(1))
    for (const round of upTo(6)) {
      start().orders.consume('billing', (_, context) => begin(context), { ...earliest, attempts: 1 })
      await until(() => log.length > round)
      await time.pass(100)
    }
    expect(log).toEqual(upTo(6).map(() => expect.stringMatching(/^a consumer has ended: .*uses context.txn\(\)/)))
    const { app, orders } = start()
    expect(await read(app.stream('orders.dead.billing'))).toEqual([])
    expect((await time.until(orders.status())).groups).toEqual([{ name: 'billing', position: 1, lag: 1 }])
  })

  test('lists are refused unless they may be split, and delays without a way to remove events', async () => {
    const { start, time, read } = setUp()
    const { orders } = start(undefined, { remove: undefined })
    await expect(time.until(orders.append([1, 2]))).rejects.toThrow(/one by one/)
    await expect(time.until(orders.append(1, { delayMs: 5 }))).rejects.toThrow(/can't remove events/)
    await time.until(start(undefined, { splitsLists: true }).orders.append([3, 4]))
    const partly = start(undefined, { splitsLists: true })
      .app.stream('orders')
      .append([5, new Uint8Array(200_000)])
    await expect(time.until(partly)).rejects.toMatchObject({ code: 'ValueTooLarge', executed: 'maybe' })
    expect((await read(orders)).map(({ value }) => value)).toEqual([3, 4, 5])
  })
})

describe('an app whose broker is away', () => {
  test('starts if the broker comes within timeoutMs, and otherwise says why not', async () => {
    const { start, time } = setUp()
    await time.until(start(() => (time.monotonicMs() < 5_000 ? 'refused' : undefined)).app.start())
    await expect(time.until(start(() => 'refused').app.start())).rejects.toThrow('the broker is away')
    const beforeMs = time.monotonicMs()
    const connect = () => Promise.reject(new NitroError('AuthFailed', 'wrong password'))
    await expect(time.until(start(undefined, { connect }).app.start())).rejects.toThrow('wrong password')
    expect(time.monotonicMs()).toBe(beforeMs)
  })

  test('names the reason when an append times out, and leaves no timer when it closes', async () => {
    const { start, time } = setUp()
    let isAway = false
    const { app, orders } = start(() => (isAway ? 'refused' : undefined))
    orders.consume('billing', () => {}, earliest)
    await time.until(orders.append(1, { delayMs: 60_000 }))
    await time.pass(2_000)
    isAway = true
    await expect(time.until(orders.append(2))).rejects.toMatchObject({
      code: 'Timeout',
      message: expect.stringMatching(/the broker is away/),
    })
    await time.until(app.close())
    await time.pass(10)
    expect(time.pending).toBe(0)
  })
})

describe('a group on an adapter', () => {
  test('shares its partitions evenly, and hands them over without repeating an event', async () => {
    const { start, time } = setUp()
    const handled: [number, number][] = []
    const { orders } = start()
    const consumers = []
    for (const member of upTo(4)) {
      consumers.push(start().orders.consume('billing', ({ value }) => handled.push([member, value]), earliest))
      await time.until(Promise.all(upTo(80).map((at) => orders.append(80 * member + at))))
      await time.pass(2_000)
    }
    await time.until(consumers[0].close())
    await time.pass(2_000)
    await time.until(Promise.all(upTo(80).map((at) => orders.append(320 + at))))
    await time.pass(1_000)
    expect(handled.map(([, value]) => value).sort((a, b) => a - b)).toEqual(upTo(400))
    expect([1, 2, 3].map((member) => handled.slice(320).filter(([one]) => one === member).length).sort()).toEqual([
      20, 30, 30,
    ])
  })

  test('aborts the handler of a consumer that is cut off before another takes over, and ignores its late write', async () => {
    const { start, until, time } = setUp()
    const steps: string[] = []
    let isCut = false
    const first = start((method) => (isCut ? (method === 'save' ? { delayMs: 30_000 } : 'refused') : undefined))
    const handler = ({ value }, { signal }) => {
      if (value === 1) return
      isCut = true
      return new Promise((resolve) => signal.addEventListener('abort', () => resolve(steps.push('aborted'))))
    }
    first.orders.consume('billing', handler, earliest)
    await time.until(Promise.all([1, 2].map((value) => first.orders.append(value, { key: 'a' }))))
    await until(() => isCut)
    const { orders } = start()
    orders.consume('billing', ({ value }) => steps.push(`handled ${value}`), earliest)
    await time.pass(35_000)
    expect(steps).toEqual(['aborted', 'handled 1', 'handled 2'])
    expect((await time.until(orders.status())).groups[0].lag).toBe(0)
  })

  test('makes a dead letter of an event that kills its consumers', async () => {
    const { start, until, time, read } = setUp()
    const { app, orders } = start()
    const tried: number[] = []
    await time.until(Promise.all([1, 2].map((value) => orders.append(value, { key: 'a' }))))
    for (const round of upTo(4)) {
      const victim = start()
      victim.orders.consume('billing', ({ value }) => (tried.push(value) && value === 1 ? victim.kill() : undefined), {
        ...earliest,
        attempts: 3,
        ttlMs: 1_000,
      })
      await until(() => tried.length > round)
    }
    expect(tried).toEqual([1, 1, 1, 2])
    expect((await read(app.stream('orders.dead.billing')))[0].burial.reason).toMatch(/its process ended/)
  })

  test('begins anew with a stream that was removed, and warns of events that retention has dropped', async () => {
    const { start, until, time, broker, log } = setUp()
    const { app, orders } = start()
    const handled: number[] = []
    const consumer = orders.consume('billing', ({ value }) => handled.push(value), { from: 'latest' })
    await time.until(Promise.all([1, 2].map((value) => orders.append(value, { key: 'a' }))))
    await until(() => handled.length === 2)
    broker.logs.clear()
    await time.pass(2_000)
    await time.until(orders.append(3))
    await until(() => handled.length === 3)
    await time.until(consumer.close())
    await time.until(app.stream('orders', { retainMs: 1_000 }).append(4))
    await time.pass(2_000)
    orders.consume('billing', ({ value }) => handled.push(value), earliest)
    await until(() => /retention has dropped/.test(log.join()))
    expect(handled).toEqual([1, 2, 3])
  })

  test.each([1, 2, 3])(
    'loses no event and keeps the order of keys while requests fail and apps die (seed %i)',
    async (seed) => {
      const { start, until, time, random, read } = setUp(seed)
      const fault: Fault = () =>
        (['refused', 'unanswered', { delayMs: below(random, 400) }] as const)[below(random, 40)]
      const handled = new Set<number>()
      const join = () => {
        const member = start(fault)
        const handler = ({ value }) => {
          if (below(random, 10) === 0) throw new Error('not now')
          handled.add(value)
        }
        member.orders.consume('billing', handler, {
          ...earliest,
          attempts: 1_000,
          ttlMs: 3_000,
          order: seed === 1 ? 'partition' : 'key',
        })
        return member
      }
      const members = [join(), join()]
      const { orders } = start(fault)
      for (const round of upTo(8)) {
        const values = upTo(30).map((at) => 30 * round + at)
        await time.until(
          Promise.all(
            values.map((value) =>
              orders.append(value, { key: `key-${value % 10}`, delayMs: value % 10 < 3 ? 2_000 : 0 }),
            ),
          ),
        )
        const leaving = members.shift()
        void (round % 2 === 0 ? leaving.kill() : leaving.app.close())
        members.push(join())
      }
      await until(() => handled.size === 240)
      const byKey = (a: number, b: number) => (a % 10) - (b % 10)
      expect([...handled].sort(byKey)).toEqual(upTo(240).sort(byKey))
      expect((await read(orders)).map(({ value }) => value).sort(byKey)).toEqual(upTo(240).sort(byKey))
    },
  )
})

describe('a group whose broker has lost or gained data', () => {
  test.each([
    ['before the stream has grown', 0],
    ['while the stream ends before its offsets', 3],
    ['after the stream has passed its offsets', 40],
  ])('handles every event that follows a restore, if it starts %s', async (_, early) => {
    const { start, time, broker, log } = setUp()
    const { orders } = start()
    const handled: number[] = []
    const consume = () => orders.consume('billing', ({ value }) => handled.push(value), earliest)
    const append = async (values: number[], key?: string) => {
      for (const value of values) await time.until(orders.append(value, { key }))
    }
    const first = consume()
    await append(upTo(10))
    const backup = structuredClone(broker.logs)
    // Most partitions move on without an event of their own.
    await append(upTo(20), 'a')
    await time.pass(15_000)
    await time.until(first.close())
    for (const [name, stored] of backup) broker.logs.set(name, stored)
    handled.length = 0
    const values = upTo(50).map((at) => 100 + at)
    await append(values.slice(0, early))
    const second = consume()
    await time.pass(2_000)
    await append(values.slice(early))
    await time.pass(2_000)
    await time.until(second.close())
    consume()
    await time.pass(2_000)
    expect(handled.sort((a, b) => a - b)).toEqual(values)
    expect(log.join()).toMatch(/a group goes back/)
  })

  test.each([2, 20])('handles all %i events that follow a loss in an outage shorter than its ttlMs', async (count) => {
    const { start, time, broker } = setUp()
    const { orders } = start()
    const handled: number[] = []
    let isAway = false
    const { orders: consumed } = start(() => (isAway ? 'refused' : undefined))
    consumed.consume('billing', ({ value }) => handled.push(value), earliest)
    await time.until(orders.append(0))
    const backup = structuredClone(broker.logs)
    for (const value of upTo(10)) await time.until(orders.append(value, { key: 'a' }))
    await time.pass(2_000)
    isAway = true
    await time.pass(1_000)
    for (const [name, stored] of backup) broker.logs.set(name, stored)
    handled.length = 0
    isAway = false
    const values = upTo(count).map((at) => 100 + at)
    for (const value of values) await time.until(orders.append(value, { key: 'a' }))
    await time.pass(3_000)
    expect(handled).toEqual(values)
  })

  test('handles the events that follow a restore to before its beginning', async () => {
    const { start, time, broker } = setUp()
    const { orders } = start()
    const handled: number[] = []
    const consume = () => orders.consume('billing', ({ value }) => handled.push(value), { from: 'latest' })
    await time.until(orders.append(1))
    const backup = structuredClone(broker.logs)
    await time.until(orders.append(2))
    const first = consume()
    await time.until(first.ready().then(() => first.close()))
    for (const [name, stored] of backup) broker.logs.set(name, stored)
    await time.until(orders.append(3))
    consume()
    await time.pass(2_000)
    expect(handled).toEqual([3])
  })

  test('makes a dead letter of an event that has the sequence of a lost one', async () => {
    const { start, time, broker, read } = setUp()
    const { app, orders } = start()
    for (const value of [1, 2]) {
      await time.until(orders.append(value, { key: 'a' }))
      const consumer = orders.consume('billing', () => Promise.reject(new Error('no')), { ...earliest, attempts: 1 })
      await time.pass(2_000)
      await time.until(consumer.close())
      Object.assign(broker.logs.get('default/orders'), { next: 1, events: [] })
    }
    expect((await read(app.stream('orders.dead.billing'))).map(({ value }) => value)).toEqual([1, 2])
  })

  test.each([0, 600_000])('goes on at its offsets when only its members are lost, after %i ms', async (ageMs) => {
    const { start, until, time, broker, log } = setUp()
    const orders = start().app.stream<number>('orders', { partitions: 1 })
    const handled: number[] = []
    const consume = () => orders.consume('billing', ({ value }) => handled.push(value), earliest)
    if (ageMs > 0) {
      const old = consume()
      await time.pass(ageMs)
      await time.until(old.close())
    }
    const consumer = consume()
    await time.until(orders.append(1))
    await until(() => handled.length === 1)
    await time.until(consumer.close())
    broker.values.delete([...broker.values.keys()].find((key) => key.endsWith('.members')))
    consume()
    await time.until(orders.append(2))
    await time.pass(2_000)
    expect({ handled, log }).toEqual({ handled: [1, 2], log: [] })
  })

  test('does not count towards the limit once it is removed', async () => {
    const { start, time, broker } = setUp()
    const { orders } = start()
    const consume = (group: string) => time.until(orders.consume(group, () => {}, earliest).ready())
    await consume('billing')
    const [key, { version }] = [...broker.values].find(([name]) => name.endsWith(' groups'))
    const names = ['billing', ...upTo(999).map((at) => `removed-${at}`)]
    broker.values.set(key, { value: utf8(JSON.stringify({ format: 1, value: names })), version })
    await consume('shipping')
    expect((await time.until(orders.status())).groups.map(({ name }) => name)).toEqual(['billing', 'shipping'])
  })

  test("makes a dead letter of another program's message that is too large to copy", async () => {
    const { start, until, time, broker, read } = setUp()
    const { app } = start()
    const orders = app.stream<number>('orders', { partitions: 1 })
    await time.until(Promise.all([1, 2].map((value) => orders.append(value, { key: 'a' }))))
    Object.assign(broker.logs.get('default/orders').events[0], { value: new Uint8Array(100_001) })
    const handled: number[] = []
    orders.consume('billing', ({ value }) => handled.push(value), earliest)
    await until(() => handled.includes(2))
    expect(await read(app.stream('orders.dead.billing'))).toMatchObject([
      { value: null, burial: { sequence: 1, reason: expect.stringMatching(/too large to copy/) } },
    ])
  })
})

describe('delayed events on an adapter', () => {
  test('enter in the order of their due times, also those that fell due while no app ran', async () => {
    const { start, until, time, random } = setUp()
    const first = start()
    const delays = upTo(300).map(() => 5_000 + below(random, 50))
    await time.until(
      Promise.all(
        delays.map((ms, at) =>
          first.app.stream('orders').append([[at, new Uint8Array(2_000)]], { key: 'a', at: new Date(ms) }),
        ),
      ),
    )
    void first.kill()
    await time.pass(20_000)
    const handled: number[] = []
    start().orders.consume('billing', ({ value }) => handled.push(value[0]), earliest)
    await until(() => handled.length === 300)
    expect(handled).toEqual(upTo(300).sort((a, b) => delays[a] - delays[b]))
  })

  test('enter when they are due, although they have the sequences of events that a short outage has lost', async () => {
    const { start, time, broker, read } = setUp()
    let isAway = false
    const { orders } = start(() => (isAway ? 'refused' : undefined))
    for (const value of [1, 2, 3]) await time.until(orders.append(value, { delayMs: 3_600_000 }))
    await time.pass(2_000)
    isAway = true
    Object.assign(broker.logs.get('default/orders+delayed'), { next: 1, events: [] })
    await time.pass(2_000)
    isAway = false
    await time.until(orders.append(4, { delayMs: 1_000 }))
    await time.pass(12_000)
    expect((await read(orders)).map(({ value }) => value)).toEqual([4])
  })

  test('keep their ids for as long as they wait', async () => {
    const { start, time, broker, read } = setUp()
    const { orders } = start()
    for (const value of [1, 2]) {
      await time.until(orders.append(value, { id: 'job', delayMs: 10_000 }))
      await time.pass(5_000)
      for (const { ids } of broker.logs.values()) ids.clear()
    }
    await time.pass(2_000)
    for (const { ids } of broker.logs.values()) ids.clear()
    await time.pass(10_000)
    expect((await read(orders)).map(({ value }) => value)).toEqual([1])
  })
})

test('a broadcast is repeated only if it was surely not sent, and a subscriber logs what it drops', async () => {
  const { broker, time, log, start } = setUp()
  const fates = ['refused', 'refused', undefined, 'unanswered'] as const
  let count = 0
  const heard: unknown[] = []
  const { app } = start(
    undefined,
    {},
    { broadcasts: broker.broadcasts((method) => (method === 'publish' ? fates[count++] : undefined)) },
  )
  await time.until(app.subscribe('notices', (message) => heard.push(message)).start())
  await time.until(app.broadcast('notices', 1))
  await expect(time.until(app.broadcast('notices', 2))).rejects.toMatchObject({ executed: 'maybe' })
  for (const { receive } of [...broker.subscribers, ...broker.subscribers])
    receive({ payload: new Uint8Array(1), contentType: 'image/png', headers: new Map() })
  await time.pass(1_000)
  expect(heard).toEqual([1, 2])
  expect(log).toEqual([expect.stringMatching(/was dropped: .*image\/png/)])
})
