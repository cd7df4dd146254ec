/** The runners' planner on a virtual cluster. The test writes the keys that hosts would. */
import { expect, test, vi } from 'vitest'
import { silentLogger, silentMetrics } from '../../../base/index.ts'
import type { MetricName } from '../../../base/index.ts'
import type { Client } from '../../../src/client/index.ts'
import * as run from '../../../src/platform/runner/index.ts'
import type { Progress, Report, DesiredState } from '../../../src/platform/runner/index.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import { host, reportOf, wanted } from './values.ts'

const shop = { namespace: 'default', name: 'shop' }

async function stage(seed: number) {
  const one = cluster(1, { seed, sizes: {}, tickMs: 250, electionTimeoutMs: 2_500 })
  one.startAll()
  await one.until(() => one.converged(), 10_000)
  const { store } = await one.answer(one.client('person').connect())
  const put = (key: string, value: string | Uint8Array) => one.answer(store.put(key, value))
  const placed = async (): Promise<string[]> => {
    const { entries } = await one.answer(store.range({ prefix: run.placedPrefix() }))
    return entries.map((entry) => entry.keyText().slice(run.placedPrefix().length))
  }
  return {
    one,
    store,
    put,
    placed,
    remove: (key: string) => one.answer(store.delete(key)),
    addHost: (name: string) => put(run.hostsPrefix + name, run.bytesOf(host())),
    want: (changes: Partial<DesiredState>, service = shop) => put(run.wantedKey(service), run.bytesOf(wanted(changes))),
    report: (instance: number, on: string, changes: Partial<Report>) =>
      put(run.reportKey({ ...shop, instance, host: on }), run.bytesOf(reportOf(changes))),
    progress: async (service = shop) => (await one.answer(store.get(run.progressKey(service))))?.json<Progress>(),
    async planner(name: string) {
      const process = one.mortalClient(name, [], { followLeader: true })
      const client: Client = await one.answer(process.connect())
      const stop = new AbortController()
      const gauges = new Map<MetricName, number>()
      const metrics = { ...silentMetrics, set: (metric: MetricName, value: number) => void gauges.set(metric, value) }
      const done = run.runPlanner({
        ...process.life,
        client,
        host: name,
        logger: silentLogger,
        metrics,
        signal: stop.signal,
      })
      await one.run(300)
      return { process, client, stop, done, leads: () => gauges.get('nitrostate_runner_is_planner') === 1 }
    },
  }
}

test('one of the planners leads, places what is wanted, and says when it is done; the next leads when it stops', async () => {
  const { one, addHost, want, report, placed, progress, planner, remove } = await stage(1)
  for (const name of ['a', 'b']) await addHost(name)
  const [a, b] = [await planner('a'), await planner('b')]
  expect([a.leads(), b.leads()]).toEqual([true, false])
  const { revision } = await want({ instances: 2 })
  await one.run(200)
  expect(await placed()).toEqual(['a/default/shop/1', 'b/default/shop/2'])
  expect(await progress()).toMatchObject({ revision, state: 'moving', good: 0 })
  a.stop.abort()
  await one.answer(a.done)
  await report(1, 'a', {})
  await report(2, 'b', {})
  await one.run(300)
  expect([a.leads(), b.leads()]).toEqual([false, true])
  expect(await progress()).toMatchObject({ revision, state: 'done', good: 1 })
  await remove(run.wantedKey(shop))
  await one.run(200)
  expect([await placed(), await progress()]).toEqual([[], undefined])
  await one.answer(b.client.close())
  await one.answer(b.done)
})

test('the time in which the cluster is down counts neither against a host nor against a release', async () => {
  const { one, addHost, want, report, placed, progress, planner, remove } = await stage(2)
  for (const name of ['a', 'b']) await addHost(name)
  await planner('a')
  await want({ instances: 2 })
  await one.run(200)
  await report(1, 'a', { state: 'starting' })
  await remove(run.hostsPrefix + 'b')
  await one.run(2_000)
  one.crash('n1')
  await one.run(70_000)
  one.start('n1')
  await one.run(14_000)
  expect(await placed()).toEqual(['a/default/shop/1', 'b/default/shop/2'])
  expect(await progress()).toMatchObject({ state: 'moving' })
  await one.run(30_000)
  expect(await placed()).toEqual(['a/default/shop/1', 'a/default/shop/3', 'b/default/shop/2'])
})

test('a namespace is planned from when it is added until it is removed', async () => {
  const { one, addHost, want, placed, planner, put, remove } = await stage(3)
  await addHost('a')
  await planner('a')
  await want({}, { namespace: 'team', name: 'shop' })
  await one.run(200)
  expect(await placed()).toEqual([])
  await put(`${run.namespacesPrefix}team`, '')
  await one.run(200)
  expect(await placed()).toEqual(['a/team/shop/1'])
  await remove(`${run.namespacesPrefix}team`)
  await one.run(200)
  expect(await placed()).toEqual([])
})

test('junk in any key stops nothing else, and junk in place of what is wanted leaves the instances alone', async () => {
  const { one, addHost, want, placed, progress, planner, put } = await stage(4)
  const other = { namespace: 'default', name: 'other' }
  await addHost('a')
  await planner('a')
  await want({}, other)
  await one.run(200)
  await put(run.wantedKey(other), '{"release":"two"}')
  for (const key of [
    ...[`${run.hostsPrefix}b`, `${run.namespacesPrefix}a/b`, run.progressKey(shop), run.wantedPrefix('default')],
    ...[run.placedKey({ ...shop, instance: 7, host: 'a' }), run.reportKey({ ...shop, instance: 1, host: 'a' })],
  ]) {
    await put(key, '[')
  }
  await addHost('a/b')
  await want({}, { namespace: 'default', name: 'no/name' })
  await want({ instances: 2 })
  await one.run(300)
  expect(await placed()).toEqual(['a/default/other/1', 'a/default/shop/1', 'a/default/shop/2'])
  expect((await progress(other))?.failure?.message).toBe('"release" of what is wanted is missing or wrong')
})

test('in a restored backup nothing is placed until it is resumed', async () => {
  const { one, store, addHost, want, placed, progress, planner, put, remove } = await stage(5)
  await put(run.runsInKey, 'the cluster of the backup')
  await addHost('a')
  await planner('a')
  await want({})
  await one.run(200)
  expect(await placed()).toEqual([])
  expect((await progress())?.failure?.message).toContain('service host resume')
  await remove(run.runsInKey)
  await one.run(200)
  expect(await placed()).toEqual(['a/default/shop/1'])
  expect(await progress()).toMatchObject({ state: 'moving' })
  expect((await one.answer(store.get(run.runsInKey)))?.text()).toBe(one.node('n1')?.status().clusterId)
})

test('a term that goes on in a restored backup stands still, and plans again when that is resumed', async () => {
  const { one, store, addHost, want, placed, planner, put } = await stage(7)
  await addHost('a')
  const { client } = await planner('a')
  const status = await one.answer(client.admin.status())
  vi.spyOn(client.admin, 'status').mockResolvedValue({ ...status, clusterId: 'restored' })
  await put(run.runsInKey, (await one.answer(store.get(run.runsInKey)))?.text() ?? '')
  await want({})
  await one.run(200)
  expect(await placed()).toEqual([])
  await put(run.runsInKey, 'restored')
  await one.run(200)
  expect(await placed()).toEqual(['a/default/shop/1'])
})

test('a plan that is larger than a transaction is written in several', async () => {
  const { one, addHost, want, placed, planner } = await stage(6)
  await addHost('a')
  await want({ instances: 300 })
  for (let number = 0; number < 70; number++) await want({}, { namespace: 'default', name: `s${number}` })
  const { leads } = await planner('a')
  await one.run(300)
  expect([(await placed()).length, leads()]).toEqual([370, true])
})
