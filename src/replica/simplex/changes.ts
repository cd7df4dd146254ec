/**
 * The signed change of members that waits to be ordered. Each member tells it to the others, so that whoever leads next can propose it. It
 * ends the epoch that it names, or nothing.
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

  /** Takes a change that a client brings. Resolves when it is in force here. Throws why it can't be made. */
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

  /** Tells the change again that a client has brought here: a member whose link was down has not got it. */
  late(nowMs: number, afterMs: number, tell: (signed: Uint8Array) => void): void {
    if (this.waiting === undefined || this.asked.length === 0 || nowMs - this.toldAtMs < afterMs) return
    this.toldAtMs = nowMs
    tell(this.waiting)
  }

  /** Takes a change that a peer tells. Returns whether it is new. */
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

  /** An epoch is over: what was signed for it can't be made any more. */
  ended(): void {
    this.waiting = undefined
  }

  /** The state has the member table that a change has made. */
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

  /** What the core may order: batches once they have gathered, and the change. */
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
