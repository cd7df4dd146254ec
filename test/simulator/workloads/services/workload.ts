/**
 * The simulator's service workload: two services with a few instances each, and two apps that call them. Each is a
 * process of its own, which faults hit. After the faults all instances get a rolling restart while the calls continue,
 * and no call may fail.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { App } from '../../../../src/platform/service/index.ts'
import type { AppProcess } from '../../../../src/testing/cluster/app-process.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import { rollingRestart } from '../../faults/apps.ts'
import type { Knobs } from '../../knobs.ts'
import type { Life } from '../../../../src/testing/runtime/process.ts'
import { itemAt } from '../../weights.ts'
import { Supervisor, appTraits } from '../apps.ts'
import { serviceOperations } from './calls.ts'
import type { Caller } from './calls.ts'
import { handlersOf, services } from './shop.ts'
import type { ServiceWorld, Shop } from './shop.ts'

const callers = 2
const workers = 3
const listEveryMs = 500
/** How long after the faults lists of instances may be stale, without clock skew. */
const truthMs = 12_000
const restartMs = 20_000
/**
 * How long apps may take to reach a member whose certificate they rejected before, and to ask it about their callers.
 */
const reconnectMs = 3_000
const weightSum = serviceOperations.reduce((sum, { weight }) => sum + weight, 0)

export class ServiceWorkload {
  private readonly cluster: Cluster
  private readonly knobs: Knobs
  private readonly world: ServiceWorld
  private readonly supervisor: Supervisor
  private readonly instances = new Map<Shop, AppProcess[]>()
  private readonly callers: AppProcess[] = []
  private readonly keys: Caller['keys'][] = []
  /** Of each caller, the workers of its present life that are not done. */
  private readonly busy = new Map<string, Set<object>>()
  private isCalm = false
  private listings = 0
  private freshNumber = 0

  constructor(cluster: Cluster, knobs: Knobs) {
    this.cluster = cluster
    this.knobs = knobs
    this.supervisor = new Supervisor('services', cluster)
    const isCalm = (): boolean => this.isCalm
    this.world = {
      random: cluster.random.split('service work'),
      get isCalm() {
        return isCalm()
      },
      tell(fact) {
        const { checkers, trace, time } = cluster
        trace.add(time.nowMs, 'services', fact.kind, undefined, JSON.stringify(fact))
        checkers.told(fact)
      },
      fresh: () => ++this.freshNumber,
    }
  }

  private get apps(): readonly AppProcess[] {
    return [...[...this.instances.values()].flat(), ...this.callers]
  }

  /** Makes the processes, which start for the last seconds of the faults. They also know nodes that may be added later. */
  begin(laterNames: readonly string[]): void {
    const { cluster, knobs, world } = this
    if (knobs.instances === 0) return
    const random = cluster.random.split('apps')
    for (const of of services) {
      const instances = Array.from({ length: knobs.instances }, (_, i) => {
        const name = `${of.name}${i + 1}`
        const setUp = (app: App, life: Life): App => app.handle(of, handlersOf(world, name, app, life))
        return cluster.guests.app(name, { name: of.name, setUp }, appTraits(random, knobs, laterNames))
      })
      this.instances.set(of, instances)
    }
    let keys: Caller['keys'] = []
    for (let i = 1; i <= callers; i++) {
      const name = `caller${i}`
      // With identities, each caller is a user of its own.
      if (cluster.tls !== undefined) keys = []
      const own = keys
      this.keys.push(own)
      const setUp = (app: App, life: Life): void => this.live({ name, app, world, keys: own }, life)
      this.callers.push(cluster.guests.app(name, { name: 'caller', setUp }, appTraits(random, knobs, laterNames)))
    }
    this.supervisor.outside(Math.max(0, knobs.faultsMs - knobs.callMs), () => {
      for (const app of this.apps) void app.start()
    })
  }

  /** One life of a caller. */
  private live(caller: Caller, life: Life): void {
    const shift = new Set<object>()
    this.busy.set(caller.name, shift)
    const each = async (everyMs: number, run: () => Promise<void>): Promise<void> => {
      const worker = {}
      shift.add(worker)
      while (!this.supervisor.isOver) {
        await run()
        const pauseMs = this.world.random.between(0, 2 * everyMs)
        await new Promise<void>((resolve) => void life.scheduler.after(pauseMs, resolve))
      }
      shift.delete(worker)
    }
    for (let i = 0; i < workers; i++) void each(this.knobs.callEveryMs, () => this.pickOperation().run(caller))
    void each(listEveryMs, () => this.list(caller))
  }

  private pickOperation(): (typeof serviceOperations)[number] {
    const at = this.world.random.between(0, weightSum)
    return itemAt(serviceOperations, at, ({ weight }) => weight) ?? (serviceOperations[0] as never)
  }

  private async list({ name, app, world }: Caller): Promise<void> {
    for (const { name: service } of services) {
      try {
        const { instances, revision, state } = await app.instances(service)
        const listed = instances.map(({ id, address }) => ({ id, address }))
        const isLive = state === 'live'
        world.tell({ kind: 'instances listed', app: name, service, revision, isLive, instances: listed })
        this.listings++
      } catch (error) {
        if (!isNitroError(error)) throw error
      }
    }
  }

  /** After the faults, which ended at `healedMs`, checks the lists of instances, restarts all instances in turn, and ends all apps. */
  async settle(healedMs: number): Promise<void> {
    const { cluster, knobs } = this
    if (knobs.instances === 0) return
    await this.supervisor.within(
      Promise.all(this.apps.map((app) => this.supervisor.started(app))),
      restartMs,
      'apps do not start',
    )
    // Apps reject members with invalid certificates. Until they reconnect, they still use information that came from
    // wrong clocks.
    const uncertifiedMs = cluster.certifiedMs + reconnectMs - cluster.time.nowMs
    if (uncertifiedMs > 0) await cluster.run(uncertifiedMs)
    const fromMs = Math.max(healedMs, cluster.certifiedMs)
    const leftMs = fromMs + truthMs / (1 - knobs.skew) + 2 * listEveryMs - cluster.time.nowMs
    let looked = 0
    const isTrue = (): boolean => {
      if (looked === this.listings) return false
      looked = this.listings
      return this.wrong().length === 0
    }
    if (!(await cluster.until(isTrue, Math.max(leftMs, 2 * listEveryMs)))) {
      for (const what of this.wrong())
        cluster.violations.add('instances are those of the registry', `in the end ${what}`)
    }
    cluster.note('services', 'restarts in turn')
    this.world.tell({ kind: 'only restarts', begins: true })
    this.isCalm = true
    // Keys that dead instances have claimed may stay blocked for a while.
    for (const keys of this.keys) keys.length = 0
    const nextTurn = (): Promise<void> => new Promise((resolve) => this.supervisor.outside(0, resolve))
    const restarts = [...this.instances.values()].map((instances) => rollingRestart(instances, nextTurn))
    await this.supervisor.within(Promise.all(restarts), restartMs, 'a rolling restart does not end')
    this.supervisor.isOver = true
    const isDone = (): boolean => [...this.busy.values()].every(({ size }) => size === 0)
    if (!(await cluster.until(isDone, restartMs))) {
      const { pending } = cluster.watched.services.restarts
      cluster.violations.add('restarts fail no call', `not answered: ${pending.join(', ')}`)
    }
    this.world.tell({ kind: 'only restarts', begins: false })
    await this.supervisor.within(Promise.all(this.apps.map((app) => app.stop())), restartMs, 'apps do not end')
  }

  /** Describes how the callers' lists differ from the running instances. */
  private wrong(): string[] {
    const { instances } = this.cluster.watched.services
    const names = this.callers.map(({ name }) => name)
    return [...this.instances].flatMap(([{ name }, apps]) =>
      instances.wrong(
        name,
        apps.flatMap(({ address }) => address ?? []),
        names,
      ),
    )
  }
}
