/**
 * The simulator's workload for streams, broadcasts and settings. A few apps, each a process that faults hit, append and
 * read events, join all consumer groups, broadcast, and change the settings that all of them follow. After the faults
 * the groups must reach the ends of their streams.
 */
import type { App } from '../../../../src/platform/service/index.ts'
import type { AppProcess } from '../../../../src/testing/cluster/app-process.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Knobs } from '../../knobs.ts'
import type { Life } from '../../../../src/testing/runtime/process.ts'
import { StreamCoverage } from '../../coverage-table/stream-coverage.ts'
import { itemAt } from '../../weights.ts'
import { Supervisor, appTraits } from '../apps.ts'
import { consume, groups } from './groups.ts'
import { followSettings, broadcastAndSettingsOperations, shownSettings, subscribe } from './broadcasts-and-settings.ts'
import { expected, read, streamOperations } from './producers.ts'
import { streamNames, streamsOf, takeTime } from './worker.ts'
import type { StreamOperation, StreamWorld, Worker } from './worker.ts'

const loops = 2
const startAgainMs = 200
/** How long each step after the faults may take. The grants of dead consumers expire sooner, even by slow clocks. */
const stepMs = 30_000
/** Events are due later than this only if a wall clock was far ahead. */
const dueSoonMs = 13_000
const settingsMs = 10_000
const lookEveryMs = 100
const operations = [...streamOperations, ...broadcastAndSettingsOperations]
const weightSum = operations.reduce((sum, { weight }) => sum + weight, 0)

export class StreamWorkload {
  private readonly cluster: Cluster
  private readonly knobs: Knobs
  private readonly world: StreamWorld
  private readonly supervisor: Supervisor
  private readonly apps: AppProcess[] = []
  /** For each app, its current worker, and a promise that resolves when the worker has finished its operations. */
  private readonly lives = new Map<string, { readonly worker: Worker; readonly done: Promise<unknown> }>()
  private isCalm = false
  private freshNumber = 0

  constructor(cluster: Cluster, knobs: Knobs) {
    this.cluster = cluster
    this.knobs = knobs
    this.supervisor = new Supervisor('streams', cluster)
    const isCalm = (): boolean => this.isCalm
    this.world = {
      knobs,
      recentAppends: [],
      random: cluster.random.split('stream work'),
      get isCalm() {
        return isCalm()
      },
      get protectsGroups() {
        return cluster.watched.streams.log.protectsGroups
      },
      tell(fact) {
        const { checkers, trace, time } = cluster
        trace.add(time.nowMs, 'streams', fact.kind, undefined, JSON.stringify(fact))
        checkers.told(fact)
      },
      hit: (row) => cluster.coverage.hit(row),
      fresh: () => ++this.freshNumber,
    }
  }

  /** Makes the processes, which start for the last seconds of the faults. They also know nodes that may be added later. */
  begin(laterNames: readonly string[]): void {
    const { cluster, knobs, apps } = this
    if (knobs.streamApps === 0) return
    const { log } = cluster.watched.streams
    cluster.checkers.add(log.add(new StreamCoverage(log, cluster.coverage)))
    const random = cluster.random.split('stream apps')
    for (let i = 1; i <= knobs.streamApps; i++) {
      const setUp = (app: App, life: Life): Promise<void> => this.live(process, app, life)
      const traits = appTraits(random, knobs, laterNames)
      const process: AppProcess = cluster.guests.app(`worker${i}`, { name: 'worker', drainMs: 1_000, setUp }, traits)
      apps.push(process)
    }
    this.supervisor.outside(Math.max(0, knobs.faultsMs - knobs.callMs), () => {
      for (const app of apps) void app.start()
    })
  }

  /** From now on no operation begins, and no handler kills its process. */
  endFaults(): void {
    this.isCalm = true
  }

  /** One life of an app. */
  private async live(process: AppProcess, app: App, life: Life): Promise<void> {
    const { world, knobs, supervisor } = this
    const die = (): void =>
      life.enter('death', 0, () => {
        process.kill()
        supervisor.outside(startAgainMs, () => void (supervisor.isOver || process.start()))
      })
    const source = `${process.name}.${world.fresh()}`
    const worker: Worker = { source, app, life, world, die, streams: streamsOf(app, knobs) }
    subscribe(worker)
    // A transaction would make a stream with other partitions, so nothing is appended before the consumers have made them.
    const ready = Promise.all(consume(worker).map((one) => one.ready()))
    await Promise.all([ready, followSettings(worker, process.name)])
    const done = Promise.all(Array.from({ length: loops }, () => this.work(worker)))
    this.lives.set(process.name, { worker, done })
  }

  private async work(worker: Worker): Promise<void> {
    for (;;) {
      await takeTime(worker, 2 * this.knobs.streamEveryMs)
      if (this.isCalm) return
      await this.pickOperation().run(worker).catch(expected)
    }
  }

  private pickOperation(): StreamOperation {
    const at = this.world.random.between(0, weightSum)
    return itemAt(operations, at, ({ weight }) => weight) ?? (operations[0] as never)
  }

  /** After the faults: lets the groups come to the end, reads all streams and the settings, and ends all apps. */
  async settle(): Promise<void> {
    const { cluster, supervisor, apps } = this
    if (apps.length === 0) return
    const within = (work: readonly Promise<unknown>[], otherwise: string): Promise<void> =>
      supervisor.within(Promise.all(work), stepMs, otherwise)
    await within(
      apps.map((app) => supervisor.started(app)),
      'apps with streams do not start',
    )
    const lives = [...this.lives.values()]
    await within(
      lives.map(({ done }) => done),
      'appends, broadcasts or changes of settings do not end',
    )
    // Polls, because the check is too expensive to run after every event.
    for (let left = stepMs; left > 0 && this.unhandled().length > 0; left -= lookEveryMs) await cluster.run(lookEveryMs)
    for (const what of this.unhandled()) cluster.violations.add('progress', what)
    await within(
      lives.slice(0, 1).map(({ worker }) => this.readAll(worker)),
      'the final reads of streams and settings are not answered',
    )
    await cluster.until(() => cluster.watched.streams.settings.differences.length === 0, settingsMs)
    supervisor.isOver = true
    await within(
      apps.map((app) => app.stop()),
      'apps with streams do not end',
    )
  }

  /** For each group that is not at the end, the first event that it has not moved past. */
  private unhandled(): string[] {
    const { log } = this.cluster.watched.streams
    if (!log.whole) return []
    if (log.nextDueInMs < dueSoonMs) return [`an event that is due in ${log.nextDueInMs} ms stays delayed`]
    return groups.flatMap(({ stream, group }) => {
      const logged = log.streams.get(stream)
      const places = logged?.groups.get(group)?.places
      if (logged === undefined || places === undefined) return [`${stream} has no group ${group}`]
      const open = [...logged.events.values()].find(
        ({ sequence, partition }) => sequence >= Math.max(logged.first, places[partition]?.next ?? 0),
      )
      return open === undefined ? [] : [`${group} does not get past event ${open.sequence} of ${stream}`]
    })
  }

  private async readAll(worker: Worker): Promise<void> {
    for (;;) {
      try {
        for (const stream of streamNames) await read(worker, stream, { from: 1 })
        const value = shownSettings(await worker.app.settings().get())
        return this.world.tell({ kind: 'settings final', value })
      } catch (error) {
        expected(error)
        await takeTime(worker, startAgainMs)
      }
    }
  }
}
