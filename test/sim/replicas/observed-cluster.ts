/** One of the clusters that a run has seen: its newest member table, and standard checkers of its own. */
import { hex } from '../../../base/index.ts'
import type { Machine } from '../../../execution/index.ts'
import { decodeConfiguration } from '../../../src/replica/index.ts'
import type { Configuration, Member } from '../../../src/replica/members/configuration.ts'
import { Checkers } from '../../simulator/checkers/checker.ts'
import type { DrawLog } from '../../simulator/checkers/draws/log.ts'
import { addCountingCheckers } from '../../simulator/checkers/standard.ts'
import { recentMsOf } from '../../simulator/cluster/member-context.ts'
import { KeyStays, OneValue } from '../../simulator/workloads/draws/result-checkers.ts'
import { QueueChecker } from '../../simulator/workloads/queues/checker.ts'
import type { TrackedJob } from '../../simulator/workloads/queues/checker.ts'
import { restoredJob } from './app/mails.ts'
import { VoterCount } from './checks.ts'
import type { Pod } from './pod.ts'
import { electionTimeoutMs, skew, tickMs } from './settings.ts'
import type { World } from './world.ts'

export const clusterName = (id: Uint8Array): string => `cluster ${hex(id).slice(0, 8)}`

export class ObservedCluster {
  readonly name: string
  readonly checkers: Checkers
  readonly draws: DrawLog
  readonly key: KeyStays
  readonly values: OneValue
  /** The keys whose writes were acknowledged. */
  readonly written: string[] = []
  readonly queue: QueueChecker
  /** Every later cluster must have what this one had acknowledged before this time. */
  archivedMs = -Infinity
  /** What was known of the jobs of the queue at that time. */
  archivedJobs: readonly TrackedJob[] = []
  /** Whether a fault has taken the data of a majority of its voters. */
  isLost = false
  /** The highest index that a member has applied. */
  index = 0
  private configuration: Configuration | undefined
  private readonly world: World
  private readonly voterCount: VoterCount

  constructor(name: string, world: World) {
    const { violations, time, settings } = world
    this.name = name
    this.world = world
    this.checkers = new Checkers(violations)
    const recentMs = recentMsOf({ seed: 0, tickMs, electionTimeoutMs, skew })
    const run = { nowMs: () => time.nowMs, recentMs, skew, violations }
    this.draws = addCountingCheckers(this.checkers, run, world.exempt).draws.log
    this.key = new KeyStays(world.reportOf('the key stays'))
    this.values = new OneValue(world.reportOf('one value for a name'))
    this.draws.listen((_, after) => this.key.changed(after))
    this.voterCount = new VoterCount(settings.voters, world.reportOf('voters stay at the target'), world.exempt)
    this.queue = new QueueChecker(violations, world.exempt)
    const origin = [...world.clusters.values()].findLast(({ archivedMs }) => archivedMs > -Infinity)
    for (const job of origin?.queue.jobs ?? []) this.queue.jobs.push(restoredJob(job, origin?.archivedJobs[job.label]))
  }

  /** The archive will have all that this cluster has acknowledged so far. */
  markArchived(): void {
    this.archivedMs = this.world.time.nowMs
    this.archivedJobs = structuredClone(this.queue.jobs)
  }

  get members(): readonly Member[] {
    return this.configuration?.members ?? []
  }

  /** In a joint configuration, the old voters and the new ones. */
  get voters(): readonly Member[] {
    const { voters = [], votersOutgoing = [] } = this.configuration?.confState ?? {}
    return this.members.filter(({ id }) => voters.includes(id) || votersOutgoing.includes(id))
  }

  /** The pods that have the directories of these members. */
  podsOf(members: readonly Member[]): Pod[] {
    return this.world.pods.filter((pod) => members.some(({ name }) => name === pod.volume.identity?.name))
  }

  /** A member has loaded this state, or has applied an entry to it. */
  saw(machine: Machine): void {
    if (machine.appliedIndex <= this.index) return
    const { world, members, voters } = this
    this.index = machine.appliedIndex
    this.configuration = decodeConfiguration(machine.configuration)
    const { confState } = this.configuration
    this.voterCount.configured(confState.voters.length)
    if (this.members.length < members.length) world.reached('members: one is removed')
    if (this.voters.length === voters.length) return
    world.note(`${this.name} has the voters ${this.voters.map(({ name }) => name).join(' ')}`)
    if (confState.votersOutgoing.length > 0) world.reached('members: a vote is swapped')
    const unlisted = this.podsOf(this.voters).find((pod) => !pod.mayVote)
    if (unlisted !== undefined) world.reportOf('one cluster grants')(`${unlisted.name} votes, and is not listed`)
  }
}
