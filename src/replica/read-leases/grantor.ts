/** The leases that a leader grants in one term, and the limit that they and those of earlier leaders put on its commits. */
import type { Timer } from '../../../base/index.ts'
import type { BarrierWaiter } from '../commands/reads.ts'
import { honouredMs, leaseMs } from './protocol.ts'
import type { LeasePorts, LeaseRequest } from './protocol.ts'
import { SlowMembers } from './slow-members.ts'

export interface GrantorPorts extends LeasePorts {
  readonly barrier: (waiter: BarrierWaiter) => void
  /** The limit may have risen. */
  readonly released: () => void
}

interface Grant {
  readonly holder: number
  readonly start: number
  readonly floor: number
  readonly untilMs: number
}

export class LeaseGrantor {
  readonly term: number
  private readonly ports: GrantorPorts
  private readonly slow: SlowMembers
  /** A holder may have missed a renewal, so each grant counts until its own end. */
  private grants: Grant[] = []
  /** The members that may hold a lease of an earlier leader. */
  private readonly inherited: Set<number>
  /** Whether an earlier leader may have had a member that this one does not know yet. */
  private hasUnknownMembers: boolean
  private inheritedUntilMs: number
  /** By member, the process that has returned its leases. Its last request may still wait for the barrier. */
  private readonly returned = new Map<number, number>()
  private quorumIndex = 0
  private timer: Timer | undefined
  private isStopped = false

  /** To be made after the election, and before the first commit. `mayInherit` is false if no earlier leader can have granted a lease. */
  constructor(ports: GrantorPorts, mayInherit: boolean) {
    const { clock, core } = ports
    this.ports = ports
    this.term = core.term
    this.slow = new SlowMembers(ports)
    this.inherited = new Set(mayInherit ? core.memberIds.filter((id) => id !== core.id) : [])
    this.hasUnknownMembers = mayInherit && core.hasChangesInLog()
    this.inheritedUntilMs =
      this.inherited.size > 0 || this.hasUnknownMembers ? clock.monotonicMs() + honouredMs : Infinity
    this.awaitLapse()
  }

  /** The other members that hold a lease. */
  get holders(): number[] {
    return [...new Set(this.grants.map(({ holder }) => holder))]
  }

  /** How far the leader may commit, if a quorum has the entries up to this index. */
  limit(quorumIndex: number): number {
    const { core } = this.ports
    this.quorumIndex = quorumIndex
    this.slow.quorumHas(quorumIndex)
    if (this.hasUnknownMembers) return 0
    for (const id of this.inherited) {
      if (core.matchOf(id) === 0) return 0
      // It has acknowledged in this term, which has ended its earlier lease.
      this.inherited.delete(id)
    }
    let limit = quorumIndex
    for (const { holder, floor } of this.grants) {
      // A member has its removal in its log or below its floor, and halts there.
      if (core.memberIds.includes(holder)) limit = Math.min(limit, Math.max(floor, core.matchOf(holder)))
    }
    return limit
  }

  /** The barrier proves that no later leader existed when the request was sent. */
  requested(from: number, request: LeaseRequest): void {
    const { barrier, clock, core } = this.ports
    const arrivedMs = clock.monotonicMs()
    if (from !== core.id && !this.slow.admits(from, arrivedMs)) return
    barrier({
      deadlineMs: arrivedMs + leaseMs,
      run: () => this.grant(from, request, arrivedMs),
      failed: () => undefined,
    })
  }

  takeBack(from: number, start: number): void {
    this.returned.set(from, start)
    this.grants = this.grants.filter((one) => one.holder !== from || one.start !== start)
    // It has named this term, so no process of that member has an earlier lease.
    this.inherited.delete(from)
    this.slow.forget(from)
    this.ports.released()
  }

  stop(): void {
    this.isStopped = true
    this.timer?.cancel()
    this.slow.stop()
  }

  /** The floor covers all that a quorum has, so that no renewal prolongs the wait of an entry. */
  private grant(holder: number, request: LeaseRequest, arrivedMs: number): void {
    const { core, send } = this.ports
    const { start } = request
    if (this.isStopped || !core.isLeader || core.term !== this.term) return
    if (!core.memberIds.includes(holder) || this.returned.get(holder) === start) return
    const floor = holder === core.id ? core.commitIndex : Math.max(core.commitIndex, this.quorumIndex)
    if (holder !== core.id) this.grants.push({ holder, start, floor, untilMs: arrivedMs + honouredMs })
    this.awaitLapse()
    send(holder, { type: 'grant', request, floor })
  }

  private awaitLapse(): void {
    const { clock, scheduler } = this.ports
    const atMs = Math.min(this.inheritedUntilMs, ...this.grants.map(({ untilMs }) => untilMs))
    if (this.timer !== undefined || atMs === Infinity) return
    this.timer = scheduler.after(Math.max(1, Math.ceil(atMs - clock.monotonicMs())), this.lapse)
  }

  /** A timer may fire early, so the clock decides. */
  private readonly lapse = (): void => {
    const nowMs = this.ports.clock.monotonicMs()
    if (nowMs >= this.inheritedUntilMs) {
      this.inherited.clear()
      this.hasUnknownMembers = false
      this.inheritedUntilMs = Infinity
    }
    this.grants = this.grants.filter(({ untilMs }) => nowMs < untilMs)
    this.timer = undefined
    this.awaitLapse()
    this.ports.released()
  }
}
