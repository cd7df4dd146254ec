/**
 * Holds the queries that wait on this member for a draw's (random beacon) value or for the public key. Each gets a
 * canonical map with `value` and `proof`, or with `key`. If there is no result yet, the map has the reason in `why`,
 * and `isFinal` if retrying is pointless.
 */
import { NitroError, encodeValue, hex, latin1, sharedSignatureBytes } from '../../../base/index.ts'
import type { Timer, ValueMap } from '../../../base/index.ts'
import { keyOf, okResult } from '../../../execution/index.ts'
import { waitingMax } from './batcher.ts'
import type { Batcher } from './batcher.ts'
import { blockingInabilities, isHopeless, whyNoDraw } from './failure-reasons.ts'
import { stopping } from './context.ts'
import type { DrawsContext } from './context.ts'

/**
 * A query is answered after at most this time, and the caller then retries. So a caller that has gone leaves no work
 * behind.
 */
const waitMsMax = 5_000
/** The fraction of its timeout that a query may spend waiting. The rest is left for delivering the response. */
const waitShare = 0.9
/** A name keeps its position in the queue this much longer, so that a retry finds it there. */
const graceMs = 1_000
/** The name under which queries for the public key wait. No draw has this name. */
const publicKeyName = ''

interface PendingQuery {
  /** The number of key generation rounds that had started when the query arrived. */
  readonly rounds: number
  readonly timer: Timer
  readonly resolve: (result: Uint8Array) => void
  readonly reject: (error: NitroError) => void
}

export class PendingQueries {
  private readonly context: DrawsContext
  private readonly batcher: Batcher
  private readonly waiting = new Map<string, Set<PendingQuery>>()
  private count = 0

  constructor(context: DrawsContext, batcher: Batcher) {
    this.context = context
    this.batcher = batcher
  }

  get areWaiting(): boolean {
    return this.count > 0
  }

  /**
   * Resolves with the result for a draw's name, or with the public key if `bytes` is undefined. Throws `Overloaded`,
   * `Closed`.
   */
  async wait(bytes: Uint8Array | undefined, startedMs: number, timeoutMs: number): Promise<Uint8Array> {
    const { context } = this
    if (context.halted) throw stopping()
    const name = bytes === undefined ? publicKeyName : latin1(bytes)
    const known = this.answerFor(name)
    if (known !== undefined) return okResult(encodeValue(known))
    if (this.count >= waitingMax) throw new NitroError('Overloaded', `${waitingMax} draws are already waiting`)
    const untilMs = startedMs + Math.min(waitMsMax, waitShare * timeoutMs)
    if (name !== publicKeyName) this.batcher.want(name, untilMs + graceMs)
    return new Promise((resolve, reject) => {
      const late = (): void => this.respond(name, caller, this.answerFor(name) ?? this.refusal(false))
      const timer = context.ports.scheduler.after(Math.max(0, untilMs - context.nowMs), late)
      const caller: PendingQuery = { rounds: context.ceremony?.rounds ?? Infinity, timer, resolve, reject }
      this.waiting.set(name, (this.waiting.get(name) ?? new Set<PendingQuery>()).add(caller))
      this.count++
    })
  }

  private refusal(isFinal: boolean): ValueMap {
    return { why: whyNoDraw(this.context, this.batcher.count), unable: blockingInabilities(this.context), isFinal }
  }

  private answerFor(name: string): ValueMap | undefined {
    const { context } = this
    if (name === publicKeyName) {
      const shared = context.ceremony?.shared ?? undefined
      return shared && { key: hex(keyOf(shared)) }
    }
    const proof = context.read((draws) => draws.proofOf(name))
    return proof && { value: context.ports.crypto.sha256(proof.subarray(0, sharedSignatureBytes)), proof }
  }

  /** Answers the queries that wait for a name, if its signature is in the state. */
  settled(name: string): void {
    const callers = this.waiting.get(name)
    const answer = callers && this.answerFor(name)
    if (callers !== undefined && answer !== undefined)
      for (const caller of [...callers]) this.respond(name, caller, answer)
  }

  /** Call when the ceremony has changed or the state was replaced. */
  review(): void {
    const { context } = this
    for (const name of [...this.waiting.keys()]) this.settled(name)
    const { ceremony } = context
    if (ceremony === undefined || !isHopeless(context, ceremony)) return
    const refusal = this.refusal(true)
    // Only a round that started after the query counts: members that failed an earlier one may have been fixed since.
    for (const [name, caller] of this.all()) if (caller.rounds < ceremony.rounds) this.respond(name, caller, refusal)
  }

  stop(): void {
    for (const [name, caller] of this.all()) {
      this.forget(name, caller)
      caller.reject(stopping())
    }
  }

  private all(): readonly (readonly [string, PendingQuery])[] {
    return [...this.waiting].flatMap(([name, callers]) => [...callers].map((caller) => [name, caller] as const))
  }

  private respond(name: string, caller: PendingQuery, answer: ValueMap): void {
    this.forget(name, caller)
    caller.resolve(okResult(encodeValue(answer)))
  }

  private forget(name: string, caller: PendingQuery): void {
    caller.timer.cancel()
    const callers = this.waiting.get(name)
    if (callers?.delete(caller) === true) this.count--
    if (callers?.size === 0) this.waiting.delete(name)
  }
}
