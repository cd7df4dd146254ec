/**
 * Test fixture for the runners' planner: in-memory keys, a planner that writes them, and fake hosts that report on
 * request.
 */
import { utf8 } from '../../../base/index.ts'
import type { Entry } from '../../../src/api/index.ts'
import * as run from '../../../src/platform/runner/codec.ts'
import type { Host, InstanceId, Placement, Progress, Report, DesiredState } from '../../../src/platform/runner/codec.ts'
import { ClusterView } from '../../../src/platform/runner/plan/cluster-view.ts'
import { plan } from '../../../src/platform/runner/plan/plan.ts'
import type { Plan } from '../../../src/platform/runner/plan/model.ts'
import { host, reportOf, wanted } from './values.ts'

export interface Instance extends InstanceId, Placement {
  readonly state: Report['state'] | undefined
}

const placeOf = (name: string) => ({ namespace: 'default', name })

export class World {
  nowMs = 0
  /** By release, the report of its instances once they have started. Default: ready. */
  readonly fates = new Map<number, Partial<Report>>()
  /** Called with each plan before it is written. */
  onPlan: ((planned: Plan) => void) | undefined
  private readonly entries = new Map<string, Entry>()
  private picture = new ClusterView('a', 0)
  private revision = 0

  constructor(hosts: Readonly<Record<string, Partial<Host>>>) {
    for (const [name, facts] of Object.entries(hosts)) this.enter(name, facts)
  }

  set(key: string, value: object | undefined): void {
    const modRevision = ++this.revision
    const createRevision = this.entries.get(key)?.createRevision ?? modRevision
    const json = JSON.stringify(value)
    const entry = value && ({ value: utf8(json), text: () => json, modRevision, createRevision } as Entry)
    if (entry === undefined) this.entries.delete(key)
    else this.entries.set(key, entry)
    this.picture.set(key, entry, this.nowMs)
  }

  get<T>(key: string): T | undefined {
    const entry = this.entries.get(key)
    return entry && (JSON.parse(entry.text()) as T)
  }

  enter(name: string, facts: Partial<Host> = {}): void {
    this.set(run.hostsPrefix + name, host(facts))
  }

  /** The host's lease ends. */
  leave(name: string): void {
    this.set(run.hostsPrefix + name, undefined)
    for (const key of this.entries.keys()) if (run.reportedAt(key)?.host === name) this.set(key, undefined)
  }

  drain(name: string, isDrained = true): void {
    this.set(run.drainedPrefix + name, isDrained ? {} : undefined)
  }

  want(changes: Partial<DesiredState>, name = 'shop'): void {
    this.set(run.wantedKey(placeOf(name)), wanted({ ...this.wanted(name), ...changes }))
  }

  remove(name = 'shop'): void {
    this.set(run.wantedKey(placeOf(name)), undefined)
  }

  wanted = (name = 'shop'): DesiredState | undefined => this.get(run.wantedKey(placeOf(name)))
  progress = (name = 'shop'): Progress | undefined => this.get(run.progressKey(placeOf(name)))
  host = (name: string): Host | undefined => this.get(run.hostsPrefix + name)
  isDrained = (name: string): boolean => this.entries.has(run.drainedPrefix + name)

  instances(name?: string): Instance[] {
    return [...this.entries.keys()].flatMap((key) => {
      const place = run.placedAt(key)
      if (place === undefined || (name ?? place.name) !== place.name) return []
      const placed = this.get<Placement>(key) as Placement
      const report = this.get<Report>(run.reportKey(place))
      return { ...place, ...placed, state: report?.release === placed.release ? report.state : undefined }
    })
  }

  /** Such as `a1:2` for release 2 as instance 1 on host a. */
  placed(name = 'shop'): string {
    const all = this.instances(name).map((one) => `${one.host}${one.instance}:${one.release}`)
    return all.toSorted().join(' ')
  }

  /** Starts a new planner, which knows only the keys. */
  elect(): void {
    this.picture = new ClusterView('a', this.nowMs)
    for (const [key, entry] of this.entries) this.picture.set(key, entry, this.nowMs)
  }

  /** Plans until nothing is due. Returns the last plan, which has no steps. */
  plan(): Plan {
    for (let round = 0; round < 10; round++) {
      const planned = plan(this.picture.planInput('', 'a'), { monotonicMs: this.nowMs, wallMs: this.nowMs })
      if (planned.steps.length === 0) return planned
      this.onPlan?.(planned)
      for (const { progress, remove, add, ...service } of planned.steps) {
        if (progress !== undefined) this.set(run.progressKey(service), progress ?? undefined)
        for (const place of remove) this.set(run.placedKey(place), undefined)
        for (const place of add) this.set(run.placedKey(place), place.placed)
      }
    }
    throw new Error('the planner does not come to rest')
  }

  /** Advances each instance on a live host by one step. Returns whether any changed. */
  report(): boolean {
    const { revision } = this
    for (const key of this.entries.keys()) {
      const place = run.reportedAt(key)
      if (place !== undefined && !this.entries.has(run.placedKey(place))) this.set(key, undefined)
    }
    for (const one of this.instances()) {
      if (this.host(one.host) === undefined) continue
      const { state = 'ready', ...fate } =
        one.state === undefined ? { state: 'starting' } : (this.fates.get(one.release) ?? {})
      if (state !== one.state) this.set(run.reportKey(one), { ...reportOf({ release: one.release }), ...fate, state })
    }
    return this.revision > revision
  }

  /** Alternates between planner and hosts until both are idle. Returns the successive placements of `shop`. */
  settle(): string[] {
    const seen: string[] = []
    for (let turn = 0; turn < 200; turn++) {
      this.plan()
      if (seen.at(-1) !== this.placed()) seen.push(this.placed())
      if (!this.report()) return seen
    }
    throw new Error('planner and hosts do not come to rest')
  }

  wait(ms: number): string[] {
    this.nowMs += ms
    return this.settle()
  }
}
