/**
 * The gray phase of a simulation. A cluster that has converged gets one fault that does not heal, and no other. A healthy
 * quorum remains, so every request must end within a bound.
 */
import { BoundedRequests } from './checkers/store/bounded-requests.ts'
import { RefusalsMatchShortages } from './checkers/store/refusals.ts'
import type { Cluster } from './cluster/cluster.ts'
import type { LastingFaultKind } from './coverage-table/gray-rows.ts'
import type { SeededRandom } from '../../src/testing/runtime/random.ts'
import { describeNodes } from './describe-nodes.ts'
import { clientKeepaliveMs } from './faults/gray.ts'
import { lastingFaults } from './faults/lasting.ts'
import type { FaultInjector } from './faults/schedule.ts'
import { reserveMs } from './faults/space.ts'
import type { Knobs } from './knobs.ts'
import { keyOperations } from './workloads/store/standard.ts'
import { StoreWorkload } from './workloads/store/workload.ts'
import { exemptIn } from './coverage-table/coverage.ts'

/** How long clients work before the fault, and how long they begin requests that must end while it lasts. */
const warmUpMs = 500
const faultMs = 4_000
/** Within this time a change of free room must decide the answers. Requests are then checked for `steadyMs`. */
const noticeMs = 2_000
const steadyMs = 1_500
/** That of the sockets of real members. The shorter one of a virtual cluster would do the product's work. */
const keepaliveMs = 15_000

/** The time within which a request must end: 5 s with the default election timeout, exact clocks and honest members. */
function boundMsOf({ electionTimeoutMs, skew }: Knobs, { liars }: Cluster): number {
  return Math.round((3_000 + 4 * electionTimeoutMs * (1 + liars.length)) / (1 - skew))
}

export class GrayPhase {
  private readonly world: Cluster
  private readonly knobs: Knobs
  private readonly faults: FaultInjector
  private readonly random: SeededRandom
  private readonly workload: StoreWorkload
  private readonly boundMs: number
  private isOver = false

  constructor(world: Cluster, knobs: Knobs, faults: FaultInjector) {
    this.world = world
    this.knobs = knobs
    this.faults = faults
    this.random = world.random.split('gray phase')
    this.boundMs = boundMsOf(knobs, world)
    const options = { operations: keyOperations, everyMs: 500, hurryRate: 0, cancelRate: 0, fewSessions: false }
    this.workload = new StoreWorkload('gray workload', world, world.history, options)
  }

  /** Runs the phase and heals the cluster, unless the knobs have no fault that it can bear with `spare` members to lose. */
  async run(spare: number): Promise<void> {
    const { world, knobs, random } = this
    const kinds = knobs.lastingFaults.filter((kind) => spare > 0 || !lastingFaults[kind].costsMember)
    if (kinds.length === 0)
      return void exemptIn(world.coverage)('run: the gray phase is left out, since no member can be spared')
    world.network.keepaliveMs = keepaliveMs
    for (const name of [...world.names, ...world.liars]) world.member(name).disk.stalls = false
    const name = (random.chance(0.7) ? world.leader() : undefined) ?? random.pick(world.names)
    await this.check(random.pick(kinds), name)
  }

  private async check(kind: LastingFaultKind, name: string): Promise<void> {
    const { world, faults } = this
    const boundMs = this.boundMs + (kind === 'silent client links' ? clientKeepaliveMs : 0)
    const { checkers, time, violations } = world
    const late = (what: string): void =>
      violations.add('requests end in time', `${kind} at ${name}: ${what}; ${describeNodes(world)}`)
    const requests = checkers.add(new BoundedRequests(late, () => time.nowMs, boundMs))
    const refusals = checkers.add(
      new RefusalsMatchShortages(checkers.reportOf('refusals match shortages'), exemptIn(world.coverage)),
    )
    await this.startClients(name)
    faults.beginLasting(kind, name)
    this.workload.start(world.client('g4'), 1, () => this.isOver)
    if (kind === 'all disks fill') await this.awaitRoom(refusals, 'short', reserveMs)
    else await world.run(faultMs)
    const lastMs = time.nowMs
    await world.until(() => !requests.waitsSince(lastMs) && this.workload.connecting === 0, boundMs)
    if (this.workload.connecting > 0) late('a new client cannot connect')
    world.note('all', `healed; the longest request took ${requests.longestMs} ms`)
    faults.end()
    if (kind === 'all disks fill') await this.awaitRoom(refusals, 'enough', 0)
    this.isOver = true
    await world.until(() => this.workload.busy === 0, 2 * boundMs)
    requests.close()
    world.coverage.hit('gray phase: request ended in time', requests.inTime)
  }

  /** Starts a client that reaches the leader, and two that at first reach only the member that will fail, or any one. */
  private async startClients(failing: string): Promise<void> {
    const { world, workload, random } = this
    workload.start(world.client('g1'), 2, () => this.isOver)
    for (const [client, member] of Object.entries({ g2: failing, g3: random.pick(world.names) })) {
      world.partition(
        client,
        world.names.filter((name) => name !== member),
      )
      workload.start(world.client(client), 1, () => this.isOver)
    }
    await world.run(warmUpMs)
    world.heal()
  }

  /** Gives the members time to notice a change of room that happens in `delayMs`, and then checks their answers for a while. */
  private async awaitRoom(refusals: RefusalsMatchShortages, room: 'enough' | 'short', delayMs: number): Promise<void> {
    const { world } = this
    refusals.expect('changing')
    await world.run(delayMs + (world.liars.length === 0 ? noticeMs : this.boundMs))
    refusals.expect(room)
    await world.run(steadyMs)
  }
}
