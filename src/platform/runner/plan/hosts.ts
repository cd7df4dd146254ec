/** The hosts during one plan: which are there, how full they are, and where an instance goes. */
import type { Wanted } from '../state/model.ts'
import { runLimits } from '../state/values.ts'
import { patience } from './situation.ts'
import type { KnownHost, Situation, Waits } from './situation.ts'

/** `away`: the runner's lease has ended, but the host may be back in a moment. It keeps its instances, and gets no new ones. */
export type Presence = 'present' | 'away' | 'lost'

export interface Seat extends KnownHost {
  readonly presence: Presence
  usedMb: number
  instances: number
}

/** What an instance asks of its host. */
export type Need = Pick<Wanted, 'on' | 'memoryMb'>

const reasonsMax = 20
const labelLengthMax = 100

export class Hosts {
  /** By name. */
  readonly all: readonly Seat[]
  /** Whether a host may be back in a moment, with room. */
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

  /** Whether the cluster runs as many instances as it may. */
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
   * Of the hosts that fit, the one with the lowest `crowd`, and among these the one that runs least. `freedMb` is memory that will be
   * free by then.
   */
  choose(need: Need, crowd: (seat: Seat) => number, freedMb?: (seat: Seat) => number): Seat | undefined {
    let best: Seat | undefined
    for (const seat of this.present) {
      if (!suits(seat, need) || !hasMemory(seat, need, freedMb?.(seat))) continue
      if (best === undefined || (crowd(seat) - crowd(best) || seat.instances - best.instances) < 0) best = seat
    }
    return best
  }

  /** Why these hosts don't fit. It names no figure that changes with every placement, or it would be written again as often. */
  whyNot(need: Need, seats = this.all): string {
    const reasons = seats.slice(0, reasonsMax).map((seat) => `${seat.name} ${whyNot(seat, need)}`)
    if (seats.length > reasonsMax) reasons.push(`and ${seats.length - reasonsMax} more`)
    return reasons.length === 0 ? 'there is no host' : reasons.join('; ')
  }
}

/** Whether instances may be on this host. One that is away is taken to have the labels that it had. */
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
