/**
 * Ends all members under load, and starts them with code that has changed under the same version. No answer may
 * change, harmless changes must start, and the earlier code must always bring the cluster back.
 */
import type { Program, Transaction } from '../../../execution/index.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import type { Cluster } from '../../simulator/cluster/cluster.ts'
import { ReplaysKeepAnswers } from './checker.ts'

/** `isEdited` says whether the change shows in the method's source text. The numbers are added to its outcome. */
const changes = {
  none: { isEdited: false, result: 0, stored: 0 },
  harmless: { isEdited: true, result: 0, stored: 0 },
  edited: { isEdited: true, result: 5, stored: 5 },
  'hidden result': { isEdited: false, result: 5, stored: 0 },
  'hidden write': { isEdited: false, result: 0, stored: 5 },
}
type Change = keyof typeof changes
type Ending = 'kill' | 'crash' | 'stop'

/** After a power failure, only changes in the source text are found for certain. */
const changesAfter: Record<Ending, readonly Change[]> = {
  kill: ['harmless', 'edited', 'hidden result', 'hidden write'],
  crash: ['none', 'edited', 'edited'],
  stop: ['harmless'],
}
const rounds = 6
const text = new TextDecoder()

class Scenario {
  refusals = 0
  private readonly world: Cluster
  private readonly checker: ReplaysKeepAnswers
  private calls = 0
  /** Changed code has another outcome from this total on. */
  private differsFrom = 0

  constructor(world: Cluster) {
    this.world = world
    this.checker = new ReplaysKeepAnswers(world.checkers.reportOf('replays keep answers'))
    world.checkers.add(this.checker)
  }

  private till(node: string, change: Change): Program {
    const { isEdited } = changes[change]
    const charge = (tx: Transaction, id: unknown): number => {
      const total = Number(text.decode(tx.get('total'))) + 1
      const { result, stored } = changes[total >= this.differsFrom ? change : 'none']
      tx.put('total', String(total + stored))
      this.checker.ran(node, { id: Number(id), result: total + result, stored: total + stored })
      return total + result
    }
    return { name: 'till', version: 1, methods: { charge: isEdited ? (tx, id) => charge(tx, id) : charge } }
  }

  /** An unexpected refusal violates "nodes stay up". */
  private async start(change: Change, mayRefuse: boolean): Promise<void> {
    const { world } = this
    for (const name of world.names) {
      world.install(name, [this.till(name, change)])
      world.member(name).onReplayRefused = mayRefuse ? () => void this.refusals++ : undefined
    }
    world.startAll()
    const isOver = () => world.converged() || world.names.every((name) => !world.isRunning(name))
    if (await world.until(isOver, mayRefuse ? 6_000 : 20_000)) return
    if (!mayRefuse) world.violations.add('progress', `the cluster does not start with the change "${change}"`)
  }

  private async end(ending: Ending): Promise<void> {
    const { world } = this
    for (const name of world.names) world[ending](name)
    await world.until(() => world.names.every((name) => !world.isRunning(name)), 20_000)
  }

  async round(number: number): Promise<void> {
    const { checker, world } = this
    const random = world.random.split(`round ${number}`)
    const ending = random.pick<Ending>(['kill', 'kill', 'kill', 'crash', 'crash', 'stop'])
    const change = random.pick(changesAfter[ending])
    const isAlone = world.names.length === 1
    await this.start('none', false)
    if (world.violations.all.length > 0) return
    const client = await world.answer(world.client(`c${number}`).connect())
    const load = { goesOn: true }
    const work = async (): Promise<void> => {
      while (load.goesOn) {
        const id = ++this.calls
        checker.answers.set(id, Number(await client.programs.call('till', 'charge', id)))
      }
    }
    const workers = Promise.allSettled(Array.from({ length: random.pick([1, 3]) }, work))
    const enough = checker.answers.size + random.pick([1, 10, 60])
    if (!(await world.until(() => checker.answers.size >= enough, 20_000)))
      world.violations.add('progress', 'calls are not answered')
    load.goesOn = false
    // A member that runs a call for the first time, with a change that it cannot see, diverges. That is no replay.
    if (!isAlone && change.startsWith('hidden')) {
      await world.answer(workers)
      await world.until(() => world.converged(), 10_000)
    }
    world.isolate(`c${number}`, 'cut')
    void client.close()
    await this.end(ending)
    // Mostly only the last answer is at stake, so that no earlier call can give the change away.
    this.differsFrom = random.chance(0.8) ? Math.max(...checker.answers.values()) : 0
    await this.start(change, change !== 'none' && ending !== 'stop' && !(change === 'harmless' && isAlone))
    await this.end('stop')
  }
}

/** Runs one seed. Even seeds have a single member. */
export async function replaysWithChangedCode(seed: number, consensus: 'raft' | 'bft') {
  const size = seed % 2 === 0 ? 1 : { raft: 3, bft: 4 }[consensus]
  const world = cluster(size, { seed, consensus, sizes: { flushIntervalMs: 200, capacity: 4 } })
  const scenario = new Scenario(world)
  for (let round = 0; round < rounds && world.violations.all.length === 0; round++) await scenario.round(round)
  return { violations: world.violations.found, refusals: scenario.refusals }
}
