import { expect, test } from 'vitest'
import type { App, Context } from '../../src/platform/service/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { firstDifference } from '../../src/testing/runtime/trace.ts'
import { simulate } from '../simulator/simulation.ts'
import type { AppProcess } from '../../src/testing/index.ts'
import type { Cluster } from '../simulator/cluster/cluster.ts'
import { climates } from './mutants/climates.ts'

async function formed(seed: number): Promise<Cluster> {
  const three = cluster(3, { seed, keepEvents: 10_000 })
  three.startAll()
  await three.until(() => three.converged(), 10_000)
  return three
}

/** An instance of the service `greeter` whose responses name its process. */
function greeter(three: Cluster, name: string): AppProcess {
  return three.app(name, {
    name: 'greeter',
    setUp: (app) =>
      app.handle({
        hello: ({ name: whom }: { name: string }) => `Hello ${whom} from ${name}`,
        buy: async ({ item }: { item: string }, { txn }: Context) => {
          await txn(`${item} is yours`).then().commit()
          return 'nobody gets this'
        },
      }),
  })
}

test('an app in the simulator is found and called by name, and another instance takes over when it is killed', async () => {
  const three = await formed(1)
  const [one, two, caller] = [greeter(three, 'g1'), greeter(three, 'g2'), three.app('caller')]
  for (const process of [one, two, caller]) await three.answer(process.start())
  const hello = (): Promise<string> => three.answer(caller.app.call<string>('greeter', 'hello', { name: 'Ada' }))
  expect(await hello()).toMatch(/^Hello Ada from g[12]$/)
  one.kill()
  await three.run(10)
  expect([await hello(), await hello()]).toEqual(['Hello Ada from g2', 'Hello Ada from g2'])
  expect(() => one.app).toThrow(/does not run/)
  await three.answer(one.start())
  two.kill()
  await three.run(10)
  expect(await hello()).toBe('Hello Ada from g1')
  expect(three.violations.found).toEqual([])
})

test('an app that is stopped drains first, and one that is paused answers late', async () => {
  const three = await formed(2)
  let finish = (): void => undefined
  const slow = three.app('slow', {
    setUp: (app) => app.handle({ wait: () => new Promise((resolve) => (finish = () => resolve('done'))) }),
  })
  const caller = three.app('caller')
  for (const process of [slow, caller]) await three.answer(process.start())
  const answer = caller.app.call('app', 'wait')
  await three.run(100)
  const stopped = slow.stop()
  await three.run(1_000)
  expect(slow.running).toBe(true)
  slow.pause()
  finish()
  await three.run(1_000)
  slow.resume()
  expect(await three.answer(answer)).toBe('done')
  await three.answer(stopped)
  expect(slow.running).toBe(false)
})

test('an app that cannot start says why, and can be started again', async () => {
  const three = await formed(6)
  const [one, other] = [8080, 8080].map((listen, at) => {
    const setUp = (app: App): App => app.handle({ hello: () => 'hello' })
    return three.app(`app${at}`, { listen, setUp })
  }) as [AppProcess, AppProcess]
  await three.answer(one.start())
  await expect(three.answer(other.start())).rejects.toMatchObject({ code: 'AddressInUse' })
  expect([one.address, other.running]).toEqual(['127.0.0.1:8080', false])
  one.kill()
  await three.answer(other.start())
  expect(other.address).toBe('127.0.0.1:8080')
  const broken = three.app('broken', { setUp: () => Promise.reject(new TypeError('no settings')) })
  await expect(three.answer(broken.start())).rejects.toThrow('no settings')
  const killed = other.stop().then(() => one.start())
  await three.answer(killed)
  const starting = broken.start()
  broken.kill()
  await expect(three.answer(starting)).rejects.toMatchObject({ code: 'Closed' })
})

test('handlers of an app that drains can still store, and call others for the first time', async () => {
  const three = await formed(5)
  const other = three.app('other', { name: 'other', setUp: (app) => app.handle({ ask: () => 'an answer' }) })
  const draining = three.app('draining', {
    name: 'draining',
    setUp: (app, { scheduler }) =>
      app.handle({
        async work(_: unknown, { txn }: Context) {
          await new Promise<void>((resolve) => void scheduler.after(500, resolve))
          await txn().then().commit()
          return app.call('other', 'ask')
        },
      }),
  })
  const caller = three.app('caller')
  for (const process of [other, draining, caller]) await three.answer(process.start())
  const answer = caller.app.call('draining', 'work')
  await three.run(100)
  const stopped = draining.stop()
  expect(await three.answer(answer)).toBe('an answer')
  await three.answer(stopped)
})

test('the network can be cut between two apps only, and between an app and the cluster only', async () => {
  const three = await formed(3)
  const [one, caller] = [greeter(three, 'g1'), three.app('caller')]
  for (const process of [one, caller]) await three.answer(process.start())
  const hello = (): Promise<string> =>
    three.answer(caller.app.call<string>('greeter', 'hello', { name: 'Bo' }, { timeoutMs: 2_000 }))
  await hello()
  three.partition('caller', 'g1')
  await three.run(10)
  await expect(hello()).rejects.toMatchObject({ code: 'Unavailable', executed: 'no' })
  three.heal()
  await three.run(5_000)
  three.partition('g1', three.names)
  expect(await hello()).toBe('Hello Bo from g1')
  await three.run(20_000)
  await expect(hello()).rejects.toMatchObject({ code: 'ServiceNotFound' })
  three.healAll()
  await three.run(12_000)
  expect(await hello()).toBe('Hello Bo from g1')
})

test('one seed gives one run of apps, too', async () => {
  const run = async (): Promise<Cluster> => {
    const three = await formed(4)
    const [one, two, caller] = [greeter(three, 'g1'), greeter(three, 'g2'), three.app('caller')]
    for (const process of [one, two, caller]) await three.answer(process.start())
    for (let i = 0; i < 20; i++) {
      const options = i % 2 === 0 ? {} : { idempotencyKey: `${i >> 2}` }
      const item = { item: `${i >> 2}` }
      const answer = await three.answer(caller.app.call('greeter', i % 2 === 0 ? 'hello' : 'buy', item, options))
      if (i % 2 === 1) expect(answer).toBe(`${i >> 2} is yours`)
      if (i === 9) one.kill()
      await three.run(10)
    }
    await three.answer(two.stop())
    return three
  }
  const [first, second] = [await run(), await run()]
  expect(firstDifference(first.trace, second.trace)).toBeUndefined()
})

test('a queue keeps its jobs while a worker is cut off during a long job', { timeout: 120_000 }, async () => {
  let cutOffs = 0
  for (let seed = 0; seed < 8 && cutOffs === 0; seed++) {
    const { coverage, violations } = await simulate(seed, { knobs: climates.queues })
    expect([violations, coverage['queue: drained and checked']]).toEqual([[], 1])
    cutOffs = coverage['queue: worker cut off during a long job'] ?? 0
  }
  expect(cutOffs).toBeGreaterThan(0)
})
