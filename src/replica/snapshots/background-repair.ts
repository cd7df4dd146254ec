/**
 * Replaces a damaged state by a peer's, without giving it up first (ADR 0059). An attempt can fail at any stage, and the
 * member then goes on with the state that it has.
 *
 *   trial     a peer's state is fetched while this member serves. If nothing was written meanwhile, it is installed.
 *             Otherwise it is too old, but has shown that the peer's copy is whole and that there is room for it.
 *   queued    waits until no other member is out of service
 *   leaving   this member reports that it is unhealthy, so that its leadership and its clients move
 *   holding   applying waits, so that the state which is fetched now is new enough. The member still votes.
 */
import { Backoff } from '../../../base/index.ts'
import type { Ordering } from '../commands/ordering.ts'
import type { Health } from '../health/health.ts'
import { slownessMax } from '../health/stalls.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { Snapshots } from './snapshots.ts'

export interface BackgroundRepairOptions {
  readonly ports: Pick<ReplicaPorts, 'clock'>
  readonly memberStatus: MemberStatus
  readonly ordering: Pick<Ordering, 'handOver' | 'isBft'>
  readonly health: Health
  readonly snapshots: Snapshots
  /** The other members to which there is a link. */
  readonly connected: () => readonly number[]
  /** The least time between two states that peers give out, and about the time that they need to prepare one. */
  readonly peerDelays: () => { readonly betweenMs: number; readonly prepareMs: number }
  /** Why the state must not be replaced now; undefined if it may. */
  readonly obstacle: () => string | undefined
  readonly resumeApplying: () => void
  readonly failed: (why: string) => void
}

type Stage =
  | { readonly name: 'idle' }
  | { readonly name: 'trial'; readonly untilMs: number }
  | { readonly name: 'queued'; readonly source: number; readonly fromMs: number }
  | { readonly name: 'leaving'; readonly source: number; readonly fromMs: number; readonly sinceMs: number }
  | { readonly name: 'holding'; readonly source: number; readonly untilMs: number }

/** A peer gets this long to begin sending, and a leader this long to find a successor. */
const patienceMs = 20_000
/** A member that is unhealthy for longer than this does not keep the others from their repairs. */
const queueMsMax = 600_000
const retryMsMin = 10_000
const retryMsMax = 600_000

export class BackgroundRepair {
  private readonly options: BackgroundRepairOptions
  private stage: Stage = { name: 'idle' }
  private retryAtMs = 0
  private readonly backoff = new Backoff(retryMsMin, retryMsMax)

  constructor(options: BackgroundRepairOptions) {
    this.options = options
  }

  /** Whether applying has to wait. */
  get isHolding(): boolean {
    return this.stage.name === 'holding'
  }

  private get nowMs(): number {
    return this.options.ports.clock.monotonicMs()
  }

  /** A Raft leader answers for all members, so it must not wait. On BFT every member answers its own clients. */
  private get leads(): boolean {
    return !this.options.ordering.isBft && this.options.memberStatus.isLeader
  }

  /** Call at each tick while the state is damaged. */
  tick(): void {
    const { stage, nowMs } = this
    const { connected, obstacle, snapshots } = this.options
    if (stage.name === 'idle' && nowMs < this.retryAtMs) return
    const reason = obstacle() ?? (connected().length === 0 ? 'no other member is connected' : undefined)
    if (reason !== undefined) return this.fail(reason)
    if ('source' in stage && !connected().includes(stage.source)) return this.fail('the link to the peer was lost')
    if (stage.name === 'idle') this.stage = { name: 'trial', untilMs: this.fetch(undefined) }
    else if (stage.name === 'queued') this.leave(stage)
    else if (stage.name === 'leaving') this.hold(stage)
    else if (stage.name === 'holding' && this.leads) this.fail('this member was elected as the leader')
    else if (nowMs > stage.untilMs && !snapshots.isReceiving) this.fail('no peer has sent an intact state')
  }

  /** Returns the time by which the transfer must have begun. */
  private fetch(source: number | undefined): number {
    const { memberStatus, peerDelays, snapshots } = this.options
    const { betweenMs, prepareMs } = peerDelays()
    snapshots.fetchSpare(memberStatus.machine?.appliedIndex ?? 0, source)
    return this.nowMs + patienceMs + betweenMs + prepareMs
  }

  /** The state of `source` has arrived whole, but applying has passed it. */
  overtaken(source: number): void {
    if (this.stage.name === 'holding') this.fail('the state of the peer was too old')
    if (this.stage.name !== 'trial') return
    this.stage = { name: 'queued', source, fromMs: this.nowMs + this.options.peerDelays().betweenMs }
  }

  private leave(stage: Extract<Stage, { name: 'queued' }>): void {
    if (this.nowMs < stage.fromMs || this.mustYield(stage.fromMs, Infinity)) return
    this.options.health.set('repair', 'it replaces its damaged state')
    this.stage = { ...stage, name: 'leaving', sinceMs: this.nowMs }
  }

  private hold({ source, fromMs, sinceMs }: Extract<Stage, { name: 'leaving' }>): void {
    const { health, memberStatus, ordering } = this.options
    const waitedMs = this.nowMs - sinceMs
    // Of members that began to leave together, the one with the lowest id goes first.
    if (this.mustYield(fromMs, memberStatus.selfId)) {
      health.set('repair', undefined)
      this.stage = { name: 'queued', source, fromMs }
    } else if (waitedMs < health.stallMs) return
    else if (!this.leads) this.stage = { name: 'holding', source, untilMs: this.fetch(source) }
    else if (waitedMs < patienceMs) ordering.handOver()
    else this.fail('no other member has taken over as the leader')
  }

  /** Whether a peer with an id below `belowId` is out of service. */
  private mustYield(fromMs: number, belowId: number): boolean {
    const { connected, health } = this.options
    const isOut = (id: number): boolean => id < belowId && health.reports.slownessOf(id) === slownessMax
    return this.nowMs < fromMs + queueMsMax && connected().some(isOut)
  }

  /** A peer has come back, and may have an intact state. */
  linkUp(): void {
    this.retryAtMs = Math.min(this.retryAtMs, this.nowMs + retryMsMin)
  }

  private fail(why: string): void {
    this.end()
    this.retryAtMs = this.nowMs + this.backoff.nextMs()
    this.options.failed(why)
  }

  /** The damage is gone, or the state is out of use. */
  reset(): void {
    this.end()
    this.retryAtMs = 0
    this.backoff.reset()
  }

  private end(): void {
    const { health, resumeApplying, snapshots } = this.options
    const { name } = this.stage
    if (name === 'idle') return
    this.stage = { name: 'idle' }
    snapshots.cancelSpare()
    health.set('repair', undefined)
    if (name === 'holding') resumeApplying()
  }
}
