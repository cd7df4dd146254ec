/**
 * Runs one simulation of verifying clients on a BFT cluster with as many Byzantine members as it tolerates. Clients work
 * under the usual faults, and then without them. The liars never stop, so requests must end in time in spite of them.
 */
import { messageOf, present, stackOf } from '../../../base/index.ts'
import type { FinishedRun } from '../../simulator/checkers/checker.ts'
import { BoundedRequests } from '../../simulator/checkers/store/bounded-requests.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import type { Cluster } from '../../simulator/cluster/cluster.ts'
import { describeOperation } from '../../../src/testing/history/history.ts'
import { watchRejections } from '../../../src/testing/runtime/event-loop.ts'
import { limitsOf } from '../../simulator/cluster-settings.ts'
import { describeNodes } from '../../simulator/describe-nodes.ts'
import { planClientFaults } from '../../simulator/faults/clients.ts'
import { DamageBudget } from '../../simulator/faults/damage-budget.ts'
import { FaultInjector, planFaults } from '../../simulator/faults/schedule.ts'
import type { PlannedFault } from '../../simulator/faults/schedule.ts'
import { SettingsClient } from '../../simulator/faults/settings-client.ts'
import { Operator } from '../../simulator/operator.ts'
import { changeMembers } from '../../simulator/signed-membership.ts'
import type { Simulation, SimulationOptions } from '../../simulator/simulation.ts'
import { leaseOperation } from '../../simulator/workloads/store/leases.ts'
import { readOperation } from '../../simulator/workloads/store/ranges.ts'
import { putOperation } from '../../simulator/workloads/store/registers.ts'
import { reconnectOperation } from '../../simulator/workloads/store/sessions.ts'
import { keyOperations, standardPrograms } from '../../simulator/workloads/store/standard.ts'
import { StoreWorkload } from '../../simulator/workloads/store/workload.ts'
import type { WorkloadOptions } from '../../simulator/workloads/store/workload.ts'
import { SyncWorkload } from '../../simulator/workloads/sync/workload.ts'
import { Administrator } from './administrator.ts'
import { AuthorityChecks, ReceiptChecks, WriteChecks } from './checks.ts'
import { receiptKnobsOf } from './knobs.ts'
import type { ReceiptKnobs } from './knobs.ts'
import { Liars } from './liars/liars.ts'
import { SignedLog } from './log.ts'
import { Operators, fourOperators } from './operators.ts'
import { Users, suspended } from './users.ts'

export interface ReceiptOptions extends Omit<SimulationOptions, 'older'> {
  readonly knobs?: Partial<ReceiptKnobs>
}

/** Within this time, a healed cluster must complete what was begun under faults. */
const progressMs = 30_000
/** How long requests are begun that must end within a bound. */
const calmMs = 1_000
/** The longest that a client waits for one member's receipt. */
const patienceMs = 4_000
const successor = 'm1'
/** A client avoids a liar once it has caught it, so clients start anew often. */
const restartOperation = { ...reconnectOperation, weight: 0.12 }

/** Runs one seed. It never rejects because of the simulated system, whose errors are in the violations. */
export function simulateReceipts(seed: number, options: ReceiptOptions = {}): Promise<Simulation> {
  return new Run(seed, receiptKnobsOf(seed, options.knobs), options).whole()
}

class Run {
  private readonly seed: number
  private readonly knobs: ReceiptKnobs
  private readonly world: Cluster
  private readonly log = new SignedLog()
  private readonly users: Users
  private readonly operators: Operators
  private readonly liars: Liars
  private readonly operator: Operator
  private readonly faults: FaultInjector
  private readonly planned: readonly PlannedFault[]
  private readonly workloads: StoreWorkload[] = []
  private readonly syncWork: SyncWorkload

  constructor(seed: number, knobs: ReceiptKnobs, { keepEvents, log, note, only }: ReceiptOptions) {
    const { delayMs, disk, electionTimeoutMs, liars, sizes, skew, tickMs } = knobs
    const world = cluster(knobs.nodes, {
      seed,
      consensus: 'bft',
      programs: standardPrograms,
      limits: limitsOf(knobs),
      tls: knobs.tls === 'off' ? undefined : 'on',
      delayMs,
      disk,
      electionTimeoutMs,
      liars,
      sizes,
      skew,
      tickMs,
      ...(log && { log }),
      ...(keepEvents !== undefined && { keepEvents }),
    })
    world.onNote = note
    world.checkers.add(this.log)
    world.checkers.add(new WriteChecks(world, this.log))
    this.seed = seed
    this.knobs = knobs
    this.world = world
    this.users = new Users(world, knobs, new ReceiptChecks(world, this.log))
    this.operators = new Operators(world)
    this.liars = new Liars({ world, knobs, log: this.log, users: this.users, operators: this.operators })
    const damageBudget = new DamageBudget(world, knobs.damage)
    this.operator = new Operator(world, damageBudget, knobs)
    this.faults = new FaultInjector(world, damageBudget, new SettingsClient(world, []))
    const all = planFaults(world, knobs)
    all.push(...planClientFaults(world, knobs, all.length))
    this.planned = all.filter(({ number }) => only?.has(number) ?? true)
    this.syncWork = new SyncWorkload(world, knobs)
  }

  async whole(): Promise<Simulation> {
    const { knobs, planned, seed, world } = this
    const { coverage, history, trace, violations } = world
    const unwatch = watchRejections((reason) => violations.add('run', `nobody handled the rejection ${textOf(reason)}`))
    try {
      await this.found()
      if (knobs.replacesFounder) await this.replaceFounder()
      await this.heal(await this.faultPhase())
      const finals = violations.all.length === 0 ? await this.calmPhase() : undefined
      world.checkers.finished({ history, finals })
    } catch (error) {
      violations.add('run', `the run broke at ${world.time.nowMs} ms: ${textOf(error)}`)
    } finally {
      unwatch()
    }
    const facts = {
      virtualMs: Math.round(world.time.nowMs),
      events: trace.count,
      operations: history.operations.length,
      answers: history.answers,
      receipts: coverage.count('receipt: accepted'),
      faults: planned.length,
      epochs: this.log.epoch,
    }
    const found = { violations: violations.found, broken: violations.all }
    return { seed, knobs, planned, trace, ...found, facts, coverage: coverage.list() }
  }

  private async found(): Promise<void> {
    const { knobs, log, operators, users, world } = this
    world.startAll()
    await users.create()
    new AuthorityChecks(world, log, operators).begin()
    if (knobs.operators === 1) return
    const change = { clusterId: users.clusterId, epoch: 0, joining: [], leaving: [], operators: fourOperators }
    const { admin } = present(world.node(world.names[0] ?? ''), 'a founder')
    await world.answer(admin.changeMembers(operators.sign(change)))
    operators.list = fourOperators
  }

  private async replaceFounder(): Promise<void> {
    const { world } = this
    const [leaving = '', staying = ''] = world.names
    const hasApplied = (): boolean => (world.node(staying)?.status().appliedIndex ?? 0) >= this.log.index
    world.add(successor)
    world.start(successor)
    await world.until(() => world.node(successor) !== undefined && hasApplied(), progressMs)
    world.release(leaving)
    const { admin } = present(world.node(staying), staying)
    await world.answer(changeMembers(world, admin, { joining: [successor], leaving: [leaving] }))
    await world.until(() => world.converged(), progressMs)
    world.crash(leaving)
  }

  private workload(
    name: string,
    options: Pick<WorkloadOptions, 'operations'> & Partial<WorkloadOptions>,
  ): StoreWorkload {
    const { cancelRate, everyMs, hurryRate, sessions } = this.knobs
    const usual = { cancelRate, everyMs, hurryRate, fewSessions: sessions < 100 }
    const workload = new StoreWorkload(name, this.world, this.world.history, { ...usual, ...options })
    this.workloads.push(workload)
    return workload
  }

  private async faultPhase(): Promise<Administrator> {
    const { knobs, liars, log, operators, users, world } = this
    const untilMs = world.time.nowMs + knobs.faultsMs
    const enough = (): boolean => world.time.nowMs >= untilMs
    const keys = this.workload('workload', { operations: [...keyOperations, restartOperation] })
    for (let i = 1; i <= knobs.clients; i++) keys.start(world.client(`c${i}`), knobs.workers, enough)
    const state = this.workload('state workload', { operations: [leaseOperation, readOperation, reconnectOperation] })
    for (let i = 1; i <= knobs.stateClients; i++) state.start(world.client(`s${i}`), knobs.workers, enough)
    users.logins.set(suspended, { user: suspended })
    this.workload(suspended, { operations: [putOperation], refusals: ['AuthFailed'] }).start(
      world.client(suspended),
      1,
      enough,
    )
    this.syncWork.start([], enough)
    const administrator = new Administrator({
      world,
      knobs,
      log,
      users,
      operators,
      reviewed: () => liars.afterReview(),
    })
    void administrator.work(enough)
    void this.operator.begin()
    this.faults.begin(this.planned)
    world.adversary.begin(knobs.faultsMs)
    liars.begin()
    await world.until(() => world.violations.all.length > 0, knobs.faultsMs)
    return administrator
  }

  private get busy(): number {
    return this.workloads.reduce((sum, { busy }) => sum + busy, this.syncWork.busy)
  }

  private async heal(administrator: Administrator): Promise<void> {
    const { operator, syncWork, world } = this
    const { history, time, violations, watched } = world
    operator.end()
    syncWork.hurry = true
    world.adversary.end()
    world.note('all', 'healed')
    this.faults.end()
    const limitMs = progressMs + Math.max(0, world.certifiedMs - time.nowMs)
    const isDone = (): boolean => this.busy === 0 && operator.idle && administrator.doing === ''
    if (!(await world.until(() => isDone() || violations.all.length > 0, limitMs))) {
      const open = [
        ...history.operations.filter(({ outcome }) => outcome === 'pending').map(describeOperation),
        ...syncWork.pending(),
        ...(operator.idle ? [] : [`the operator ${operator.doing}: ${operator.lastError}`]),
        ...(administrator.doing === '' ? [] : [`the administrator ${administrator.doing}`]),
      ]
      violations.add('progress', `${this.busy} workers are busy: ${describeNodes(world)}\n    ${open.join('\n    ')}`)
    }
    if (violations.all.length > 0) return
    await syncWork.settle()
    if (!(await world.until(() => watched.leases.attached().length === 0, progressMs)))
      violations.add('lease bound', `nobody renews these, and they stay: ${watched.leases.attached().join(', ')}`)
    if (!(await world.until(() => world.converged(), progressMs)))
      violations.add('convergence', `the nodes do not converge: ${describeNodes(world)}`)
  }

  /** New clients, which have stored no epoch, must get their answers within a bound. Ends with a read of every key. */
  private async calmPhase(): Promise<FinishedRun['finals']> {
    const { knobs, users, world } = this
    const { checkers, liars, time } = world
    world.note('all', 'new clients come')
    for (const name of [...world.names, ...liars]) world.member(name).disk.stalls = false
    const boundMs =
      (3_000 + 4 * knobs.electionTimeoutMs * (1 + liars.length) + patienceMs * liars.length) / (1 - knobs.skew)
    const late = checkers.reportOf('requests end in time')
    const requests = checkers.add(new BoundedRequests(late, () => time.nowMs, Math.round(boundMs)))
    const untilMs = time.nowMs + calmMs
    const workload = this.workload('new workload', { operations: keyOperations, cancelRate: 0, hurryRate: 0 })
    for (const name of ['g1', 'g2']) {
      users.informed.add(name)
      // The liars' histories arrive first.
      for (const member of world.names) world.network.delay(member, name, 30, 60)
    }
    for (const name of ['g1', 'g2', 'g3']) workload.start(world.client(name), 1, () => time.nowMs >= untilMs)
    if (!(await world.until(() => workload.connecting === 0, 2 * boundMs))) late('a new client cannot connect')
    await world.until(() => workload.busy === 0, calmMs + 2 * boundMs)
    requests.close()
    world.coverage.hit('receipt: request ended in time', requests.inTime)
    world.note('all', `the longest request took ${requests.longestMs} ms`)
    this.liars.end()
    return world.answer(workload.finals(world.client('last')), progressMs)
  }
}

function textOf(error: unknown): string {
  return stackOf(error) ?? messageOf(error)
}
