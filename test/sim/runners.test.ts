/** Tests the runner's real planner and hosts together, on simulated machines. */
import { expect, test } from 'vitest'
import {
  bytesOf,
  placedKey,
  placedPrefix,
  releaseKey,
  reportedAt,
  runsInKey,
  wantedKey,
} from '../../src/platform/runner/index.ts'
import type { Release, Report, DesiredState } from '../../src/platform/runner/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { RunnerMachine } from '../simulator/cluster/runner-machine.ts'
import { wanted } from '../runner/plan/values.ts'

async function stage(seed: number) {
  const world = cluster(1, { seed, sizes: {}, tickMs: 250, electionTimeoutMs: 2_500 })
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const { store } = await world.answer(world.client('person').connect())
  const machines = [1, 2, 3].map((number) => new RunnerMachine(number, world, {}))
  return {
    world,
    store,
    machines,
    async start(): Promise<void> {
      for (const machine of machines) machine.wake()
      await world.run(1_000)
    },
    async deploy(
      name: string,
      changes: Partial<DesiredState>,
      kind: Release['kind'] = 'port',
      code = 'sound',
    ): Promise<void> {
      const service = { namespace: 'default', name }
      const source = { npm: 'code', integrity: '' }
      const release = bytesOf({ kind, source, env: { CODE: code }, by: 'ada', at: 0 })
      await world.answer(store.put(releaseKey(service, 1), release))
      await world.answer(store.put(wantedKey(service), bytesOf(wanted(changes))))
      await world.run(2_000)
    },
    ready: () => machines.map(({ system }) => system.starts().filter(({ isReady }) => isReady).length),
  }
}

test('a single service whose machine is cut off ends there, and runs elsewhere within 40 s', async () => {
  const { world, machines, start, deploy, ready } = await stage(1)
  await start()
  await deploy('ledger', { single: true })
  expect(ready()).toEqual([1, 0, 0])
  world.partition(machines[0]?.names ?? [], 'n1', 'blackhole')
  await world.run(20_000)
  expect(ready()).toEqual([0, 0, 0])
  await world.run(15_000)
  expect(ready()).toEqual([0, 1, 0])
  expect(world.coverage.count('runner: single service lost its lock')).toBe(1)
  expect(world.violations.found).toEqual([])
})

test('when all machines and the cluster start again after a long time, each host runs what it ran', async () => {
  const { world, store, machines, start, deploy, ready } = await stage(2)
  await start()
  await deploy('shop', { instances: 4 })
  const placed = async (): Promise<number[]> =>
    (await world.answer(store.range({ prefix: placedPrefix() }))).entries.map(({ modRevision }) => modRevision)
  const before = await placed()
  world.crash('n1')
  for (const machine of machines) machine.powerOff()
  await world.run(120_000)
  world.start('n1')
  for (const machine of machines) {
    machine.wake()
    await world.run(12_000)
  }
  expect(ready()).toEqual([2, 1, 1])
  expect(await placed()).toEqual(before)
})

test('the placements of a restored backup start only when it is resumed', async () => {
  const { world, store, start, deploy, ready } = await stage(3)
  await world.answer(store.put(runsInKey, 'the cluster of the backup'))
  await deploy('shop', {})
  const key = placedKey({ namespace: 'default', name: 'shop', instance: 1, host: 'm2' })
  await world.answer(store.put(key, bytesOf({ release: 1, single: false, memoryMb: 0, at: 0 })))
  await start()
  await world.run(5_000)
  expect(ready()).toEqual([0, 0, 0])
  await world.answer(store.delete(runsInKey))
  await world.run(2_000)
  expect(ready()).toEqual([0, 1, 0])
})

test('a worker that has ended while its runner stood still is not taken for ready', async () => {
  const { world, machines, start, deploy } = await stage(4)
  await start()
  for (const { atNext, runner } of machines)
    atNext.start = () => runner.life.enter('signal', 5, () => runner.pauseFor(4_000))
  await deploy('job', { instances: 'each host' }, 'worker', 'exits')
  await world.run(4_000)
  const events = [...world.watched.history.all()].flatMap(([, revision]) => revision.events)
  const reports = events.filter(({ type, key }) => type === 'put' && reportedAt(key) !== undefined)
  const states = new Set(reports.map(({ value }) => (JSON.parse(value) as Report).state))
  expect([states.has('crashing'), states.has('ready')]).toEqual([true, false])
})
