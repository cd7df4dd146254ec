/**
 * The runner's supervisor for one host: it starts the instances that the planner has placed here, and stops all others.
 *
 * Services outlive their runner. The next runner adopts the processes that have a record on disk, and kills all others
 * that are tagged with its directory's id. Such strays were started just before a crash of the runner, or were left
 * behind by a dead service.
 */
import { isNitroError, messageOf } from '../../../../base/index.ts'
import { pause } from '../../../waiting/index.ts'
import type { InstanceStats } from '../state/queries.ts'
import { hostsPrefix, placedKey, reportKey } from '../state/keys.ts'
import type { Host, InstanceId, Placement, Report, ServiceId } from '../state/model.ts'
import { tagOf } from './environment.ts'
import type { AppHosts } from './environment.ts'
import { Instance, gracefulStop } from './instance.ts'
import type { StopTimeouts, InstanceContext } from './instance.ts'
import { fetchRelease } from './launch.ts'
import { Placements, onlyKey } from './placements.ts'
import type { HostPorts, InstanceRecord, Usage } from './ports.ts'
import { HostRegistration } from './registration.ts'
import { Registry } from './registry.ts'
import { followKeys, retryMs } from './follow-keys.ts'

/** The intervals between memory checks, and between searches for stray processes. */
const memoryCheckMs = 2_000
const sweepMs = 60_000
/**
 * Short timeouts for services that stop with their runner, because a user is waiting for a development cluster to exit.
 */
const quickStop: StopTimeouts = { noticeMs: 0, graceMs: 3_000 }

export interface HostOptions extends HostPorts {
  readonly name: string
  /** The value of the host's key. */
  readonly host: Host
  readonly apps: AppHosts
}

export interface RunningHost {
  /** Resolves when the host has registered. Rejects with `DuplicateName` or the cluster's error. */
  readonly entered: Promise<void>
  /** The last reports of the instances of a service. */
  reports(service: ServiceId): readonly { readonly instance: number; readonly report: Report }[]
  stats(service: ServiceId): readonly InstanceStats[]
  /** Services keep running unless `endsServices` is set. */
  close(options?: { readonly endsServices?: boolean | undefined }): Promise<void>
}

/** Adopts the running processes, and then follows the host's placements until it is closed. */
export function startHost(options: HostOptions): RunningHost {
  return new HostSupervisor(options)
}

class HostSupervisor implements RunningHost {
  readonly entered: Promise<void>
  private readonly ports: HostOptions
  private readonly registration: HostRegistration
  private readonly placements: Placements
  private readonly instanceContext: InstanceContext
  /** By the keys of their placements. */
  private readonly instances = new Map<string, Instance>()
  private readonly runs = new Set<Promise<void>>()
  /** For each instance, the timestamp of the placement against which its release was last checked. */
  private readonly checkedAt = new WeakMap<Instance, number>()
  private readonly stop = new AbortController()
  /** Whether this runner owns the host name; undefined until that is known. */
  private ownsName: boolean | undefined
  private isTidy = false
  private isTidying = false

  constructor(options: HostOptions) {
    const { name, host, apps, machine } = options
    const { signal } = this.stop
    let onEntered: (() => void) | undefined
    this.ports = options
    this.placements = new Placements(options, () => this.reconcile())
    this.registration = new HostRegistration(options, {
      name,
      host,
      named: (isOurs) => {
        this.ownsName = isOurs
        this.reconcile()
        onEntered?.()
      },
    })
    this.instanceContext = {
      ports: options,
      registry: new Registry(options),
      apps,
      mayStart: () =>
        this.ownsName === true && this.placements.mayStart && this.placements.all !== undefined && !this.isTidying,
      freePort: () => machine.probes.freePort(new Set([...this.instances.values()].map(({ port }) => port))),
      report: (place, report) => this.report(place, report),
    }
    // The directory may have been used under another host name before.
    for (const record of machine.records.all()) {
      const place = { ...record.place, host: name }
      this.add(place, record.placed, { ...record, place })
    }
    this.entered = new Promise((resolve, reject) => {
      onEntered = resolve
      this.registration.run().then(resolve, reject)
    })
    this.sweep()
    void this.placements.follow(name, signal)
    void followKeys(options, onlyKey(hostsPrefix + name), signal, () => this.registration.recheck())
    void this.every(memoryCheckMs, () => this.checkMemory())
    void this.every(sweepMs, () => this.sweep())
  }

  private add(place: InstanceId, placed: Placement, record?: InstanceRecord): void {
    const key = placedKey(place)
    const instance = new Instance(this.instanceContext, place, placed, record)
    this.instances.set(key, instance)
    this.checkedAt.set(instance, placed.at)
    const run = instance.run().then(() => {
      this.runs.delete(run)
      this.instances.delete(key)
      this.isTidy = false
      this.reconcile()
    })
    this.runs.add(run)
  }

  /**
   * Stops instances that are not placed here and starts those that are. A replacement with the same number starts only
   * after the old instance is gone.
   */
  private reconcile(): void {
    this.count()
    if (this.stop.signal.aborted || this.ownsName === undefined || this.placements.all === undefined) return
    const all = this.ownsName ? this.placements.all : undefined
    for (const [key, instance] of this.instances) {
      const placed = all?.get(key)?.placed
      if (placed === undefined || !isAlike(placed, instance.placed)) instance.end(gracefulStop)
      else if (this.checkedAt.get(instance) !== placed.at) void this.checkRelease(instance, placed.at)
    }
    for (const [key, { place, placed }] of all ?? []) if (!this.instances.has(key)) this.add(place, placed)
    void this.tidy()
    for (const instance of this.instances.values()) if (instance.group === undefined) instance.wake()
  }

  /**
   * Stops the instance if its release has changed. A service that was removed and redeployed while this host was not
   * watching can have different code under the same release number.
   */
  private async checkRelease(instance: Instance, at: number): Promise<void> {
    const { signal } = this.stop
    this.checkedAt.set(instance, at)
    while (instance.release !== undefined && !instance.isEnding && !signal.aborted) {
      try {
        const release = await fetchRelease(this.ports, instance.place, instance.placed.release, signal)
        if (JSON.stringify(release) !== JSON.stringify(instance.release) && !signal.aborted) instance.end(gracefulStop)
        break
      } catch (error) {
        if (isNitroError(error, 'BuildFailed')) break
        await pause(this.ports.scheduler, retryMs, signal)
      }
    }
    if (!instance.isEnding && !signal.aborted && this.checkedAt.get(instance) === at) instance.adoptPlacement(at)
  }

  /**
   * Deletes the files of unused releases. No instance starts meanwhile, so that the list of used releases stays
   * complete.
   */
  private async tidy(): Promise<void> {
    const { preparer, logger } = this.ports
    if (this.isTidy || this.isTidying) return
    this.isTidy = true
    this.isTidying = true
    const used = [...this.instances.values()].map(({ place, placed }) => ({ place, number: placed.release }))
    await preparer.keepOnly(used).catch((error: unknown) => {
      logger.warn({ reason: messageOf(error) }, 'cannot delete releases that are no longer run')
    })
    this.isTidying = false
    this.reconcile()
  }

  private report(place: InstanceId, report: Report | undefined): void {
    const { logger } = this.ports
    const { namespace, instance } = place
    const { state = 'gone', pid } = report ?? {}
    logger.info(
      { service: `${namespace}/${place.name}`, instance, instancePid: pid || undefined },
      `the instance is ${state}`,
    )
    this.registration.report(reportKey(place), report)
    this.count()
  }

  private count(): void {
    const ready = [...this.instances.values()].filter(({ report }) => report?.state === 'ready')
    this.ports.metrics.set('nitrostate_runner_instances', this.instances.size)
    this.ports.metrics.set('nitrostate_runner_instances_ready', ready.length)
  }

  private async every(ms: number, run: () => void): Promise<void> {
    const { scheduler, logger } = this.ports
    const { signal } = this.stop
    for (;;) {
      await pause(scheduler, ms, signal)
      if (signal.aborted) return
      try {
        run()
      } catch (error) {
        logger.error({ reason: messageOf(error) }, 'cannot look at the processes of this machine')
      }
    }
  }

  /** Kills the processes of this directory that belong to no instance. */
  private sweep(): void {
    const { machine, logger, metrics } = this.ports
    const own = [...this.instances.values()].flatMap(({ place, startId }) =>
      startId === undefined ? [] : tagOf(machine.id, place, startId),
    )
    for (const { pid, tag } of machine.processes.tagged()) {
      if (!tag.startsWith(`${machine.id}/`) || own.includes(tag)) continue
      logger.warn({ instancePid: pid, instance: tag }, 'a process that belongs to no instance is killed')
      metrics.add('nitrostate_runner_strays_total')
      machine.processes.kill(pid)
    }
  }

  private checkMemory(): void {
    const limited = [...this.instances.values()].filter(({ placed }) => placed.memoryMb > 0)
    for (const [instance, { memoryMb }] of this.usageOf(limited)) {
      if (memoryMb > instance.placed.memoryMb) instance.restartForMemory(memoryMb)
    }
  }

  private usageOf(instances: readonly Instance[]): readonly (readonly [Instance, Usage])[] {
    const groups = instances.flatMap(({ group }) => (group ? { group: group.pid, isUnderLock: group.isUnderLock } : []))
    if (groups.length === 0) return []
    const usages = this.ports.machine.processes.usage(groups)
    return instances.flatMap((instance) => {
      const usage = instance.group && usages.get(instance.group.pid)
      return usage === undefined ? [] : [[instance, usage] as const]
    })
  }

  private of({ namespace, name }: ServiceId): readonly Instance[] {
    return [...this.instances.values()].filter(({ place }) => place.namespace === namespace && place.name === name)
  }

  reports(service: ServiceId): ReturnType<RunningHost['reports']> {
    return this.of(service).flatMap(({ place, report }) => (report ? { instance: place.instance, report } : []))
  }

  stats(service: ServiceId): readonly InstanceStats[] {
    return this.usageOf(this.of(service)).map(([{ place }, usage]) => ({ instance: place.instance, ...usage }))
  }

  async close({ endsServices = false }: { readonly endsServices?: boolean | undefined } = {}): Promise<void> {
    this.stop.abort()
    for (const instance of this.instances.values()) {
      if (endsServices) instance.end(quickStop)
      else instance.leave()
    }
    await Promise.all(this.runs)
    await this.registration.close(endsServices)
  }
}

function isAlike(one: Placement, other: Placement): boolean {
  return one.release === other.release && one.single === other.single && one.memoryMb === other.memoryMb
}
