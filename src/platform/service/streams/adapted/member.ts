/**
 * One member of a group that is kept by an adapter. It polls the group's state, sends heartbeats, and claims and releases
 * partitions.
 *
 * No clocks are compared. Others remove a member `ttlMs` after they first saw its last heartbeat, and the member gives up
 * its partitions a little less than `ttlMs` after it sent that heartbeat, which is earlier.
 */
import { NitroError, fraction, hex, isNitroError, untraced } from '../../../../../base/index.ts'
import type { Clock, Random, Scheduler, Timer } from '../../../../../base/index.ts'
import { Wakeup, atMost } from '../../../../waiting/index.ts'
import { adapterError } from '../../adapter-requests.ts'
import { plan } from './group-state.ts'
import type { GroupState } from './group-state.ts'
import type { SharedValue } from './shared-value.ts'

const pollMsMax = 500
const conflictPauseMs = 20
/** Allows for clocks that run at different speeds. */
const leaseShare = 0.9
/** How long a member without partitions waits to be struck off. It expires otherwise. */
const leaveMs = 1_000

export interface MemberPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
}

export interface MemberTerms {
  readonly shared: SharedValue<GroupState>
  readonly ttlMs: number
  /** Works on a partition, which is released when this resolves. */
  readonly own: (claim: Claim) => Promise<void>
  readonly onError: (error: unknown) => void
  /** Is told after each turn whether the adapter has answered. */
  readonly onTurn?: (isAnswered: boolean) => void
}

/** A member's ownership of one partition. */
export class Claim {
  readonly partition: number
  /** The group's state with this claim. Its revision is the fencing token. */
  readonly state: GroupState
  /** The token of a later owner, if the partition's checkpoint has one. */
  laterToken = 0
  private readonly ending = new AbortController()
  private readonly checkLease: () => void
  private loss: NitroError | undefined

  constructor(partition: number, state: GroupState, checkLease: () => void) {
    this.partition = partition
    this.state = state
    this.checkLease = checkLease
  }

  /** Aborts when the partition is to be released, or is lost. */
  get signal(): AbortSignal {
    return this.ending.signal
  }

  get isLost(): boolean {
    this.checkLease()
    return this.loss !== undefined
  }

  throwIfLost(): void {
    if (this.isLost) throw this.loss
  }

  revoke(): void {
    this.ending.abort(new NitroError('NotHeld', `partition ${this.partition} goes to another consumer`))
  }

  yieldTo(token: number): void {
    this.laterToken = token
    this.lose('another consumer has taken over')
  }

  lose(why: string): void {
    this.loss ??= new NitroError('NotHeld', `partition ${this.partition} is lost: ${why}`)
    this.ending.abort(this.loss)
  }
}

export class Member {
  private readonly ports: MemberPorts
  private readonly terms: MemberTerms
  private readonly id: string
  private readonly wakeup: Wakeup
  private readonly claims = new Map<number, Claim>()
  private readonly working = new Set<Promise<void>>()
  /** When each member's latest heartbeat was first seen. */
  private seen = new Map<string, { readonly heartbeat: number; readonly atMs: number }>()
  /** When the last successful write was sent. */
  private renewedMs = -Infinity
  /** The highest token in a checkpoint. The group's revision is lower if its state was lost or restored. */
  private tokenMax = 0
  private leaseTimer: Timer | undefined
  private isLeaving = false
  private isOver = false
  private readonly done: Promise<void>

  constructor(ports: MemberPorts, terms: MemberTerms) {
    this.ports = ports
    this.terms = terms
    this.id = hex(ports.random.bytes(6))
    this.wakeup = new Wakeup(ports.scheduler)
    this.done = untraced(() => this.takePart())
  }

  /** Resolves when the work on all partitions has ended. */
  async leave(): Promise<void> {
    this.isLeaving = true
    for (const claim of this.claims.values()) claim.revoke()
    this.wakeup.notify()
    await Promise.all(this.working)
    await atMost(this.ports.scheduler, leaveMs, this.done)
    this.end()
  }

  private end(): void {
    this.isOver = true
    this.leaseTimer?.cancel()
    this.wakeup.notify()
    for (const claim of this.claims.values()) claim.lose('its consumer has left the group')
  }

  private async takePart(): Promise<void> {
    const pollMs = Math.min(pollMsMax, this.terms.ttlMs / 4)
    while (!this.isOver) {
      let pauseMs = pollMs
      try {
        if (!(await this.takeTurn())) pauseMs = conflictPauseMs
        this.terms.onTurn?.(true)
      } catch (error) {
        this.terms.onTurn?.(false)
        if (!this.isOver) this.terms.onError(adapterError(error))
        if (isNitroError(error, 'Closed') || isNitroError(error, 'NotFound')) this.end()
      }
      // Members that began together must not keep colliding.
      await this.wakeup.sleep(pauseMs * (1 - fraction(this.ports.random) / 2))
    }
  }

  /** Returns false if another member has written first. */
  private async takeTurn(): Promise<boolean> {
    const { shared, ttlMs } = this.terms
    const { value: before, version } = await shared.load()
    if (before === undefined) throw new NitroError('NotFound', 'the group was removed')
    if (this.isOver) return true
    const { id, isLeaving, claims } = this
    const sentMs = this.ports.clock.monotonicMs()
    this.checkLease()
    for (const [partition, claim] of claims)
      if (before.owners[partition] !== id) claim.lose('another consumer has taken over')
    const held = new Set(claims.keys())
    const caughtUp = { ...before, revision: Math.max(before.revision, this.tokenMax) }
    const { state, isChanged, claimed, share } = plan(caughtUp, {
      id,
      ttlMs,
      isLeaving,
      held,
      expired: this.expired(before, sentMs),
    })
    for (const claim of [...claims.values()].filter(({ signal }) => !signal.aborted).slice(share)) claim.revoke()
    if (isChanged || sentMs - this.renewedMs >= ttlMs / 5) {
      if ((await shared.save(state, version)) === undefined) return false
      this.renew(sentMs)
      if (!this.isLeaving)
        for (const partition of claimed) this.work(new Claim(partition, state, () => this.checkLease()))
    }
    if (isLeaving && held.size === 0) this.end()
    return true
  }

  private expired({ members }: GroupState, nowMs: number): Set<string> {
    this.seen = new Map(
      members.map(({ id, heartbeat }) => {
        const known = this.seen.get(id)
        return [id, known?.heartbeat === heartbeat ? known : { heartbeat, atMs: nowMs }]
      }),
    )
    return new Set(
      members.filter(({ id, ttlMs }) => nowMs - (this.seen.get(id)?.atMs ?? nowMs) >= ttlMs).map(({ id }) => id),
    )
  }

  private get leaseLeftMs(): number {
    return this.renewedMs + leaseShare * this.terms.ttlMs - this.ports.clock.monotonicMs()
  }

  private renew(sentMs: number): void {
    this.renewedMs = sentMs
    this.leaseTimer?.cancel()
    if (!this.isOver) this.leaseTimer = this.ports.scheduler.after(Math.max(0, this.leaseLeftMs), () => this.expire())
  }

  /** The timer alone would be late in a process that was paused. */
  private checkLease(): void {
    if (this.leaseLeftMs <= 0) this.expire()
  }

  private expire(): void {
    for (const claim of this.claims.values()) claim.lose('its consumer could not renew its membership within ttlMs')
  }

  private work(claim: Claim): void {
    this.claims.set(claim.partition, claim)
    const working: Promise<void> = this.terms
      .own(claim)
      .catch((error: unknown) => (claim.signal.aborted ? undefined : this.terms.onError(error)))
      .then(() => {
        claim.lose('it was released')
        this.tokenMax = Math.max(this.tokenMax, claim.laterToken)
        this.claims.delete(claim.partition)
        this.working.delete(working)
        this.wakeup.notify()
      })
    this.working.add(working)
  }
}
