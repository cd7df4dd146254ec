/** Asks the leader for leases while this member has leased reads, and tells which index such a read needs. */
import type { Timer } from '../../../base/index.ts'
import { leaseMs } from './protocol.ts'
import type { LeasePorts, LeaseRequest } from './protocol.ts'

const renewEveryMs = 50
/** A member goes on asking for this long after its last leased read. */
const lingerMs = 1_000

interface SentRequest extends LeaseRequest {
  readonly sentMs: number
  readonly sentWallMs: number
}

export class LeaseHolder {
  private readonly ports: LeasePorts
  private readonly start: number
  private unanswered: SentRequest[] = []
  private count = 0
  private lease: (SentRequest & { readonly floor: number }) | undefined
  private lastReadMs = -Infinity
  private renewal: Timer | undefined
  private isClosed = false

  constructor(ports: LeasePorts, start: number) {
    this.ports = ports
    this.start = start
  }

  /** Notes a leased read, and so starts or keeps up the requests. */
  want(nowMs: number): void {
    this.lastReadMs = nowMs
    if (this.renewal === undefined) this.ask()
  }

  /** The index that must be applied for a read which begins now; undefined without a valid lease. */
  neededIndex(nowMs: number): number | undefined {
    const { lease } = this
    const { clock, core } = this.ports
    if (lease === undefined || lease.term !== core.term || nowMs - lease.sentMs >= leaseMs) return undefined
    // The monotonic clock stands still while the machine sleeps.
    if (Math.abs(clock.wallMs() - lease.sentWallMs) >= leaseMs) return undefined
    // The leader may have committed whatever this member has acknowledged.
    return Math.max(lease.floor, core.isLeader ? core.commitIndex : core.lastIndex)
  }

  granted({ start, number }: LeaseRequest, floor: number): void {
    const at = this.unanswered.findIndex((one) => one.number === number)
    if (start !== this.start || at < 0) return
    this.lease = { ...(this.unanswered[at] as SentRequest), floor }
    this.unanswered.splice(0, at + 1)
  }

  /** Gives up the lease for good, and then tells the leader. */
  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.renewal?.cancel()
    this.lease = undefined
    this.unanswered = []
    const { core, isOn, send } = this.ports
    if (core.lead !== 0 && isOn()) send(core.lead, { type: 'return', term: core.term, start: this.start })
  }

  private readonly ask = (): void => {
    const { clock, core, isOn, scheduler, send } = this.ports
    const sentMs = clock.monotonicMs()
    const isWanted = !this.isClosed && sentMs - this.lastReadMs < lingerMs && isOn()
    this.renewal = isWanted ? scheduler.after(renewEveryMs, this.ask) : undefined
    if (!isWanted || core.lead === 0) return
    const request = { term: core.term, start: this.start, number: ++this.count }
    this.unanswered = this.unanswered.filter((one) => sentMs - one.sentMs < leaseMs)
    this.unanswered.push({ ...request, sentMs, sentWallMs: clock.wallMs() })
    send(core.lead, { type: 'request', ...request })
  }
}
