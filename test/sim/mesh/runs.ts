/**
 * Simulates a gossip mesh from a seed. The mesh forms, meets mild faults and then the faults of the seed's kind, and
 * must finally converge and go quiet.
 */
import { messageOf } from '../../../base/index.ts'
import { loudest } from '../../../examples/mesh/loudest.ts'
import { foundMsMax } from './checks.ts'
import type { MeshChecks } from './checks.ts'
import { World } from './world.ts'
import type { CoverageList } from '../../simulator/coverage-table/coverage.ts'

const kinds = { loss, faults, hour }

export type MeshFacts = MeshChecks['facts'] & { readonly kind: keyof typeof kinds; readonly size: number }

export interface MeshRun {
  readonly violations: readonly string[]
  readonly hash: string
  readonly virtualMs: number
  readonly mesh: MeshFacts
  readonly coverage: CoverageList
}

/** Whether a seed has a mesh beside its cluster. */
export function hasMesh(seed: number): boolean {
  return seed % 75 === 7 || isLarge(seed)
}

/** One of each kind in a thousand seeds: the cost grows with the square of the members. */
function isLarge(seed: number): boolean {
  return [200, 501, 800].includes(seed % 1000)
}

export async function simulateMesh(seed: number, size = isLarge(seed) ? 100 : 20): Promise<MeshRun> {
  const kind = seed % 1000 === 800 ? 'hour' : seed % 2 === 0 ? 'loss' : 'faults'
  const world = new World(seed)
  const { checks, time } = world
  try {
    for (let at = 0; at < size; at++) {
      world.start(`m${at}`)
      await world.run(world.random.between(0, 20))
    }
    await world.run(15_000)
    world.isFormed = true
    await mild(world)
    for (const phase of [kinds[kind], calm]) if (checks.violations.length === 0) await phase(world)
  } catch (error) {
    checks.violations.push(`run: ${messageOf(error)}`)
  }
  return {
    violations: checks.violations,
    hash: time.trace.hash,
    virtualMs: time.nowMs,
    mesh: { ...checks.facts, kind, size },
    coverage: checks.coverage.list(),
  }
}

/** Few members publish, so that there is an order to keep. One message in five is long enough to be offered first. */
async function work(world: World, seconds: number): Promise<void> {
  const { random } = world
  for (let left = 2 * seconds; left > 0; left--) {
    const member = random.pick(world.living.filter(({ host }) => !host.paused).slice(0, 10))
    member.gossip.publish('news', String(member.published++).padEnd(random.chance(0.2) ? 4200 : 30))
    if (random.chance(0.5)) member.gossip.show((member.shows = random.chance(0.2) ? undefined : random.u32()))
    await world.run(500)
  }
}

async function mild(world: World): Promise<void> {
  const { checks, random } = world
  const way = random.pick([...world.ways])
  checks.excused = 'nothing'
  world.cut(8_000, (from, to) => from === way.from && to === way.to)
  await work(world, 10)
  checks.excused = 'suspicion'
  world.pause(random.pick(world.living), 4_000)
  await world.run(15_000)
  checks.converged(world.living)
}

/** Everything must arrive while the loss lasts. */
async function loss(world: World): Promise<void> {
  world.checks.excused = 'death'
  world.loss = 0.3
  await work(world, 10)
  await world.run(30_000)
  world.checks.allArrived(world.living)
}

async function hour(world: World): Promise<void> {
  world.loss = 0.05
  for (let round = 0; round < 10; round++) {
    await work(world, 10)
    await world.run(350_000 - foundMsMax)
    await killOne(world)
  }
  world.checks.allArrived(world.living)
}

/** Ends early enough that the run's first message is still retained for a member that restarts. */
async function faults(world: World): Promise<void> {
  const { random, checks } = world
  checks.excused = 'death'
  const side = new Set(world.living.filter(() => random.chance(0.3)))
  const isOneWay = random.chance(0.5)
  world.cut(random.between(3_000, 25_000), (from, to) => side.has(from) !== side.has(to) && (!isOneWay || side.has(to)))
  for (let round = 0; round < 3; round++) {
    const [mute, killed] = [random.pick(world.living), random.pick(world.living)]
    world.cut(random.between(1_000, 20_000), (from) => from === mute)
    world.pause(random.pick(world.living), random.between(1_000, 20_000))
    world.kill(killed)
    await work(world, 2)
    world.start(killed.address)
    shout(world)
  }
  await work(world, 15)
  await world.run(25_000)
  checks.allArrived(world.living)
  checkLoudest(world)
}

async function calm(world: World): Promise<void> {
  const { checks, ways } = world
  world.loss = 0
  shout(world)
  await world.run(20_000)
  checks.converged(world.living)
  checkLoudest(world)
  checks.excused = 'suspicion'
  await killOne(world)
  checks.converged(world.living)
  await world.run(10_000)
  checks.excused = 'nothing'
  for (const way of ways) way.bytes = 0
  await world.run(10_000)
  for (const { from, to, bytes } of ways) checks.idled(`the link from ${from.id} to ${to.id}`, bytes / 10)
}

async function killOne(world: World): Promise<void> {
  const member = world.random.pick(world.living)
  world.kill(member)
  await world.run(foundMsMax)
  world.checks.missed(member, world.living)
}

function shout({ random, living, time }: World): void {
  const running = random.pick(living.filter(({ host }) => !host.paused)).gossip.running(loudest)
  running?.tell((running.state = Math.round(time.nowMs)))
}

function checkLoudest({ living, checks }: World): void {
  const states = new Set(living.map(({ gossip }) => gossip.running(loudest)?.state))
  if (states.size > 1) checks.report('protocols converge', `loudest ends with ${states.size} different numbers`)
}
