/**
 * Supervises one instance of a service on its host: installs, starts, restarts and stops it, and reports these states.
 *
 *     installing ─→ (waiting) ─→ starting ─→ ready ─→ ending
 *       ↕   ↑                       │          │
 *   unbuilt └────── crashing ←──────┴──────────┘
 *
 * An instance has at most one process group: the next starts only after every process of the previous one has exited.
 */
import { backoffMs, hex, isNitroError, messageOf } from '../../../../base/index.ts'
import { Wakeup, pause } from '../../../waiting/index.ts'
import { isCrash, stableMs } from '../state/crashes.ts'
import { placedKey } from '../state/keys.ts'
import type { ExitStatus, InstanceId, Placement, Release, Report } from '../state/model.ts'
import { localAddress, tagOf, tagVariable } from './environment.ts'
import type { AppHosts } from './environment.ts'
import { ProcessGroup, endText, graceMsOf, isRunning } from './process-group.ts'
import { fetchRelease, launch } from './launch.ts'
import { probeApp, probeLiveness, startupMsMax } from './liveness.ts'
import type { ProbedApp } from './liveness.ts'
import type { HostPorts, InstanceLog, InstanceRecord } from './ports.ts'
import type { PreparedRelease } from './preparing.ts'
import { Readiness } from './readiness.ts'
import type { AppWatch, Registry } from './registry.ts'

const pauseMsMin = 500
const pauseMsMax = 60_000
/** A process that has run this long resets the restart backoff. */
const goodMs = 60_000
/**
 * The polling intervals for a process that is starting or stopping, and for one that is adopted or waiting for its
 * lock.
 */
const pollMs = 100
const slowPollMs = 500
/** If a start takes longer than this, the report includes the last log lines. */
const slowMs = 30_000
/** A crash counts only if the cluster answers within this time after it. */
const clusterAnswerMs = 2_000
const startIdBytes = 6

type RestartCause = 'memory' | 'liveness' | 'hang'

/** What an exit status says of each cause. */
const exitMarks: Readonly<Record<RestartCause, Partial<ExitStatus>>> = {
  memory: {},
  liveness: { failedLiveness: true },
  hang: { failedLiveness: true, wasHung: true },
}

/** The timeouts for stopping a process. */
export interface StopTimeouts {
  /** The delay from the `ending` report to SIGTERM, which lets gateways stop sending requests to the port. */
  readonly noticeMs: number
  /** From SIGTERM to SIGKILL. */
  readonly graceMs: number
}

/** An app with a long `drainMs` gets a longer grace period. */
export const gracefulStop: StopTimeouts = { noticeMs: 1_000, graceMs: 15_000 }
/** Short, because a process that has exceeded its memory limit may keep growing, and a hung one ignores SIGTERM. */
const forcedStop: StopTimeouts = { noticeMs: 0, graceMs: 2_000 }

/** The dependencies that the host provides to an instance. */
export interface InstanceContext {
  readonly ports: HostPorts
  readonly registry: Registry
  readonly apps: AppHosts
  /** Whether processes may be started. The host calls `wake` on waiting instances when this may have changed. */
  mayStart(): boolean
  freePort(): Promise<number>
  report(place: InstanceId, report: Report | undefined): void
}

export class Instance {
  readonly place: InstanceId
  readonly placed: Placement
  /** Undefined until it was read. */
  release: Release | undefined
  /** The latest report, if any. */
  report: Report | undefined
  /** Undefined while there is no process. */
  group: ProcessGroup | undefined
  /** The value of `PORT`, from the moment it is chosen; 0 for none. */
  port = 0
  /**
   * Identifies the current start. It is set from before the build until the process is gone, so that neither is
   * mistaken for a stray.
   */
  startId: string | undefined
  private readonly context: InstanceContext
  private readonly log: InstanceLog
  private readonly bell: Wakeup
  private readonly stop = new AbortController()
  private record: InstanceRecord | undefined
  private placedAt: number
  private ending: StopTimeouts | undefined
  private isLeft = false
  /** Set while the runner ends the process in order to restart it. */
  private restartCause: RestartCause | undefined
  private restarts: number
  private countedRestarts: number
  private crashes: number
  private wasReady: boolean
  private isHung = false
  private last: ExitStatus | undefined
  /** The log lines of the last failure. They are reported until a process is ready. */
  private lines: readonly string[] | undefined
  private warning: string | undefined
  private doublings = 0

  /** With a record it adopts the process, if that still runs. */
  constructor(context: InstanceContext, place: InstanceId, placed: Placement, record?: InstanceRecord) {
    const { ports } = context
    this.context = context
    this.place = place
    this.placed = placed
    this.placedAt = placed.at
    this.record = record
    this.release = record?.release
    this.restarts = record?.restarts ?? 0
    this.countedRestarts = record?.countedRestarts ?? this.restarts
    this.crashes = record?.crashes ?? 0
    this.wasReady = record?.ready !== undefined || this.crashes > 0
    this.last = record?.last
    this.log = ports.machine.openLog(place)
    this.bell = new Wakeup(ports.scheduler)
    if (record === undefined) return
    const group = new ProcessGroup(ports, record)
    // SIGTERM ends the shell of a start script at once, while the program behind it may still drain.
    if (record.wasAskedToEnd === true ? !group.isGone() : isRunning(ports.machine.processes, record.mark)) {
      this.group = group
      this.port = record.port
      this.startId = record.startId
      this.log.say(`process ${record.mark.pid} was adopted`)
      ports.metrics.add('nitrostate_runner_adoptions_total')
    } else {
      this.log.flush()
      this.log.say(`process ${record.mark.pid} has ended while no runner ran`)
      this.last = { code: null, signal: null, at: ports.clock.wallMs() }
      this.restarts++
      this.countedRestarts++
    }
  }

  get isEnding(): boolean {
    return this.ending !== undefined
  }

  /** Stops the process, after which `run` resolves. A later call can shorten the timeouts. */
  end(ending: StopTimeouts): void {
    if (this.ending === undefined || ending.graceMs < this.ending.graceMs) this.ending = ending
    this.stop.abort()
    this.bell.notify()
  }

  /** Makes `run` resolve, and leaves the process running for the next runner to adopt. */
  leave(): void {
    this.isLeft = true
    this.stop.abort()
    this.bell.notify()
  }

  wake(): void {
    this.bell.notify()
  }

  /** Makes the reports refer to a later placement that has the same code. */
  adoptPlacement(placedAt: number): void {
    this.placedAt = placedAt
    if (this.report !== undefined) this.reportState(this.report.state, this.report.address)
  }

  /** Restarts a process that has exceeded its memory limit. */
  restartForMemory(memoryMb: number): void {
    const reason = `the process takes ${Math.ceil(memoryMb)} MiB and may take ${this.placed.memoryMb}`
    this.restart('memory', reason)
  }

  private restart(cause: RestartCause, reason: string): void {
    if (this.restartCause !== undefined || this.isEnding) return
    this.restartCause = cause
    this.log.say(`${reason}, so it is restarted`)
    this.context.ports.metrics.add(
      cause === 'memory' ? 'nitrostate_runner_memory_restarts_total' : 'nitrostate_runner_liveness_restarts_total',
    )
    this.bell.notify()
  }

  /** Never rejects. */
  async run(): Promise<void> {
    const { machine, scheduler, logger } = this.context.ports
    const { signal } = this.stop
    while (!this.isLeft && (this.group !== undefined || !signal.aborted)) {
      try {
        if (this.group !== undefined && this.record !== undefined) await this.supervise(this.group, this.record)
        else if (this.context.mayStart()) await this.start()
        else await this.bell.sleep()
      } catch (error) {
        logger.error({ ...this.place, reason: messageOf(error) }, 'cannot supervise an instance; retrying')
        await pause(scheduler, pauseMsMin)
      }
    }
    this.log.close(!this.isLeft)
    if (this.isLeft) return
    this.tryRecordChange(() => machine.records.remove(this.place))
    this.context.report(this.place, undefined)
  }

  private async start(): Promise<void> {
    const { ports, apps } = this.context
    const { place, placed } = this
    this.log.begin()
    const startId = hex(ports.random.bytes(startIdBytes))
    this.startId = startId
    const [release, prepared] = (await this.prepare(startId)) ?? []
    if (release === undefined || prepared === undefined) return
    this.warning = prepared.warning
    try {
      const port = release.kind === 'port' ? await this.context.freePort() : 0
      this.port = port
      if (this.stop.signal.aborted || !this.context.mayStart()) return
      this.log.say(`starting release ${placed.release}`)
      const { ended, mark } = await launch(ports, { place, placed, release, prepared, apps, port, startId })
      const { restarts, countedRestarts, crashes, last } = this
      const record = { place, placed, release, mark, startId, port, restarts, countedRestarts, crashes, last }
      this.group = new ProcessGroup(ports, record, ended, this.bell.notify)
      this.saveRecord(record)
      ports.metrics.add('nitrostate_runner_starts_total')
    } catch (error) {
      this.log.say(`cannot start: ${messageOf(error)}`)
      await this.failed('crashing')
    }
  }

  /** Fetches and builds the release. After a failure, waits for the backoff and returns undefined. */
  private async prepare(startId: string): Promise<readonly [Release, PreparedRelease] | undefined> {
    const { ports } = this.context
    const { place, placed } = this
    const { signal } = this.stop
    if (this.report === undefined) this.reportState('installing')
    try {
      this.release ??= await fetchRelease(ports, place, placed.release, signal)
      const release = this.release
      const say = (line: string): void => this.log.say(line)
      const marks = { [tagVariable]: tagOf(ports.machine.id, place, startId) }
      return [release, await ports.preparer.prepare({ place, number: placed.release, release, signal, say, marks })]
    } catch (error) {
      if (signal.aborted) return undefined
      for (const line of messageOf(error).split('\n')) this.log.say(line)
      if (!isNitroError(error, 'BuildFailed')) await this.failed(this.last === undefined ? 'installing' : 'crashing')
      else {
        // Keep retrying slowly: the cause may be a temporary outage of the package registry.
        this.doublings = Infinity
        await this.failed('unbuilt')
      }
      return undefined
    }
  }

  private async failed(state: Report['state']): Promise<void> {
    const pauseMs = backoffMs(pauseMsMin, pauseMsMax, this.doublings++)
    this.lines = this.log.lastLines()
    this.reportState(state)
    await pause(this.context.ports.scheduler, pauseMs, this.stop.signal)
  }

  /** Supervises a process until its whole group has exited or the runner stops. */
  private async supervise(group: ProcessGroup, record: InstanceRecord): Promise<void> {
    const { clock, metrics } = this.context.ports
    const sinceMs = clock.monotonicMs()
    await this.finish(group, await this.whileRunning(group, record))
    const end = group.end()
    if (this.isLeft || end === undefined) return
    this.group = undefined
    this.startId = undefined
    this.last = this.restartCause === undefined ? end : { ...end, ...exitMarks[this.restartCause] }
    const hasCrashed = this.restartCause !== undefined || isCrash(end)
    this.isHung = false
    this.restartCause = undefined
    this.log.flush()
    this.log.say(`process ${group.pid} ${endText(end)}`)
    if (this.isEnding) return
    this.restarts++
    metrics.add('nitrostate_runner_crashes_total')
    const livedMs = clock.monotonicMs() - sinceMs
    if (livedMs >= goodMs) this.doublings = 0
    if (livedMs >= stableMs) this.crashes = 0
    void this.countRestart(hasCrashed)
    await this.failed('crashing')
  }

  /** An outage of the cluster ends single services and may crash others, which says nothing about their release. */
  private async countRestart(hasCrashed: boolean): Promise<void> {
    const { signal } = this.stop
    try {
      await this.context.ports.client.store.get(placedKey(this.place), { signal, timeoutMs: clusterAnswerMs })
    } catch {
      return
    }
    this.countedRestarts++
    if (hasCrashed) this.crashes++
    if (this.report !== undefined && !signal.aborted) this.reportState(this.report.state, this.report.address)
  }

  /** Probes a process until it has exited or must end. Returns its address, or an empty one if it was never ready. */
  private async whileRunning(group: ProcessGroup, record: InstanceRecord): Promise<string> {
    const isOn = (): boolean =>
      !this.stop.signal.aborted && this.restartCause === undefined && group.end() === undefined
    const probing = new AbortController()
    const app = record.release.kind === 'app' ? this.watchApp(record, probing.signal) : undefined
    try {
      const ready = record.ready ?? (await this.untilReady(group, record, app, isOn))
      this.recordDrain(app)
      if (ready !== undefined && isOn()) {
        this.lines = undefined
        this.reportState('ready', ready.address, ready.at)
        void probeLiveness(this.context.ports, record, probing.signal, (reason) => this.restart('liveness', reason))
      }
      while (isOn()) {
        await this.bell.sleep(group.isAdopted ? slowPollMs : undefined)
        this.recordDrain(app)
      }
      return ready?.address ?? ''
    } finally {
      probing.abort()
      app?.close()
    }
  }

  private watchApp({ place, startId }: InstanceRecord, signal: AbortSignal): AppWatch {
    const { ports, registry, apps } = this.context
    const watch = registry.watch(place.namespace, startId, this.bell.notify)
    const app: ProbedApp = {
      service: place,
      watch,
      address: () => this.record?.ready && localAddress(apps, this.record.ready.address),
      waitsForLock: () => this.report?.state === 'waiting',
      setHung: (isHung) => this.setHung(isHung),
      restart: (reason) => this.restart('hang', reason),
    }
    void probeApp(ports, app, signal)
    return watch
  }

  private setHung(isHung: boolean): void {
    if (isHung === this.isHung) return
    this.isHung = isHung
    this.log.say(isHung ? 'the app hangs: it has left the registry, and does not answer' : 'the app answers again')
    this.lines = isHung ? this.log.lastLines() : undefined
    this.reportState(isHung ? 'starting' : 'ready', this.record?.ready?.address)
  }

  /** The record keeps `drainMs`, because an app leaves the registry when it begins to drain. */
  private recordDrain(app: AppWatch | undefined): void {
    const { record } = this
    const drainMs = Math.max(0, ...(app?.entries() ?? []).map((entry) => entry.drainMs))
    if (record !== undefined && drainMs > (record.drainMs ?? 0)) this.saveRecord({ ...record, drainMs })
  }

  private async untilReady(
    group: ProcessGroup,
    record: InstanceRecord,
    app: AppWatch | undefined,
    isOn: () => boolean,
  ): Promise<InstanceRecord['ready']> {
    const { ports } = this.context
    const readiness = new Readiness(ports, record, group, app)
    let slowAtMs = ports.clock.monotonicMs() + slowMs
    while (isOn()) {
      const status = await readiness.check()
      if (status.state === 'ready') {
        const ready = { at: ports.clock.wallMs(), address: status.address }
        // An instance may well fail a few times at first, for example until its database is up.
        if (!this.wasReady) this.crashes = 0
        this.wasReady = true
        this.saveRecord({ ...record, ready, crashes: this.crashes })
        return ready
      }
      if (readiness.isOverdue) this.restart('liveness', `the process is not ready after ${startupMsMax / 1_000} s`)
      const isSlow = status.state === 'starting' && ports.clock.monotonicMs() >= slowAtMs
      if (isSlow) {
        this.log.say(readiness.awaited())
        this.lines = this.log.lastLines()
        slowAtMs = Infinity
      }
      if (isSlow || this.report?.state !== status.state) this.reportState(status.state)
      await this.bell.sleep(status.state === 'waiting' ? slowPollMs : pollMs)
    }
    return undefined
  }

  /** Stops the group gracefully if its leader still runs or a stop has begun, and then kills any remaining processes. */
  private async finish(group: ProcessGroup, address: string): Promise<void> {
    const { clock } = this.context.ports
    const until = async (isDone: () => boolean, limitMs: () => number): Promise<void> => {
      const sinceMs = clock.monotonicMs()
      while (!this.isLeft && !isDone() && clock.monotonicMs() - sinceMs < limitMs()) await this.bell.sleep(pollMs)
    }
    const hasEnded = (): boolean => group.end() !== undefined
    const wasAsked = this.record?.wasAskedToEnd === true
    if (!this.isLeft && (wasAsked || !hasEnded())) {
      this.reportState(this.isEnding || wasAsked ? 'ending' : 'crashing', address)
      if (this.port !== 0 && address !== '') await until(hasEnded, () => this.stopTimeouts().noticeMs)
      if (!this.isLeft && !wasAsked) this.askToEnd(group)
      await until(
        () => group.isGone(),
        () => this.stopTimeouts().graceMs,
      )
    }
    while (!this.isLeft) {
      group.kill()
      if (group.isGone()) return
      await this.bell.sleep(pollMs)
    }
  }

  private askToEnd(group: ProcessGroup): void {
    const { record } = this
    group.askToEnd()
    if (record !== undefined) this.saveRecord({ ...record, wasAskedToEnd: true })
  }

  private stopTimeouts(): StopTimeouts {
    if (this.restartCause !== undefined) return forcedStop
    const { ending = gracefulStop, record } = this
    if (ending !== gracefulStop || record === undefined || this.isHung) return ending
    return { ...ending, graceMs: graceMsOf(record, ending.graceMs) }
  }

  private saveRecord(record: InstanceRecord): void {
    this.record = record
    this.tryRecordChange(() => this.context.ports.machine.records.write(record))
  }

  /**
   * Only logs errors, because a full disk must not stop a service. The next runner restarts a process that has no
   * record instead of adopting it.
   */
  private tryRecordChange(change: () => void): void {
    try {
      change()
    } catch (error) {
      this.context.ports.logger.error(
        { ...this.place, reason: messageOf(error) },
        'cannot update the record of an instance',
      )
    }
  }

  private reportState(state: Report['state'], address = '', at?: number): void {
    const { report: before, group, restarts, last, lines } = this
    const since = at ?? (before?.state === state ? before.since : this.context.ports.clock.wallMs())
    this.report = {
      state,
      since,
      release: this.placed.release,
      placedAt: this.placedAt,
      pid: group?.pid ?? 0,
      address,
      restarts,
      countedRestarts: this.countedRestarts,
      crashes: this.crashes,
      isHung: (this.isHung && state === 'starting') || undefined,
      drainMs: this.record?.drainMs,
      adopted: group?.isAdopted ?? false,
      last,
      lines,
      hasLiveness: this.release?.liveness === undefined ? undefined : true,
      warning: this.warning,
    }
    this.context.report(this.place, this.report)
  }
}
