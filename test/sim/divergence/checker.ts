/** Checks what members do about differences, from the outside: by their status and their answers. */
import { text } from '../../../base/index.ts'
import type { DifferingWorld } from './world.ts'

export const divergenceProperties = [
  'differences are noticed',
  'no false alarm',
  'the first call is named',
  'doubtful members refuse',
  'a member stops once',
  'the chosen state wins',
] as const

export type DivergenceProperty = (typeof divergenceProperties)[number]

export class DivergenceChecker {
  readonly violations: string[] = []
  private readonly world: DifferingWorld

  constructor(world: DifferingWorld) {
    this.world = world
  }

  private check(holds: boolean, property: DivergenceProperty, what: string): void {
    if (!holds) this.violations.push(`${property}: at ${this.world.cluster.time.nowMs.toFixed(0)} ms ${what}`)
  }

  hasAlarm(name: string, method: string): void {
    const { divergence, ready } = this.world.node(name).status()
    this.check(divergence !== undefined && !ready, 'differences are noticed', `${name} has no alarm`)
    if (divergence === undefined) return
    const named = `${divergence.program}.${divergence.method} at ${divergence.index}`
    const expected = `shop.${method} at ${this.world.firstIndex}`
    this.check(named === expected, 'the first call is named', `${name} names ${named}, not ${expected}`)
  }

  /** While others serve, a request is repeated until its time is up. */
  async refuses(name: string, othersServe: boolean): Promise<void> {
    const { store } = this.world.node(name)
    const timeoutMs = 200
    const requests: Record<string, () => Promise<unknown>> = {
      read: () => store.get('key', { consistency: 'committed', timeoutMs }),
      write: () => store.put('refused', 'x', { timeoutMs }),
    }
    if (!othersServe)
      requests['watch'] = () => store.watch({ key: 'same', fromRevision: 1 })[Symbol.asyncIterator]().next()
    for (const [kind, request] of Object.entries(requests)) {
      const outcome = await this.world.outcomeOf(request())
      const expected = othersServe ? 'Timeout' : 'StateDiverged'
      this.check(outcome === expected, 'doubtful members refuse', `${name} answers a ${kind} with ${outcome}`)
    }
  }

  async serves(name: string, property: DivergenceProperty): Promise<void> {
    const node = this.world.node(name)
    const outcome = await this.world.outcomeOf(node.programs.call('shop', 'same', null))
    const { divergence, waiting } = node.status()
    this.check(outcome === 'ok' && divergence === undefined, property, `${name} answers ${outcome}: ${waiting}`)
  }

  onlyStopped(outvoted: readonly string[]): void {
    const stops = this.world.stops.toSorted().join(', ')
    const expected = outvoted.map((name) => `${name} StateDiverged`).join(', ')
    this.check(stops === expected, 'a member stops once', `the stops were [${stops}], not [${expected}]`)
  }

  /** All members come to one state, in which the differing key has this value. */
  async converges(value: string | undefined): Promise<void> {
    const { cluster } = this.world
    await this.world.supervise(30_000, () => cluster.converged())
    const waiting = cluster.names.map((name) => cluster.node(name)?.status().waiting).join(' | ')
    this.check(cluster.converged(), 'the chosen state wins', `the members have not converged: ${waiting}`)
    if (this.violations.length > 0) return
    const entry = await cluster.answer(this.world.node('n1').store.get('key'))
    const found = entry && text(entry.value)
    this.check(found === value, 'the chosen state wins', `the key is ${found}, not ${value}`)
    for (const name of cluster.names) await this.serves(name, 'the chosen state wins')
  }
}
