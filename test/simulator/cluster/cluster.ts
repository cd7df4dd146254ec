/**
 * The virtual cluster of the project's own tests. To the cluster that users get, it adds Byzantine members, machines with
 * runners, all standard checkers, and the coverage table.
 */
import type { Program } from '../../../execution/index.ts'
import { Adversary } from '../byzantine/adversary.ts'
import { addBftCheckers } from '../checkers/bft/standard.ts'
import { Checkers } from '../checkers/checker.ts'
import type { Property } from '../checkers/checker.ts'
import { addBftDocumentCheckers } from '../checkers/documents/standard.ts'
import { addFurtherCheckers } from '../checkers/standard.ts'
import type { StandardCheckers } from '../checkers/standard.ts'
import type { Violations } from '../../../src/testing/checkers/violations.ts'
import { Cluster as BasicCluster } from '../../../src/testing/cluster/cluster.ts'
import type { ClusterOptions as BasicOptions } from '../../../src/testing/cluster/cluster-options.ts'
import { defaultElectionTimeoutMs, defaultSkew } from '../../../src/testing/cluster/member-context.ts'
import type { MemberContext } from '../../../src/testing/cluster/member.ts'
import type { RunnerMachine } from './runner-machine.ts'
import { Coverage, exemptIn } from '../coverage-table/coverage.ts'
import type { DrawMisbehaviour } from '../coverage-table/draw-rows.ts'
import { NodeCoverage } from '../coverage-table/node-coverage.ts'
import type { BehaviourName } from '../coverage-table/rows.ts'
import { ServiceCoverage } from '../coverage-table/service-coverage.ts'
import { SyncCoverage } from '../coverage-table/sync-coverage.ts'
import { usualBytes } from '../../../src/testing/ports/folding.ts'
import { recentMsOf, simulatorContext } from './member-context.ts'

export interface ClusterOptions<List extends readonly Program[] = readonly Program[]> extends BasicOptions<List> {
  /** The Byzantine members of a BFT cluster, each with its behaviour. They run all the time, and checkers ignore them. */
  readonly liars?: Readonly<Record<string, BehaviourName>>
}

/** Makes a cluster of `size` nodes with the names n1, n2 and so on. No node runs yet. */
export function cluster<const List extends readonly Program[] = readonly Program[]>(
  size: number,
  options: ClusterOptions<List>,
): Cluster<List> {
  return new Cluster(size, options)
}

export class Cluster<List extends readonly Program[] = readonly Program[]> extends BasicCluster<List> {
  declare readonly violations: Violations<Property>
  declare readonly checkers: Checkers
  /** The Byzantine members, which are not in `names`. */
  readonly liars: readonly string[]
  readonly behaviours: Readonly<Record<string, BehaviourName>>
  /** Controls routes and restarts on behalf of the Byzantine members. */
  readonly adversary: Adversary
  /** How members cheat in draws. */
  readonly habits: Map<string, readonly DrawMisbehaviour[]> = new Map()
  /** The members that play an old release from their next start on, each with the last flag of that release. */
  readonly lastFlags: Map<string, number> = new Map()
  readonly machines: RunnerMachine[] = []
  readonly coverage: Coverage = new Coverage()
  /** The standard checkers. Some of them also count facts about the run. */
  readonly watched: StandardCheckers

  constructor(size: number, { liars = {}, ...options }: ClusterOptions<List>) {
    super(size, options)
    this.behaviours = liars
    this.liars = Object.keys(liars)
    this.names = this.names.filter((name) => !(name in liars))
    this.adversary = new Adversary(this, options.electionTimeoutMs ?? defaultElectionTimeoutMs)
    this.watched = this.addCheckers(options)
    const { checkers, coverage } = this
    checkers.add(new NodeCoverage(coverage))
    checkers.add(new ServiceCoverage(coverage))
    const { log } = this.watched.sync
    checkers.add(log.add(new SyncCoverage(log, coverage)))
  }

  private addCheckers(options: BasicOptions): StandardCheckers {
    const { checkers, consensus, violations } = this
    const exempt = exemptIn(this.coverage)
    const nowMs = (): number => this.time.nowMs
    const run = { consensus, skew: options.skew ?? defaultSkew, recentMs: recentMsOf(options), nowMs, violations }
    const watched = addFurtherCheckers(checkers, this.basicCheckers, run, exempt)
    if (consensus !== 'bft') return watched
    // Members of release 0.2.0 violate these properties.
    if (options.older === undefined)
      addBftCheckers(checkers, {
        nowMs,
        isHonest: (name) => this.names.includes(name),
        answerBytesPerSecond: options.sizes?.answerBytesPerSecond,
      })
    else exempt('run: the checkers of BFT are left out beside an older release')
    addBftDocumentCheckers(checkers, watched.documents.log, options.folds?.keepBytes ?? usualBytes, exempt)
    return watched
  }

  protected override makeCheckers(): Checkers {
    return new Checkers(this.violations)
  }

  protected override makeContext(options: BasicOptions): MemberContext {
    return simulatorContext(this, options)
  }

  override startAll(): void {
    super.startAll()
    for (const name of this.liars) this.start(name)
  }

  override healAll(names: readonly string[] = this.names): void {
    super.healAll(names)
    for (const machine of this.machines) machine.wake()
  }

  /** Faults target the leader, and only honest nodes are healed, so a Byzantine leader is skipped. */
  override leader(): string | undefined {
    return this.leaderExcept(this.liars)
  }
}
