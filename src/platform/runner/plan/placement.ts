/**
 * The planner's placement logic: tracks the availability and load of hosts during one plan, and chooses the host for
 * each new instance.
 *
 * A host is eligible if its runner is present, it is not drained, and it has the required labels and enough free
 * memory. The planner prefers the host with the fewest up-to-date instances of the same service, then the host with the
 * fewest instances overall, then the first by name.
 *
 * Example: placing four instances of 256 MiB each.
 *
 *     host   free MiB   other instances   gets
 *     a      1024       2                 #3 (the only eligible host without one), #4 (b and c are full)
 *     b       256       1                 #2
 *     c       256       0                 #1 (the fewest instances overall)
 *     d      1024       0, drained        nothing
 */
import type { DesiredState } from '../state/model.ts'
import { runLimits } from '../state/values.ts'
import { plannerLimits } from './model.ts'
import type { KnownHost, PlanInput, Waits } from './model.ts'

/**
 * `away`: the runner's lease has expired, but the host may return soon. It keeps its instances and gets no new ones.
 * `lost`: it has been away so long that its instances start elsewhere.
 */
export type Presence = 'present' | 'away' | 'lost'

export interface HostLoad extends KnownHost {
  readonly presence: Presence
  usedMb: number
  instances: number
}

/** The labels and memory that an instance requires of its host. */
export type Requirements = Pick<DesiredState, 'on' | 'memoryMb'>

const reasonsMax = 20
const labelLengthMax = 100

export class Hosts {
  /** Sorted by name. */
  readonly all: readonly HostLoad[]
  /** Whether some host may return soon and add capacity. */
  readonly isAnyAway: boolean
  private readonly present: readonly HostLoad[]
  private readonly byName = new Map<string, HostLoad>()
  private instances = 0

  constructor({ hosts, services }: PlanInput, waits: Waits) {
    for (const known of hosts) {
      const presence = known.host ? 'present' : waits.isOver(known.sinceMs, plannerLimits.lostMs) ? 'lost' : 'away'
      this.byName.set(known.name, { ...known, presence, usedMb: 0, instances: 0 })
    }
    this.all = [...this.byName.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1))
    this.present = this.all.filter(({ presence }) => presence === 'present')
    this.isAnyAway = this.all.some(({ presence, drained }) => presence === 'away' && !drained)
    for (const { instances } of services) {
      for (const { host, placed } of instances) if (placed !== undefined) this.take(host, placed.memoryMb)
    }
  }

  get(name: string): HostLoad | undefined {
    return this.byName.get(name)
  }

  /** Whether the cluster has reached its instance limit. */
  get isFull(): boolean {
    return this.instances >= runLimits.instancesMax
  }

  take(name: string, memoryMb: number): void {
    const hostLoad = this.byName.get(name)
    if (hostLoad === undefined || hostLoad.presence === 'lost') return
    hostLoad.usedMb += memoryMb
    hostLoad.instances++
    this.instances++
  }

  /**
   * Returns the eligible host with the lowest `penalty`, and among equals the one with the fewest instances. `freedMb`
   * is memory that will be free before the instance starts.
   */
  choose(
    need: Requirements,
    penalty: (hostLoad: HostLoad) => number,
    freedMb?: (hostLoad: HostLoad) => number,
  ): HostLoad | undefined {
    let best: HostLoad | undefined
    for (const hostLoad of this.present) {
      if (!suits(hostLoad, need) || !hasMemory(hostLoad, need, freedMb?.(hostLoad))) continue
      if (best === undefined || (penalty(hostLoad) - penalty(best) || hostLoad.instances - best.instances) < 0)
        best = hostLoad
    }
    return best
  }

  /**
   * Explains why these hosts are not eligible. The text avoids numbers that change with each placement, or the progress
   * would be rewritten every time.
   */
  whyNot(need: Requirements, hostLoads = this.all): string {
    const reasons = hostLoads.slice(0, reasonsMax).map((hostLoad) => `${hostLoad.name} ${whyNot(hostLoad, need)}`)
    if (hostLoads.length > reasonsMax) reasons.push(`and ${hostLoads.length - reasonsMax} more`)
    return reasons.length === 0 ? 'there is no host' : reasons.join('; ')
  }
}

/** Whether the host is not drained and has the required labels. A host that is away is assumed to still have them. */
export function suits(hostLoad: HostLoad, need: Requirements): boolean {
  return !hostLoad.drained && missingLabel(hostLoad, need) === undefined
}

export function hasMemory({ host, usedMb }: HostLoad, { memoryMb }: Requirements, freedMb = 0): boolean {
  return host !== undefined && (memoryMb === 0 || usedMb - freedMb + memoryMb <= host.memoryMb)
}

function missingLabel({ host }: HostLoad, { on }: Requirements): string | undefined {
  if (host === undefined) return undefined
  for (const name in on) if (host.labels[name] !== on[name]) return `${name}=${on[name]}`
  return undefined
}

function whyNot(hostLoad: HostLoad, need: Requirements): string {
  if (hostLoad.drained) return 'is drained'
  if (hostLoad.host === undefined) return 'is away'
  const label = missingLabel(hostLoad, need)
  if (label !== undefined) return `lacks the label ${label.slice(0, labelLengthMax)}`
  if (hasMemory(hostLoad, need))
    return `has room, but the cluster runs ${runLimits.instancesMax} instances, and may no more`
  return `has less than ${need.memoryMb} of its ${hostLoad.host.memoryMb} MiB free`
}
