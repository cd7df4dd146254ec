/**
 * Runs one whole simulation from a seed. In the safety phase a cluster and its clients work under faults. In the
 * liveness phase the cluster is healed and must make progress. In the gray phase it must do so under one lasting fault.
 * The final checks come last. The knobs, derived from the seed, configure the run.
 */
import { OptionRules, assert, isError } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import type { Final } from './checkers/checker.ts'
import { describeOperation } from '../../src/testing/history/history.ts'
import type { History } from '../../src/testing/history/history.ts'
import type { Violation } from '../../src/testing/checkers/violations.ts'
import { cluster } from './cluster/cluster.ts'
import type { Cluster } from './cluster/cluster.ts'
import type { OlderRelease } from '../../src/testing/cluster/cluster-options.ts'
import { describeNodes } from './describe-nodes.ts'
import { hasAccess } from './workloads/access/knobs.ts'
import { AccessWorkload } from './workloads/access/workload.ts'
import { BacklogWorkload } from './workloads/backlog/workload.ts'
import { DeployWorkload, deployedReplicasOf } from './workloads/deploys/workload.ts'
import { drawersOf } from './workloads/draws/knobs.ts'
import { DrawWorkload } from './workloads/draws/workload.ts'
import { planAppFaults } from './faults/apps.ts'
import { DamageBudget } from './faults/damage-budget.ts'
import { planClientFaults } from './faults/clients.ts'
import { planDeviceFaults } from './faults/devices.ts'
import { planDrawFaults } from './faults/draws.ts'
import { planRunnerFaults } from './faults/runners.ts'
import { FaultInjector, planFaults } from './faults/schedule.ts'
import type { PlannedFault } from './faults/schedule.ts'
import { SettingsClient } from './faults/settings-client.ts'
import { planTrustFaults } from './faults/trust.ts'
import { GrayPhase } from './gray-phase.ts'
import { checkGrowth } from './growth-check.ts'
import { pickKnobs, pickBftKnobs } from './knobs.ts'
import type { Knobs } from './knobs.ts'
import { moduleCallersOf } from './workloads/modules/knobs.ts'
import { ModuleWorkload } from './workloads/modules/workload.ts'
import { Operator } from './operator.ts'
import { SeededRandom } from '../../src/testing/runtime/random.ts'
import { exemptIn } from './coverage-table/coverage.ts'
import type { CoverageList } from './coverage-table/coverage.ts'
import { spaceFaultKinds } from './coverage-table/gray-rows.ts'
import { watchRejections } from '../../src/testing/runtime/event-loop.ts'
import { checkScrubbing } from './scrub-check.ts'
import { checkRestored } from './restore-check.ts'
import { certificateTtlMs, limitsOf, programsOf, sizesOf, withoutOptionalWorkloads } from './cluster-settings.ts'
import type { Trace } from '../../src/testing/runtime/trace.ts'
import { standardOperations, stateOperations } from './workloads/store/standard.ts'
import type { WorkloadOperation } from './workloads/store/operation.ts'
import { DocumentWorkload } from './workloads/documents/workload.ts'
import { queueAppsOf, suitsQueue } from './workloads/queues/knobs.ts'
import { QueueWorkload } from './workloads/queues/workload.ts'
import { RunnerWorkload } from './workloads/runners/workload.ts'
import { ServiceWorkload } from './workloads/services/workload.ts'
import { StreamWorkload } from './workloads/streams/workload.ts'
import { checkJobs } from './workloads/sync/jobs.ts'
import { SyncWorkload } from './workloads/sync/workload.ts'
import { StoreWorkload } from './workloads/store/workload.ts'

const simulationRules = new OptionRules<SimulationOptions>({
  knobs: 'object',
  only: 'any',
  older: 'object',
  log: 'function',
  note: 'function',
  keepEvents: 'number',
})

/** Options of {@link simulate}. */
export interface SimulationOptions {
  /** Fixed values for some knobs, in place of those derived from the seed. */
  readonly knobs?: Partial<Knobs>
  /** The numbers of the faults that may happen. Default: all. */
  readonly only?: ReadonlySet<number>
  /** An older release. Members run either it or this release until they are upgraded. */
  readonly older?: Omit<OlderRelease, 'untilMs'>
  /** Gets the log lines of the nodes. */
  readonly log?: (line: string) => void
  /** Gets the lines of the timeline. */
  readonly note?: (line: string) => void
  /** How many events the trace keeps in addition to its hash. */
  readonly keepEvents?: number
}

/** The result of a run. */
export interface Simulation {
  readonly seed: number
  readonly knobs: Knobs
  readonly planned: readonly PlannedFault[]
  readonly trace: Trace
  /** The violations as text, each with its property; empty for a good run. */
  readonly violations: readonly string[]
  readonly broken: readonly Violation[]
  /** Facts for a summary line. */
  readonly facts: Readonly<Record<string, number>>
  readonly coverage: CoverageList
}

/** Within this time, a healed cluster must complete all requests. */
const progressMs = 10_000
/** How often within that time a watch is asked for its progress. */
const progressRequests = 10
const formMs = 10_000
const fewSessions = 100
/** It leaves the short history a few records. */
const smallHistoryBytes = 16_000
/** The fraction of the fault phase during which members can start with an older release. */
const upgradedAfter = 0.6

const plans = [planClientFaults, planTrustFaults, planAppFaults, planDeviceFaults, planRunnerFaults, planDrawFaults]

/** The knobs of a seed, with some overridden. */
export function knobsOf(seed: number, given: Partial<Knobs> = {}): Knobs {
  const random = new SeededRandom(seed).split('knobs')
  const drawn = { ...pickKnobs(random), drawers: drawersOf(seed), moduleCallers: moduleCallersOf(seed) }
  const knobs = { ...drawn, deployedReplicas: deployedReplicasOf(seed), ...given }
  // Jobs work alike on both protocols, and a run that was shortened should stay short.
  if (seed % 3 === 0 && knobs.consensus === 'raft' && given.faultsMs === undefined)
    knobs.jobDeploys = given.jobDeploys ?? 6
  if (given.consensus === 'bft') Object.assign(knobs, pickBftKnobs(random, given.nodes), given)
  if (Object.values(knobs.liars).includes('draw forger')) knobs.drawers = given.drawers ?? 2
  // Knobs that simplify a run must not give it passwords.
  knobs.access = given.access ?? (hasAccess(knobs) && (knobs.tls === 'on' || hasAccess(drawn)))
  // They must not give it a queue either, and neither does a run that was shortened get one.
  if (given.faultsMs === undefined && suitsQueue(knobs) && suitsQueue({ ...knobs, skew: drawn.skew }))
    knobs.queueApps ??= queueAppsOf(seed)
  if (given.faultsMs === undefined && seed % 4 === 2) knobs.shortHistory ??= true
  if (knobs.queueApps && seed % 2 === 0) knobs.shortHistory ??= true
  // With a low session limit, so many additional clients would constantly evict each other's sessions.
  if (knobs.sessions < fewSessions) return { ...withoutOptionalWorkloads(knobs), lastingFaults: [] }
  if (!hasActivator(knobs)) return knobs
  return { ...knobs, tls: 'off', access: false, drawers: 0, streamApps: 0, queueApps: 0, devices: 0 }
}

/** Whether a Byzantine member activates flags early. Then one member lacks the newest flag for a while. */
function hasActivator({ liars }: Knobs): boolean {
  return Object.values(liars).includes('activator')
}

/** Runs one seed. It never rejects because of the simulated system, whose errors are in the violations. */
export async function simulate(seed: number, options: SimulationOptions = {}): Promise<Simulation> {
  simulationRules.check(options, 'simulate')
  return new Run(seed, knobsOf(seed, options.knobs), options).whole()
}

/** The names of the nodes that the operator may add. */
function laterNodes({ reconfigure, nodes }: Knobs): string[] {
  return reconfigure ? Array.from({ length: 60 }, (_, i) => `n${nodes + 1 + i}`) : []
}

class Run {
  private readonly seed: number
  private readonly knobs: Knobs
  private readonly programs: readonly Program[]
  private readonly world: Cluster
  private readonly history: History
  private readonly workload: StoreWorkload
  private readonly stateWork: StoreWorkload
  private readonly syncWork: SyncWorkload
  private readonly serviceWork: ServiceWorkload
  private readonly streamWork: StreamWorkload
  private readonly queueWork: QueueWorkload
  private readonly backlogWork: BacklogWorkload
  private readonly documentWork: DocumentWorkload
  private readonly runnerWork: RunnerWorkload
  private readonly drawWork: DrawWorkload
  private readonly deployWork: DeployWorkload
  private readonly moduleWork: ModuleWorkload
  private readonly accessWork: AccessWorkload | undefined
  private readonly damageBudget: DamageBudget
  private readonly settings: SettingsClient
  private readonly faults: FaultInjector
  private readonly planned: readonly PlannedFault[]
  private readonly operator: Operator
  private readonly random: SeededRandom
  /** Whether too many copies may be damaged for progress. Then the run checks only safety. */
  private readonly safetyOnly: boolean
  private readonly hasOlder: boolean

  constructor(seed: number, knobs: Knobs, { log, note, older, only, keepEvents }: SimulationOptions) {
    this.seed = seed
    this.knobs = knobs
    const programs = programsOf(knobs, older !== undefined)
    this.programs = programs.upgraded
    this.world = cluster(knobs.nodes, {
      seed,
      programs: this.programs,
      limits: limitsOf(knobs),
      consensus: knobs.consensus,
      liars: knobs.liars,
      sizes: sizesOf(knobs),
      scrubIntervalMs: knobs.scrubIntervalMs,
      tickMs: knobs.tickMs,
      electionTimeoutMs: knobs.electionTimeoutMs,
      delayMs: knobs.delayMs,
      disk: knobs.disk,
      skew: knobs.skew,
      folds: {
        ...knobs.folds,
        partSizes: knobs.partBytes === 0 ? undefined : { wholeBytes: knobs.partBytes, partBytes: knobs.partBytes },
      },
      ...(knobs.tls === 'off' ? {} : { tls: knobs.tls, certificateTtlMs: certificateTtlMs(knobs) }),
      ...(log === undefined ? {} : { log }),
      ...(older === undefined
        ? {}
        : { older: { ...older, untilMs: upgradedAfter * knobs.faultsMs, programs: programs.older } }),
      ...(keepEvents === undefined ? {} : { keepEvents }),
    })
    this.world.onNote = note
    this.history = this.world.history
    this.accessWork = knobs.access ? new AccessWorkload(this.world, knobs) : undefined
    const work = (name: string, operations: readonly WorkloadOperation[]): StoreWorkload =>
      new StoreWorkload(name, this.world, this.history, {
        operations,
        everyMs: knobs.everyMs,
        hurryRate: knobs.hurryRate,
        leasedRate: knobs.leasedRate,
        cancelRate: knobs.cancelRate,
        fewSessions: knobs.sessions < fewSessions,
      })
    this.workload = work('workload', standardOperations)
    this.stateWork = work('state workload', stateOperations)
    this.syncWork = new SyncWorkload(this.world, knobs)
    this.serviceWork = new ServiceWorkload(this.world, knobs)
    this.streamWork = new StreamWorkload(this.world, knobs)
    this.queueWork = new QueueWorkload(this.world, knobs)
    this.documentWork = new DocumentWorkload(this.world, knobs)
    this.runnerWork = new RunnerWorkload(this.world, knobs)
    this.drawWork = new DrawWorkload(this.world, knobs)
    this.deployWork = new DeployWorkload(this.world, knobs)
    this.moduleWork = new ModuleWorkload(this.world, knobs)
    this.damageBudget = new DamageBudget(this.world, knobs.damage)
    this.settings = new SettingsClient(this.world, laterNodes(knobs))
    this.backlogWork = new BacklogWorkload(this.world, knobs, this.settings, older !== undefined)
    this.faults = new FaultInjector(this.world, this.damageBudget, this.settings)
    const all = planFaults(this.world, knobs)
    for (const plan of plans) all.push(...plan(this.world, knobs, all.length))
    this.planned = only === undefined ? all : all.filter(({ number }) => only.has(number))
    this.operator = new Operator(this.world, this.damageBudget, knobs, () => this.drawWork.key.renews())
    this.random = this.world.random.split('simulation')
    this.safetyOnly = knobs.damage === 'any'
    this.hasOlder = older !== undefined
  }

  async whole(): Promise<Simulation> {
    const { world, history } = this
    const unwatch = watchRejections((reason) =>
      world.violations.add('run', `nobody handled the rejection ${textOf(reason)}`),
    )
    const exempt = exemptIn(world.coverage)
    let finals: Finals | undefined
    try {
      await this.safetyPhase()
      if (this.safetyOnly) exempt('run: only safety is checked, since damage may be anywhere')
      else finals = await this.livenessPhase()
      world.checkers.finished({ history, finals })
      if (this.endsWithRepair) await checkScrubbing(world)
      else if (this.knobs.scrubIntervalMs > 0) exempt('run: the last repair is left out')
      if (!this.safetyOnly && this.operator.saved !== undefined) await this.restore()
      if (this.knobs.jobDeploys > 0) await checkJobs(`${this.seed}/jobs`, this.knobs.jobDeploys, world)
    } catch (error) {
      world.violations.add('run', `the run broke at ${world.time.nowMs} ms: ${textOf(error)}`)
    } finally {
      unwatch()
    }
    return this.result()
  }

  /** Whether a member can be expected to repair further damage. */
  private get endsWithRepair(): boolean {
    const { damageBudget, hasOlder, knobs, safetyOnly, world } = this
    const isWhole =
      !safetyOnly && world.violations.all.length === 0 && damageBudget.broken().length < damageBudget.spare
    return knobs.scrubIntervalMs > 0 && !hasOlder && isWhole
  }

  private result(): Simulation {
    const { seed, knobs, planned, world, history } = this
    const { history: revisions, leases } = world.watched
    const facts = {
      virtualMs: Math.round(world.time.nowMs),
      events: world.trace.count,
      operations: history.operations.length,
      revisions: revisions.revision,
      answers: history.answers,
      faults: planned.length,
      terms: world.watched.elections.terms,
      index: world.watched.machines.highest,
      crashes: world.crashes,
      changes: this.operator.changes,
    }
    const { found, all } = world.violations
    const keepsAll = revisions.compactRevision !== revisions.revision - knobs.historyRevisions
    if (!keepsAll) world.coverage.hit('history: compacted by itself')
    if (revisions.shortCompactRevision > revisions.compactRevision)
      world.coverage.hit('history: the short one dropped more')
    const { folds, floors } = world.watched.documents.folds
    if (folds > 0) world.coverage.hit('document: folded', folds)
    if (floors > 0) world.coverage.hit('document: floor raised', floors)
    if (leases.endedByTime > 0) world.coverage.hit('lease: ended by time', leases.endedByTime)
    const coverage = world.coverage.list()
    return { seed, knobs, planned, trace: world.trace, violations: found, broken: all, facts, coverage }
  }

  private async safetyPhase(): Promise<void> {
    const { world, workload, history, knobs } = this
    const [first] = world.names
    if (knobs.firstCrash !== undefined && first !== undefined) world.crashAtPoint(first, 1, knobs.firstCrash)
    if (hasActivator(knobs)) world.adversary.holdBackFlag()
    world.startAll()
    if (knobs.firstCrash !== undefined && first !== undefined) {
      await world.run(this.random.between(50, 500))
      world.crashAtPoint(first, 0)
      world.start(first)
    }
    // In most runs the cluster forms before the faults. In some runs it forms under faults.
    if (knobs.formFirst) await world.until(() => world.converged(), formMs)
    await this.accessWork?.prepare()
    if (knobs.shortHistory === true) this.settings.change({ historyBytes: smallHistoryBytes })
    const untilMs = world.time.nowMs + knobs.faultsMs
    const enough = (): boolean => world.time.nowMs >= untilMs && history.operations.length >= knobs.operations
    const later = laterNodes(knobs)
    const clients = world.random.split('clients')
    for (let i = 1; i <= knobs.clients; i++) {
      const client = world.client(`c${i}`, later, clients.chance(knobs.followRate))
      workload.start(client, knobs.workers, enough)
    }
    for (let i = 1; i <= knobs.stateClients; i++) {
      this.stateWork.start(world.client(`s${i}`, later), knobs.workers, () => world.time.nowMs >= untilMs)
    }
    this.syncWork.start(later, () => world.time.nowMs >= untilMs)
    this.serviceWork.begin(later)
    this.streamWork.begin(later)
    this.queueWork.begin(later)
    this.backlogWork.begin(later, upgradedAfter * knobs.faultsMs)
    this.documentWork.start(later)
    this.runnerWork.begin(later, () => world.time.nowMs >= untilMs)
    this.drawWork.start(later)
    this.deployWork.start(later)
    this.moduleWork.start(later)
    this.accessWork?.start()
    void this.operator.begin()
    this.faults.begin(this.planned)
    if (world.liars.length > 0) world.adversary.begin(knobs.faultsMs)
    await world.run(knobs.faultsMs)
    world.adversary.end()
  }

  /** Heals the network and the disks. Then all operations must end: first with a bare majority of nodes, then with all nodes. */
  private async livenessPhase(): Promise<Finals | undefined> {
    const { world, workload, operator, knobs } = this
    operator.end()
    this.settings.liftQuotas()
    this.syncWork.hurry = true
    for (const work of [this.streamWork, this.drawWork, this.moduleWork, this.accessWork]) work?.endFaults()
    this.deployWork.endFaults()
    this.queueWork.endFaults()
    const kept = knobs.coreFirst ? this.bareMajority() : undefined
    if (kept !== undefined) {
      const down = world.names.filter((name) => !kept.includes(name))
      for (const name of down) world.crash(name)
      world.note('all', `healed, but ${down.join(' and ')} stay down`)
      this.faults.end(kept)
      await this.progress()
    }
    world.note('all', 'healed')
    this.faults.end()
    const healedMs = world.time.nowMs
    await this.operator.settle()
    await this.awaitRoom()
    await this.progress()
    await this.syncWork.settle()
    await this.serviceWork.settle(healedMs)
    await this.deployWork.settle()
    await this.backlogWork.settle()
    await this.queueWork.settle()
    for (const work of [this.streamWork, this.documentWork, this.runnerWork, this.drawWork, this.moduleWork])
      await work.settle()
    await this.accessWork?.settle()
    await this.convergence('')
    await this.stateSettles()
    await this.grayPhase()
    const finals = workload.busy === 0 ? await this.finals('late') : undefined
    if (knobs.blackoutAtEnd && finals !== undefined) await this.blackout(finals)
    return finals
  }

  /** Waits until quotas are lifted and the cluster takes new data, if a fault may have left it short. */
  private async awaitRoom(): Promise<void> {
    const { world, settings } = this
    if (spaceFaultKinds.every((kind) => world.coverage.count(`fault: ${kind}`) === 0)) return
    await checkGrowth(world)
    // With few sessions, the workload's clients evict the one that changes settings for as long as they work.
    if (this.knobs.sessions < fewSessions && !settings.isIdle) await this.progress()
    if (await world.until(() => settings.isIdle, progressMs)) return
    world.violations.add('progress', `a change of settings does not end: ${describeNodes(world)}`)
  }

  private async grayPhase(): Promise<void> {
    const { world, knobs, faults, damageBudget } = this
    if (knobs.lastingFaults.length === 0 || world.violations.all.length > 0) return
    // Damage that a member has not noticed yet could become a second fault.
    await new GrayPhase(world, knobs, faults).run(damageBudget.spare - damageBudget.broken().length)
    await this.operator.settle()
    await this.convergence(' after the gray phase')
  }

  /** A bare majority of nodes that can go on alone; undefined while members are being changed or a node is lost. */
  private bareMajority(): string[] | undefined {
    const { world, damageBudget, operator, random } = this
    // All nodes are needed to found the cluster and to activate the first version of each program.
    if (world.watched.machines.highest === 0 || !world.watched.inForce.whole) return undefined
    if (damageBudget.spare === 0 || damageBudget.broken().length > 0 || operator.busy) return undefined
    const names = [...world.names]
    while (names.length > world.names.length - damageBudget.spare)
      names.splice(Math.floor(random.between(0, names.length)), 1)
    return names
  }

  private async progress(): Promise<void> {
    const { world, workload, history } = this
    // Workers stop only after enough operations. That takes longer if the faults have prevented many operations.
    const missing = Math.max(0, this.knobs.operations - history.operations.length)
    const workers = this.knobs.clients * this.knobs.workers
    const uncertifiedMs = Math.max(0, world.certifiedMs - world.time.nowMs)
    const limitMs = uncertifiedMs + progressMs + 4 * (missing / workers) * this.knobs.everyMs + this.syncWork.leasesMs
    const busy = (): number => workload.busy + this.stateWork.busy + this.syncWork.busy
    if (await world.until(() => busy() === 0, limitMs)) return
    const waiting = history.operations.filter((one) => one.outcome === 'pending').map(describeOperation)
    for (const one of this.syncWork.pending()) world.violations.add('every acquire ends', `${one} goes on and on`)
    world.violations.add(
      'progress',
      `no progress, ${busy()} workers are busy: ${describeNodes(world)}\n    ${waiting.join('\n    ')}`,
    )
  }

  /** Waits until every watch has reached the newest revision, and every lease that nobody renews has ended. */
  private async stateSettles(): Promise<void> {
    const { world, knobs } = this
    const { shared } = this.stateWork
    const { history, leases } = world.watched
    shared.hurry = true
    const leftMs = shared.ttlMsMax / (1 - knobs.skew) + progressMs
    if (!(await world.until(() => leases.attached().length === 0, leftMs))) {
      world.violations.add(
        'lease bound',
        `not ended ${leftMs} ms after faults were over: ${leases.attached().join(', ')}`,
      )
    }
    const { revision } = history
    // The request is repeated, because a node that lags answers with an older revision, and a lost connection loses the request.
    for (let asked = 0; asked < progressRequests; asked++) {
      for (const { watch } of shared.behind(revision)) watch.requestProgress()
      if (await world.until(() => shared.behind(revision).length === 0, progressMs / progressRequests)) return
    }
    const behind = shared.behind(revision).map(({ name, through }) => `${name} is at ${through}`)
    world.violations.add('watch guarantees', `watches do not come to revision ${revision}: ${behind.join('; ')}`)
  }

  private async convergence(when: string): Promise<void> {
    const { world } = this
    if (await world.until(() => world.converged(), progressMs)) return
    world.violations.add('convergence', `the nodes do not converge${when}: ${describeNodes(world)}`)
  }

  private async finals(client: string): Promise<Finals | undefined> {
    const { world, workload } = this
    let finals: Finals | undefined
    void workload.finals(world.client(client)).then((found) => (finals = found))
    await world.until(() => finals !== undefined, progressMs)
    if (finals === undefined) world.violations.add('progress', `the final reads of ${client} were not answered`)
    return finals
  }

  /** Cuts the power of all nodes at once. Everything that was read before must still be there afterwards. */
  private async blackout(before: Finals): Promise<void> {
    const { world } = this
    world.note('all', 'blackout')
    for (const name of world.names) world.crash(name)
    for (const name of world.names) world.start(name)
    const after = await this.finals('last')
    if (after === undefined) return
    for (const [key, one] of before) {
      const other = after.get(key)
      if (one?.value === other?.value && one?.revision === other?.revision) continue
      world.violations.add(
        'acknowledged is kept',
        `${key} was ${one?.value} @${one?.revision} before all nodes lost power, and ${other?.value} @${other?.revision} after`,
      )
    }
    // Damage to a file that is read only at a start shows now.
    await this.operator.settle()
    await this.convergence(' after a loss of power')
  }

  private async restore(): Promise<void> {
    const { world, history, operator, knobs, seed, drawWork, moduleWork, accessWork } = this
    assert(operator.saved !== undefined, 'a snapshot')
    world.note('operator', 'restores the last snapshot into a new cluster')
    await checkRestored(
      `${seed}/restored`,
      operator.saved,
      this.programs,
      history,
      world,
      knobs,
      drawWork,
      moduleWork,
      accessWork,
    )
  }
}

type Finals = ReadonlyMap<string, Final | undefined>

function textOf(error: unknown): string {
  return isError(error) ? (error.stack ?? error.message) : String(error)
}
