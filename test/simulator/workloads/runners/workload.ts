/**
 * The simulator's runner workload: a few machines, and a user who deploys three services. After the faults the running
 * processes must match the desired state.
 */
import { hostsPrefix, placedAt, progressKey } from '../../../../src/platform/runner/codec.ts'
import type { Progress } from '../../../../src/platform/runner/codec.ts'
import { isGivenUp, desiredStateMismatch, missedRollback } from '../../checkers/runners/desired-state.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Knobs } from '../../knobs.ts'
import { Supervisor, appTraits } from '../apps.ts'
import { RunnerMachine } from '../../cluster/runner-machine.ts'
import { Deployer, deployedServices } from './deployer.ts'
import { exemptIn } from '../../coverage-table/coverage.ts'

const personMs = 30_000
/** Enough for the longest pause between two starts, the lease of a host, and an update of every instance. */
const settleMs = 150_000
const lookEveryMs = 500
/** How many consecutive checks must pass. */
const steadyLooks = 4

export class RunnerWorkload {
  private readonly cluster: Cluster
  private readonly knobs: Knobs
  private deploying: { readonly person: Deployer; readonly done: Promise<void> } | undefined

  constructor(cluster: Cluster, knobs: Knobs) {
    this.cluster = cluster
    this.knobs = knobs
  }

  /** Starts the machines and the deployer. They also know nodes that may be added later. */
  begin(laterNames: readonly string[], isOver: () => boolean): void {
    const { cluster, knobs } = this
    if (knobs.runners === 0) return
    const random = cluster.random.split('runners')
    for (let number = 1; number <= knobs.runners; number++) {
      new RunnerMachine(number, cluster, appTraits(random, knobs, laterNames)).wake()
    }
    const person = new Deployer(cluster, cluster.guests.client('person', { extra: laterNames }))
    this.deploying = { person, done: person.work(knobs.deployEveryMs, isOver) }
  }

  /** After the faults, waits until the processes match the desired state, and turns the machines off. */
  async settle(): Promise<void> {
    const { cluster, deploying } = this
    if (deploying === undefined) return
    const { history } = cluster.watched
    const supervisor = new Supervisor('runners', cluster)
    await supervisor.within(deploying.done, personMs, 'the person who deploys gets no answer')
    const untilMs = Math.max(cluster.time.nowMs, cluster.certifiedMs) + settleMs
    const exempt = exemptIn(cluster.coverage)
    const askedAgain = new Set<object>()
    let wrong: string[] = []
    let crashing: string[] = []
    for (let looks = 0; looks < steadyLooks && history.whole && cluster.time.nowMs < untilMs;) {
      await cluster.run(lookEveryMs)
      for (const service of deployedServices.filter((one) => !askedAgain.has(one) && isGivenUp(history, one))) {
        askedAgain.add(service)
        exempt('what is wanted runs: a sound release was given up under faults')
        await supervisor.within(deploying.person.again(service), personMs, 'the person who deploys gets no answer')
      }
      const machines = cluster.machines.map(({ name, labels, system }) => ({
        name,
        labels,
        starts: system.starts(),
      }))
      wrong = deployedServices.flatMap((service) => desiredStateMismatch(history, service, machines, exempt) ?? [])
      crashing = deployedServices.flatMap((service) => missedRollback(history, service) ?? [])
      looks = wrong.length + crashing.length === 0 ? looks + 1 : 0
    }
    for (const what of crashing) cluster.violations.add('crashing releases are rolled back', what)
    for (const what of wrong) cluster.violations.add('what is wanted runs', what)
    this.count()
    for (const machine of cluster.machines) machine.powerOff()
  }

  /** Counts the planners' decisions in the coverage table. */
  private count(): void {
    const { coverage, watched } = this.cluster
    const progressKeys = new Set(deployedServices.map(progressKey))
    for (const [revision, { events }] of watched.history.all()) {
      for (const { type, key, value } of events) {
        const from = type === 'delete' ? placedAt(key)?.host : undefined
        if (from !== undefined && watched.history.get(hostsPrefix + from, revision) === undefined) {
          coverage.hit('runner: instance taken from a host that is gone')
        }
        if (type !== 'put' || !progressKeys.has(key)) continue
        const { state, good } = JSON.parse(value) as Progress
        if (state === 'done' && good > 1) coverage.hit('runner: update done')
        if (state === 'failed' && good > 0) coverage.hit('runner: update failed')
      }
    }
  }
}
