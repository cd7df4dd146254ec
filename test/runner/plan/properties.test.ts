/**
 * Property tests of the runners' planner, with random deployments and host events: the invariants of each plan, and the
 * state that they converge to.
 */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Host, DesiredState } from '../../../src/platform/runner/codec.ts'
import type { Step } from '../../../src/platform/runner/plan/model.ts'
import { World } from './world.ts'
import type { Instance } from './world.ts'

const hosts: Readonly<Record<string, Partial<Host>>> = {
  a: { labels: { zone: 'east' } },
  b: { labels: { zone: 'east' }, memoryMb: 512 },
  c: {},
}
const services = ['shop', 'mail']
/** The first two work. */
const releases = [1, 2, 3, 4, 5]
const numRuns = 150

const hostName = fc.constantFrom(...Object.keys(hosts))
const serviceName = fc.constantFrom(...services)
const changes: fc.Arbitrary<Partial<DesiredState>> = fc.oneof(
  { weight: 4, arbitrary: fc.record({ release: fc.constantFrom(1, 2, ...releases), running: fc.constant(true) }) },
  { weight: 3, arbitrary: fc.record({ instances: fc.constantFrom(0, 1, 2, 3, 4, 'each host' as const) }) },
  { weight: 1, arbitrary: fc.record({ running: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ single: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ memoryMb: fc.constantFrom(0, 256, 700) }) },
  { weight: 1, arbitrary: fc.record({ on: fc.constantFrom({}, { zone: 'east' }, { zone: 'moon' }) }) },
)
const event = fc.oneof(
  { weight: 6, arbitrary: fc.tuple(fc.constant('want' as const), serviceName, changes) },
  { weight: 1, arbitrary: fc.tuple(fc.constant('remove' as const), serviceName) },
  { weight: 3, arbitrary: fc.tuple(fc.constantFrom('enter' as const, 'leave' as const), hostName) },
  { weight: 1, arbitrary: fc.tuple(fc.constant('drain' as const), hostName, fc.boolean()) },
  { weight: 2, arbitrary: fc.tuple(fc.constant('wait' as const), fc.constantFrom(5_000, 15_000, 60_000)) },
  { weight: 8, arbitrary: fc.tuple(fc.constantFrom('report' as const, 'report' as const, 'settle' as const)) },
  { weight: 1, arbitrary: fc.tuple(fc.constant('elect' as const)) },
)
const events = fc.array(event, { maxLength: 40, size: 'max' })
type Event = typeof event extends fc.Arbitrary<infer One> ? One : never

function play(all: readonly Event[], check?: (world: World, step: Step) => void): World {
  const world = new World(hosts)
  world.fates
    .set(3, { state: 'unbuilt' })
    .set(4, { state: 'crashing', restarts: 3, countedRestarts: 3 })
    .set(5, { state: 'starting' })
  world.onPlan = ({ steps }) => {
    for (const step of steps) check?.(world, step)
  }
  for (const one of all) {
    if (one[0] === 'want') world.want(one[2], one[1])
    else if (one[0] === 'enter') world.enter(one[1], hosts[one[1]])
    else if (one[0] === 'leave' || one[0] === 'remove') world[one[0]](one[1])
    else if (one[0] === 'drain') world.drain(one[1], one[2])
    else if (one[0] === 'wait') world.nowMs += one[1]
    else world[one[0]]()
    world.plan()
  }
  return world
}

/** Returns the instances of a service that a step does not remove. */
function kept(world: World, { name, remove }: Step): Instance[] {
  const isRemoved = (one: Instance): boolean =>
    remove.some(({ instance, host }) => instance === one.instance && host === one.host)
  return world.instances(name).filter((one) => !isRemoved(one))
}

function suits(world: World, name: string, { on }: DesiredState): boolean {
  const labels = world.host(name)?.labels
  return (
    labels !== undefined &&
    !world.isDrained(name) &&
    Object.entries(on).every(([label, value]) => labels[label] === value)
  )
}

async function expectOfEachStep(check: (world: World, step: Step) => void): Promise<void> {
  await fc.assert(
    fc.property(events, (all) => void play(all, check)),
    { numRuns },
  )
}

test('an instance goes only to a host that is there, is not drained, and has its labels and memory', async () => {
  await expectOfEachStep((world, { name, add }) => {
    for (const { host } of add) expect(suits(world, host, world.wanted(name) as DesiredState)).toBe(true)
    for (const [host, { memoryMb = 1_024 }] of Object.entries(hosts)) {
      const there = world.instances().filter((one) => one.host === host)
      expect(there.reduce((sum, one) => sum + one.memoryMb, 0)).toBeLessThanOrEqual(memoryMb)
    }
  })
})

test('no instance is placed beside a single one, nor a single one beside another, and none beyond one more than wanted', async () => {
  await expectOfEachStep((world, step) => {
    const { instances } = world.wanted(step.name) ?? {}
    if (step.add.length === 0) return
    const after = [...kept(world, step), ...step.add.map(({ host, placed }) => ({ host, ...placed }))]
    const there = after.filter(({ host }) => world.host(host) !== undefined)
    if (there.some(({ single }) => single)) expect(there).toHaveLength(1)
    if (typeof instances === 'number') expect(there.length).toBeLessThanOrEqual(instances + 1)
  })
})

test('no ready instance is ended while fewer than wanted are left, unless it is single or its host is drained', async () => {
  await expectOfEachStep((world, step) => {
    const wanted = world.wanted(step.name)
    if (wanted?.running !== true || wanted.single || wanted.instances === 'each host') return
    const before = world.instances(step.name)
    if (before.some(({ single }) => single) || world.progress(step.name)?.goodAs?.single === true) return
    const counts = ({ state, host }: Instance): boolean => state === 'ready' && !world.isDrained(host)
    const left = kept(world, step).filter(counts).length
    expect(left).toBeGreaterThanOrEqual(Math.min(wanted.instances, before.filter(counts).length))
  })
})

const twoOnLostHost: Event[] = [
  ['leave', 'a'],
  ['want', 'shop', { release: 1, running: true }],
  ['report'],
  ['want', 'shop', { instances: 4 }],
  ['report'],
  ['want', 'shop', { on: { zone: 'moon' } }],
  ['leave', 'b'],
  ['wait', 15000],
  ['want', 'shop', { instances: 'each host' }],
]

test('a planner that is elected changes nothing of what the one before has left', async () => {
  await fc.assert(
    fc.property(events, (all) => {
      const world = play(all)
      const before = world.instances()
      world.elect()
      world.plan()
      expect(world.instances()).toEqual(before)
    }),
    { numRuns, examples: [[twoOnLostHost]] },
  )
})

test('once all hosts are back, what is wanted runs, or the good release does, or there is no room', async () => {
  await fc.assert(
    fc.property(events, (all) => {
      const world = play(all)
      for (const [name, facts] of Object.entries(hosts)) world.enter(name, facts)
      world.settle()
      // A working release may have been marked as failed while its host was silent.
      for (const name of services) if ((world.wanted(name)?.release ?? Infinity) <= 2) world.want({}, name)
      world.settle()
      for (let minutes = 0; minutes < 3; minutes++) world.wait(60_000)
      for (const name of services) expectAsWanted(world, name)
    }),
    { numRuns },
  )
})

function expectAsWanted(world: World, name: string): void {
  const [wanted, progress, instances] = [world.wanted(name), world.progress(name), world.instances(name)]
  expect(instances.filter(({ host }) => world.isDrained(host))).toEqual([])
  if (wanted === undefined) return expect([instances, progress]).toEqual([[], undefined])
  if (!wanted.running || wanted.instances === 0) return expect([instances, progress?.state]).toEqual([[], 'done'])
  const suited = Object.keys(hosts).filter((host) => suits(world, host, wanted))
  const { good = 0, goodAs, state, failure } = progress ?? {}
  const mayLackRoom = suited.length === 0 || wanted.memoryMb + (goodAs?.memoryMb ?? 0) > 0
  expect(good).toBeLessThanOrEqual(2)
  if (failure?.code === 'NoRoom') return expect(mayLackRoom).toBe(true)
  expect(state).toBe(wanted.release <= 2 ? 'done' : 'failed')
  if (state === 'failed' && (good === 0 || mayLackRoom)) return undefined
  const isSingle = wanted.single || (state === 'failed' && goodAs?.single === true)
  if (wanted.instances === 'each host' && !isSingle)
    expect(instances.map(({ host }) => host).toSorted()).toEqual(suited)
  else expect(instances).toHaveLength(isSingle ? 1 : Number(wanted.instances))
  for (const one of instances)
    expect([one.release, one.state, suited.includes(one.host)]).toEqual([good, 'ready', true])
  return expect(state === 'failed' || good === wanted.release).toBe(true)
}
