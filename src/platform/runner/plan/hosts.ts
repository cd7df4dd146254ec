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
import type { Wanted } from '../state/model.ts'
import { runLimits } from '../state/values.ts'
import { patience } from './situation.ts'
import type { KnownHost, Situation, Waits } from './situation.ts'

/**
 * `away`: the runner's lease has expired, but the host may return soon. It keeps its instances and gets no new ones.
 * `lost`: it has been away so long that its instances start elsewhere.
 */
export type Presence = 'present' | 'away' | 'lost'

export interface Seat extends KnownHost {
  readonly presence: Presence
  usedMb: number
  instances: number
}

/** The labels and memory that an instance requires of its host. */
export type Need = Pick<Wanted, 'on' | 'memoryMb'>

const reasonsMax = 20
const labelLengthMax = 100

export class Hosts {
  /** Sorted by name. */
  readonly all: readonly Seat[]
  /** Whether some host may return soon and add capacity. */
  readonly isAnyAway: boolean
  private readonly present: readonly Seat[]
  private readonly byName = new Map<string, Seat>()
  private instances = 0

  constructor({ hosts, services }: Situation, waits: Waits) {
    for (const known of hosts) {
      const presence = known.host ? 'present' : waits.isOver(known.sinceMs, patience.lostMs) ? 'lost' : 'away'
      this.byName.set(known.name, { ...known, presence, usedMb: 0, instances: 0 })
    }
    this.all = [...this.byName.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1))
    this.present = this.all.filter(({ presence }) => presence === 'present')
    this.isAnyAway = this.all.some(({ presence, drained }) => presence === 'away' && !drained)
    for (const { instances } of services) {
      for (const { host, placed } of instances) if (placed !== undefined) this.take(host, placed.memoryMb)
    }
  }

  get(name: string): Seat | undefined {
    return this.byName.get(name)
  }

  /** Whether the cluster has reached its instance limit. */
  get isFull(): boolean {
    return this.instances >= runLimits.instancesMax
  }

  take(name: string, memoryMb: number): void {
    const seat = this.byName.get(name)
    if (seat === undefined || seat.presence === 'lost') return
    seat.usedMb += memoryMb
    seat.instances++
    this.instances++
  }

  /**
   * Returns the eligible host with the lowest `penalty`, and among equals the one with the fewest instances. `freedMb`
   * is memory that will be free before the instance starts.
   */
  choose(need: Need, crowd: (seat: Seat) => number, freedMb?: (seat: Seat) => number): Seat | undefined {
    let best: Seat | undefined
    for (const seat of this.present) {
      if (!suits(seat, need) || !hasMemory(seat, need, freedMb?.(seat))) continue
      if (best === undefined || (crowd(seat) - crowd(best) || seat.instances - best.instances) < 0) best = seat
    }
    return best
  }

  /**
   * Explains why these hosts are not eligible. The text avoids numbers that change with each placement, or the progress
   * would be rewritten every time.
   */
  whyNot(need: Need, seats = this.all): string {
    const reasons = seats.slice(0, reasonsMax).map((seat) => `${seat.name} ${whyNot(seat, need)}`)
    if (seats.length > reasonsMax) reasons.push(`and ${seats.length - reasonsMax} more`)
    return reasons.length === 0 ? 'there is no host' : reasons.join('; ')
  }
}

/** Whether the host is not drained and has the required labels. A host that is away is assumed to still have them. */
export function suits(seat: Seat, need: Need): boolean {
  return !seat.drained && missingLabel(seat, need) === undefined
}

export function hasMemory({ host, usedMb }: Seat, { memoryMb }: Need, freedMb = 0): boolean {
  return host !== undefined && (memoryMb === 0 || usedMb - freedMb + memoryMb <= host.memoryMb)
}

function missingLabel({ host }: Seat, { on }: Need): string | undefined {
  if (host === undefined) return undefined
  for (const name in on) if (host.labels[name] !== on[name]) return `${name}=${on[name]}`
  return undefined
}

function whyNot(seat: Seat, need: Need): string {
  if (seat.drained) return 'is drained'
  if (seat.host === undefined) return 'is away'
  const label = missingLabel(seat, need)
  if (label !== undefined) return `lacks the label ${label.slice(0, labelLengthMax)}`
  if (hasMemory(seat, need))
    return `has room, but the cluster runs ${runLimits.instancesMax} instances, and may no more`
  return `has less than ${need.memoryMb} of its ${seat.host.memoryMb} MiB free`
}
