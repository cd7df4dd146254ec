/**
 * The simulator's workload for queues. After the faults, the workers that have lived through them must drain the queue,
 * and wake up for one more job. Then the apps work once more without faults, where nothing excuses an overlap.
 * Last, jobs that are added under a pause show whether priorities and attempts are followed. With flag 27, a large batch follows,
 * and then all workers die.
 */
import type { App } from '../../../../src/platform/service/index.ts'
import type { AppProcess } from '../../../../src/testing/cluster/app-process.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Life } from '../../../../src/testing/runtime/process.ts'
import type { Knobs } from '../../knobs.ts'
import { Supervisor, appTraits } from '../apps.ts'
import { QueueChecker } from './checker.ts'
import { QueueApp } from './queue-app.ts'
import type { QueueWorld } from './queue-app.ts'
import { exemptIn } from '../../coverage-table/coverage.ts'

const startAgainMs = 200
const calmMs = 2_500
const lookEveryMs = 500
/** Shorter than the minute after which an idle worker looks for jobs by itself. */
const stepMs = 50_000

export class QueueWorkload {
  private readonly cluster: Cluster
  private readonly knobs: Knobs
  private readonly supervisor: Supervisor
  private readonly world: QueueWorld
  private readonly processes: AppProcess[] = []
  private readonly lives = new Map<AppProcess, { readonly app: QueueApp; readonly done: Promise<void> }>()
  private hasFaults = true

  constructor(cluster: Cluster, knobs: Knobs) {
    this.cluster = cluster
    this.knobs = knobs
    this.supervisor = new Supervisor('queues', cluster)
    this.world = {
      random: cluster.random.split('queue work'),
      checker: new QueueChecker(cluster.violations, exemptIn(cluster.coverage)),
      hasFaults: () => this.hasFaults,
      note: (who, what) => cluster.note(who, what),
      crash: (process) => {
        if (!this.hasFaults) return
        process.kill()
        this.supervisor.outside(startAgainMs, () => void process.start())
      },
      cutOff: ({ name }, durationMs) => {
        cluster.note(name, 'is cut off during a long job')
        cluster.coverage.hit('queue: worker cut off during a long job')
        cluster.partition(name, cluster.names, this.world.random.pick(['cut', 'blackhole']))
        this.supervisor.outside(durationMs, () => cluster.rejoin(name))
      },
    }
  }

  begin(laterNames: readonly string[]): void {
    const { cluster, knobs, world } = this
    for (let i = 1; i <= (knobs.queueApps ?? 0); i++) {
      const setUp = (opened: App, life: Life): void => {
        const app = new QueueApp(world, process, opened, life)
        this.lives.set(process, { app, done: app.produce(world.hasFaults, false) })
      }
      const traits = appTraits(world.random, knobs, laterNames)
      const process: AppProcess = cluster.guests.app(`queue${i}`, { name: 'queue', drainMs: 200, setUp }, traits)
      this.processes.push(process)
      this.supervisor.outside(Math.max(0, knobs.faultsMs - knobs.callMs), () => void process.start())
    }
  }

  endFaults(): void {
    this.hasFaults = false
  }

  async settle(): Promise<void> {
    const { supervisor, processes } = this
    if (processes.length === 0) return
    const started = Promise.all(processes.map((process) => supervisor.started(process)))
    await supervisor.within(started, stepMs, 'apps with queues do not start')
    await supervisor.within(this.check(), 6 * stepMs, 'requests to a queue do not end')
    supervisor.isOver = true
    const stopped = Promise.all(processes.map((process) => process.stop()))
    await supervisor.within(stopped, stepMs, 'apps with queues do not end')
  }

  private async check(): Promise<void> {
    const { time } = this.cluster
    const lives = [...this.lives.values()]
    await Promise.all(lives.map(({ done }) => done))
    const reader = lives[0]?.app
    if (reader === undefined || !(await this.drains(reader))) return
    await reader.add()
    if (!(await this.drains(reader))) return
    const untilMs = time.nowMs + calmMs
    await Promise.all(lives.map(({ app }) => app.produce(() => time.nowMs < untilMs, true)))
    if (!(await this.drains(reader))) return
    const { protectsGroups: hasFlag } = this.cluster.watched.streams.log
    await reader.probe()
    if (!(await this.drains(reader))) return
    // The checkers of the history miss an entry that has more revisions than the history keeps.
    const mayBeShort =
      this.knobs.historyRevisions <= 1_000 || this.cluster.coverage.count('fault: history settings') > 0
    if (hasFlag && !mayBeShort) await reader.probeBatch()
    if (!(await this.drains(reader))) return
    const final = await reader.read()
    this.world.checker.finished(final)
    if (hasFlag) {
      this.world.checker.checkStacks(final)
      await reader.outliveWorkers(this.processes)
    }
    this.cluster.coverage.hit('queue: drained and checked')
  }

  /** Only reads unless the queue is paused, because any command could wake a worker that has missed a job. */
  private async drains(reader: QueueApp): Promise<boolean> {
    const { time, violations } = this.cluster
    for (const untilMs = time.nowMs + stepMs; time.nowMs < untilMs; await reader.sleep(lookEveryMs)) {
      await reader.resumeIfPaused()
      if (await reader.isDrained()) return true
    }
    const { jobs, status } = await reader.read()
    const left = this.world.checker.unfinished(jobs).map(({ data, state }) => `job ${data} is ${state}`)
    violations.add('no job is stranded', `${JSON.stringify(status)}: ${left.join(', ')}`)
    return false
  }
}
