/**
 * The simulated user of the runner workload. It deploys good and bad releases, changes instance counts and placement,
 * stops and removes services, and drains a host.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { Store } from '../../../../src/api/index.ts'
import {
  bytesOf,
  drainedPrefix,
  namespacesPrefix,
  releaseKey,
  releasesPrefix,
  wantedKey,
} from '../../../../src/platform/runner/codec.ts'
import type { Release, ServiceId, DesiredState } from '../../../../src/platform/runner/codec.ts'
import { readService } from '../../../../src/platform/runner/deploy/index.ts'
import { del, key, put } from '../../../../src/store/index.ts'
import { machineName } from '../../checkers/runners/leader-plans.ts'
import { codeVariable, crashesLate } from '../../checkers/runners/desired-state.ts'
import type { ClientProcess } from '../../../../src/testing/cluster/client-process.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { singleName } from '../../cluster/operating-system.ts'

interface DeployedService extends ServiceId {
  readonly kind: Release['kind']
  readonly first: DesiredState
}

const usual: DesiredState = {
  release: 0,
  instances: 1,
  running: true,
  single: false,
  on: {},
  memoryMb: 0,
  autoRollback: true,
}

export const deployedServices: readonly DeployedService[] = [
  { namespace: 'default', name: singleName, kind: 'worker', first: { ...usual, single: true } },
  { namespace: 'default', name: 'shop', kind: 'port', first: { ...usual, instances: 2 } },
  { namespace: 'team', name: 'agent', kind: 'port', first: { ...usual, instances: 'each host' } },
]

const codes = ['sound', 'sound', 'sound', 'sound', 'sound', 'exits', 'exits', 'unstable', 'unstable', 'unbuildable']
/** The other machine of its zone is never drained, so there is always room. */
const drainable = drainedPrefix + machineName(1)
/** How often a long pause looks whether the workload is over. */
const lookMs = 10_000

export class Deployer {
  private readonly cluster: Cluster
  private readonly process: ClientProcess
  private readonly random: SeededRandom
  private store: Store | undefined
  private releases = 0

  constructor(cluster: Cluster, process: ClientProcess) {
    this.cluster = cluster
    this.process = process
    this.random = cluster.random.split('deployments')
  }

  /** Runs each service, and then changes something now and then. */
  async work(everyMs: number, isOver: () => boolean): Promise<void> {
    await this.retry((store) => store.put(`${namespacesPrefix}team`, ''))
    for (const service of deployedServices) await this.retry((store) => this.change(store, service, {}, 'sound'))
    for (;;) {
      for (let leftMs = this.random.between(0, 2 * everyMs); leftMs > 0 && !isOver(); leftMs -= lookMs)
        await this.pause(Math.min(leftMs, lookMs))
      if (isOver()) return
      await this.attempt((store) => this.randomChange(store))
    }
  }

  /** Writes a service's desired state again, unchanged. */
  again(service: DeployedService): Promise<void> {
    return this.retry((store) => this.change(store, service, {}))
  }

  private async randomChange(store: Store): Promise<unknown> {
    const { random } = this
    const service = random.pick(deployedServices)
    const lot = random.between(0, 1)
    if (lot < 0.45) return this.change(store, service, { running: true }, random.pick(codes))
    if (lot < 0.6) return this.change(store, service, { instances: random.pick([1, 2, 3, 'each host'] as const) })
    if (lot < 0.7) return this.change(store, service, random.pick([{ on: { zone: 'a' } }, { on: {}, memoryMb: 128 }]))
    if (lot < 0.8) return this.change(store, service, { running: random.chance(0.5) })
    if (lot < 0.9) {
      this.cluster.note('person', `drains or resumes ${machineName(1)}`)
      return store.update(drainable, (entry) => (entry === undefined ? '' : null))
    }
    // The next release has the number 1 again.
    this.cluster.note('person', `removes ${service.name}`)
    await store
      .txn()
      .then(del(wantedKey(service)), del({ prefix: releasesPrefix(service) }))
      .commit()
    return random.chance(0.6) && this.change(store, service, {}, 'sound')
  }

  /** Changes a service's desired state. With `sort`, which is one of `codes`, it also creates a release. */
  private async change(
    store: Store,
    service: DeployedService,
    changes: Partial<DesiredState>,
    sort?: string,
  ): Promise<void> {
    const found = await store.get(wantedKey(service))
    if (found === undefined && sort === undefined) return
    // The first good release must work, or there would be nothing to roll back to.
    if (crashesLate(sort ?? '') && ((await readService(store, service)).progress?.good ?? 0) === 0) return
    const before = found?.json<DesiredState>() ?? service.first
    const wanted = { ...before, ...changes, release: before.release + (sort === undefined ? 0 : 1) }
    const code = sort && `${sort} ${++this.releases}`
    const release = (env: Release['env']): Uint8Array =>
      bytesOf({ kind: service.kind, source: { npm: 'code', integrity: '' }, env, by: 'person', at: 0 })
    this.cluster.note('person', `wants ${service.name} ${JSON.stringify(wanted)} ${code ?? ''}`)
    await store
      .txn()
      .if(key(wantedKey(service)).mod.eq(found?.modRevision ?? 0))
      .then(put(wantedKey(service), bytesOf(wanted)))
      .then(
        ...(code === undefined ? [] : [put(releaseKey(service, wanted.release), release({ [codeVariable]: code }))]),
      )
      .commit()
  }

  private async retry(act: (store: Store) => Promise<unknown>): Promise<void> {
    while (!(await this.attempt(act))) await this.pause(500)
  }

  private async attempt(act: (store: Store) => Promise<unknown>): Promise<boolean> {
    try {
      this.store ??= (await this.process.connect()).store
      await act(this.store)
      return true
    } catch (error) {
      if (!isNitroError(error)) throw error
      return false
    }
  }

  private pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.process.life.scheduler.after(ms, resolve))
  }
}
