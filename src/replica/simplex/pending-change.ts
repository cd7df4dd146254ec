/**
 * Holds the operator-signed membership change that is waiting to be ordered in a BFT cluster. The member that receives
 * it broadcasts it, so that the next leader can propose it. A change is valid only in the epoch that it names, which it
 * ends.
 */
import { NitroError, equalBytes } from '../../../base/index.ts'
import type { Block, Content } from '../../../consensus/simplex/index.ts'
import { isRefusal } from '../../proofs/signed-change.ts'
import type { Batches } from './batches.ts'
import type { Epochs } from '../../proofs/epochs.ts'
import type { ProposalDelay } from './proposal-delay.ts'

interface ChangeRequest {
  readonly signed: Uint8Array
  resolve(): void
  reject(error: NitroError): void
}

export class PendingChange {
  /** A change that may end the present epoch. */
  waiting: Uint8Array | undefined
  private readonly epochs: () => Epochs
  private requests: ChangeRequest[] = []
  private sentAtMs = -Infinity

  constructor(epochs: () => Epochs) {
    this.epochs = epochs
  }

  /** Accepts a change from a client, and resolves when this member has applied it. Throws if it is not possible. */
  async submit(signed: Uint8Array): Promise<void> {
    this.check(signed)
    if (this.waiting !== undefined && !equalBytes(this.waiting, signed))
      throw new NitroError('MembershipChangePending', 'another change of members is still in progress')
    this.waiting = signed
    await new Promise<void>((resolve, reject) => this.requests.push({ signed, resolve, reject }))
  }

  private check(signed: Uint8Array): void {
    const epochs = this.epochs()
    epochs.after(epochs.newest, signed)
  }

  /** Rebroadcasts a client's pending change every `afterMs`, since a disconnected member has missed it. */
  retransmit(nowMs: number, afterMs: number, broadcast: (signed: Uint8Array) => void): void {
    if (this.waiting === undefined || this.requests.length === 0 || nowMs - this.sentAtMs < afterMs) return
    this.sentAtMs = nowMs
    broadcast(this.waiting)
  }

  /** Accepts a change from a peer. Returns whether it is new and valid. */
  receive(signed: Uint8Array): boolean {
    if (this.waiting !== undefined || !this.mayEnd(signed)) return false
    this.waiting = signed
    return true
  }

  private mayEnd(signed: Uint8Array): boolean {
    try {
      this.check(signed)
      return true
    } catch (error) {
      if (isRefusal(error)) return false
      throw error
    }
  }

  /** Drops the pending change when its epoch has ended. */
  ended(): void {
    this.waiting = undefined
  }

  /** Settles the clients' requests after a change was applied. */
  applied(signed: Uint8Array): void {
    const { requests } = this
    this.requests = []
    for (const one of requests) {
      if (equalBytes(one.signed, signed)) one.resolve()
      else one.reject(new NitroError('ProposalDropped', 'another change of members came first; sign this one again'))
    }
  }

  failAll(error: NitroError): void {
    for (const one of this.requests) one.reject(error)
    this.requests = []
  }

  /** Returns the core's `Content`: the batches, subject to the proposal delay, and the pending change. */
  asContent(batches: Batches, proposalDelay: ProposalDelay): Content {
    const waiting = (): Uint8Array | undefined => this.waiting
    return {
      get isWaiting() {
        return batches.isWaiting || waiting() !== undefined
      },
      get change() {
        return waiting()
      },
      next: (view, taken) => proposalDelay.next(view, batches.next(view, taken)),
      judge: (block, taken) => {
        const judgement = this.mayBe(block) ? batches.judge(block, taken) : 'never'
        if (judgement === 'yes') proposalDelay.seen(block.view, block.batches)
        return judgement
      },
      lacks: (ids) => batches.lacks(ids),
      ordered: (block) => batches.ordered(block),
    }
  }

  private mayBe({ change }: Block): boolean {
    return change === undefined || this.mayEnd(change)
  }
}
