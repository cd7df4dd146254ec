/**
 * Holds the operator-signed membership change that is waiting to be ordered in a BFT cluster. The member that receives
 * it broadcasts it, so that the next leader can propose it. A change is valid only in the epoch that it names, which it
 * ends.
 */
import { NitroError, equalBytes } from '../../../base/index.ts'
import type { Block, Content } from '../../../consensus/simplex/index.ts'
import { isRefusal } from '../members/signed-change.ts'
import type { Batches } from './batches.ts'
import type { Epochs } from './epochs.ts'
import type { Gathering } from './gathering.ts'

interface Asked {
  readonly signed: Uint8Array
  resolve(): void
  reject(error: NitroError): void
}

export class Changes {
  /** A change that may end the present epoch. */
  waiting: Uint8Array | undefined
  private readonly epochs: () => Epochs
  private asked: Asked[] = []
  private toldAtMs = -Infinity

  constructor(epochs: () => Epochs) {
    this.epochs = epochs
  }

  /** Accepts a change from a client, and resolves when this member has applied it. Throws if it is not possible. */
  async ask(signed: Uint8Array): Promise<void> {
    this.check(signed)
    if (this.waiting !== undefined && !equalBytes(this.waiting, signed))
      throw new NitroError('MembershipChangePending', 'another change of members is still in progress')
    this.waiting = signed
    await new Promise<void>((resolve, reject) => this.asked.push({ signed, resolve, reject }))
  }

  private check(signed: Uint8Array): void {
    const epochs = this.epochs()
    epochs.after(epochs.newest, signed)
  }

  /** Rebroadcasts a client's pending change every `afterMs`, since a disconnected member has missed it. */
  late(nowMs: number, afterMs: number, tell: (signed: Uint8Array) => void): void {
    if (this.waiting === undefined || this.asked.length === 0 || nowMs - this.toldAtMs < afterMs) return
    this.toldAtMs = nowMs
    tell(this.waiting)
  }

  /** Accepts a change from a peer. Returns whether it is new and valid. */
  hear(signed: Uint8Array): boolean {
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
    const { asked } = this
    this.asked = []
    for (const one of asked) {
      if (equalBytes(one.signed, signed)) one.resolve()
      else one.reject(new NitroError('ProposalDropped', 'another change of members came first; sign this one again'))
    }
  }

  failAll(error: NitroError): void {
    for (const one of this.asked) one.reject(error)
    this.asked = []
  }

  /** Returns the core's `Content`: the batches, subject to the proposal delay, and the pending change. */
  with(batches: Batches, gathering: Gathering): Content {
    const waiting = (): Uint8Array | undefined => this.waiting
    return {
      get isWaiting() {
        return batches.isWaiting || waiting() !== undefined
      },
      get change() {
        return waiting()
      },
      next: (view, taken) => gathering.next(view, batches.next(view, taken)),
      judge: (block, taken) => {
        const judgement = this.mayBe(block) ? batches.judge(block, taken) : 'never'
        if (judgement === 'yes') gathering.seen(block.view, block.batches)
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
