/**
 * One run with members whose programs differ: a call differs, members lose power, an operator chooses a state, and members
 * lose power again. Seeds take the splits and the methods in turn.
 */
import { signChoice } from '../../../src/replica/index.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { operatorKey } from '../../../src/testing/ports/keys.ts'
import { DivergenceChecker } from './checker.ts'
import { DifferingWorld, differingMethods } from './world.ts'

interface Split {
  readonly variants: readonly number[]
  /** The members that must raise the alarm. The other honest members that run must go on. */
  readonly doubtful: readonly string[]
  /** This member is down during the call, and needs a snapshot afterwards. */
  readonly down?: string
  readonly liar?: string
}

const splits: Readonly<Record<'raft' | 'bft', readonly Split[]>> = {
  raft: [
    { variants: [0, 1, 2], doubtful: ['n1', 'n2', 'n3'] },
    { variants: [0, 0, 1], doubtful: ['n3'] },
    { variants: [0, 1, 2], doubtful: ['n1', 'n2'], down: 'n3' },
    { variants: [0, 1], doubtful: ['n1', 'n2'] },
    { variants: [0, 0, 1, 1, 2], doubtful: ['n1', 'n2', 'n3', 'n4', 'n5'] },
    { variants: [0, 0, 0, 1, 1], doubtful: ['n4', 'n5'] },
    { variants: [0, 0, 0], doubtful: [], down: 'n3' },
  ],
  bft: [
    { variants: [0, 0, 0, 0], doubtful: [], liar: 'n4' },
    { variants: [0, 1, 2, 0], doubtful: ['n1', 'n2', 'n3'], liar: 'n4' },
    { variants: [0, 0, 1, 1], doubtful: ['n1', 'n2', 'n3', 'n4'] },
    { variants: [0, 0, 0, 1], doubtful: ['n4'] },
    { variants: [0, 0, 0, 0], doubtful: [], liar: 'n4', down: 'n3' },
    { variants: [0, 1, 2, 3], doubtful: ['n1', 'n2', 'n3'], down: 'n4' },
    { variants: [0, 1, 2, 3], doubtful: ['n1', 'n2', 'n3', 'n4'] },
  ],
}

const noticeMs = 2_000

/** The violations of one run. */
export async function differingPrograms(seed: number, consensus: 'raft' | 'bft'): Promise<readonly string[]> {
  const split = splits[consensus][seed % splits[consensus].length] as Split
  const { variants, doubtful, down, liar } = split
  const method = differingMethods[seed % differingMethods.length] as string
  const world = new DifferingWorld(variants, {
    seed,
    consensus,
    // With a short log, a snapshot of the majority would end the alarm of a member that has stopped.
    sizes: down === undefined ? { logRetainEntries: 10_000, logRetainBytes: 1 << 20 } : {},
    liars: liar === undefined ? {} : { [liar]: 'false hashes' },
  })
  const { cluster } = world
  const random = cluster.random.split('differences')
  const checker = new DivergenceChecker(world)
  const healthy = cluster.names.filter((name) => name !== down && !doubtful.includes(name))
  await world.start()
  if (down !== undefined) cluster.crash(down)
  await callDifferently(world, method, random.chance(0.5))
  for (const name of doubtful) checker.hasAlarm(name, method)
  for (const name of healthy) await checker.serves(name, 'no false alarm')

  if (down !== undefined) await world.restart(down)
  for (const name of doubtful.filter(() => random.chance(0.5))) {
    await world.restart(name)
    checker.hasAlarm(name, method)
  }
  await world.supervise(5_000)
  for (const name of doubtful) checker.hasAlarm(name, method)
  if (checker.violations.length > 0) return checker.violations
  for (const name of doubtful) await checker.refuses(name, healthy.length > 0)
  for (const name of healthy) await checker.serves(name, 'no false alarm')
  if (checker.violations.length > 0) return checker.violations

  const chosen = random.pick(healthy.length > 0 ? healthy : doubtful)
  const value = method === 'key' ? `${variants[cluster.names.indexOf(chosen)]}` : undefined
  if (doubtful.length > 0) await choose(world, chosen, random)
  await cluster.run(random.between(0, 150))
  if (random.chance(0.5)) await world.restart(random.pick(cluster.names))
  await checker.converges(value)
  for (const name of cluster.names) cluster.crash(name)
  cluster.startAll()
  await checker.converges(value)
  checker.onlyStopped(healthy.length > 0 ? doubtful : [])
  return checker.violations
}

/** Makes the differing call among others, and lets the time pass in which it must be noticed. */
async function callDifferently(world: DifferingWorld, method: string, staysBusy: boolean): Promise<void> {
  const { cluster } = world
  const { programs } = world.node('n1')
  const call = (name: string): Promise<unknown> => programs.call('shop', name, null).catch(() => undefined)
  for (let count = 0; count < 40; count++) await cluster.answer(call('same'))
  await cluster.answer(Promise.all(['same', method, 'revoke', 'same'].map(call)))
  // The next call makes the session forget the differing result.
  void call('same')
  const untilMs = cluster.time.nowMs + noticeMs
  while (staysBusy && cluster.time.nowMs < untilMs) {
    void call('same')
    await cluster.run(20)
  }
  await world.supervise(Math.max(1, untilMs - cluster.time.nowMs))
}

async function choose(world: DifferingWorld, member: string, random: SeededRandom): Promise<void> {
  const { cluster } = world
  const { admin } = world.node(random.pick(cluster.names))
  if (cluster.consensus === 'raft') return cluster.answer(admin.chooseState(member))
  if (random.chance(0.5)) {
    const { clusterId } = await admin.card()
    const signed = signChoice(clusterId, { member, timeMs: 1 }, operatorKey.sign)
    return cluster.answer(admin.chooseState(member, { signed }))
  }
  for (const name of cluster.names) {
    if (world.node(name).status().divergence !== undefined)
      await cluster.answer(world.node(name).admin.chooseState(member))
    await world.supervise(random.between(0, 2_000))
  }
}
