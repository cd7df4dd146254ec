/**
 * Refuses leases to the members that delay writes too much. Under writes the leader checks every 10 ms, and charges that time to each
 * asking member that lacks entries which a quorum had at the previous check. The debt drains slowly. Safety does not depend on any of this.
 */
import type { Timer } from '../../../base/index.ts'
import { honouredMs } from './protocol.ts'
import type { LeasePorts } from './protocol.ts'

const lookEveryMs = 10
const refusedFromMs = 300
const admittedAgainAtMs = 100
const debtMsMax = 400
const drainedMsPerMs = 0.02

interface Account {
  askedMs: number
  debtMs: number
  isRefused: boolean
}

export class SlowMembers {
  private readonly ports: Pick<LeasePorts, 'clock' | 'scheduler' | 'core'>
  private readonly accounts = new Map<number, Account>()
  private quorumIndex = 0
  /** The index that a quorum had reached at the last check, and at the one before. */
  private looked = 0
  private lookedBefore = 0
  private askedMs = -Infinity
  private timer: Timer | undefined

  constructor(ports: SlowMembers['ports']) {
    this.ports = ports
  }

  /** Takes a member's request, and returns whether it may have a lease. One that is behind may not. */
  admits(id: number, nowMs: number): boolean {
    const { core } = this.ports
    const account = this.accounts.get(id) ?? { askedMs: nowMs, debtMs: 0, isRefused: false }
    this.accounts.set(id, account)
    account.debtMs = Math.max(0, account.debtMs - (nowMs - account.askedMs) * drainedMsPerMs)
    account.isRefused = account.debtMs > (account.isRefused ? admittedAgainAtMs : refusedFromMs)
    this.askedMs = account.askedMs = nowMs
    return !account.isRefused && core.matchOf(id) >= (this.timer === undefined ? core.commitIndex : this.lookedBefore)
  }

  quorumHas(index: number): void {
    const { clock, core, scheduler } = this.ports
    this.quorumIndex = index
    if (this.timer !== undefined || this.askedMs === -Infinity) return
    if (clock.monotonicMs() - this.askedMs > honouredMs) return void (this.askedMs = -Infinity)
    this.lookedBefore = this.looked = core.commitIndex
    this.timer = scheduler.after(lookEveryMs, this.look)
  }

  forget(id: number): void {
    this.accounts.delete(id)
  }

  stop(): void {
    this.timer?.cancel()
  }

  /** A late look counts once, so that the pauses of the leader are not charged to others. */
  private readonly look = (): void => {
    const { clock, core, scheduler } = this.ports
    const nowMs = clock.monotonicMs()
    let isAnyLate = false
    for (const [id, account] of this.accounts) {
      if (!core.memberIds.includes(id)) this.forget(id)
      else if (nowMs - account.askedMs <= honouredMs && core.matchOf(id) < this.looked) {
        account.debtMs = Math.min(account.debtMs + lookEveryMs, debtMsMax)
        isAnyLate = true
      }
    }
    const isBusy = isAnyLate || (this.quorumIndex > this.looked && nowMs - this.askedMs <= honouredMs)
    this.lookedBefore = this.looked
    this.looked = Math.max(this.looked, this.quorumIndex)
    this.timer = isBusy ? scheduler.after(lookEveryMs, this.look) : undefined
  }
}
