/**
 * Collects partial signatures for a batch of draws (random beacon values) from the holders of key shares, and combines
 * them into threshold signatures. Each partial signature costs milliseconds, so only a threshold of holders is asked at
 * first. More are asked when one refuses, is slow or sends an invalid signature.
 */
import { thresholdOf } from '../../../execution/index.ts'
import type { Shared } from '../../../execution/index.ts'
import { Wakeup } from '../../waiting/index.ts'
import type { DrawsContext } from './context.ts'
import type { Signer } from './signer.ts'

/**
 * After `slowMs` all holders are asked, and after `timeoutMs` the batch fails. Each is a fixed time plus a time per
 * name.
 */
const slowMs = { fixed: 100, each: 25 }
const timeoutMs = { fixed: 3_000, each: 100 }
/** How long a holder is asked last after it was slow, and after it sent an invalid signature. */
const slowPenaltyMs = 10_000
const invalidPenaltyMs = 600_000

interface Batch {
  readonly bell: Wakeup
  readonly awaited: Set<number>
  readonly parts: Map<number, Uint8Array>
}

export class Collector {
  private readonly context: DrawsContext
  private readonly signer: Signer
  private readonly batches = new Map<number, Batch>()
  /** By member: until when it is asked last. */
  private readonly penalizedUntilMs = new Map<number, number>()
  private nextId: number

  constructor(context: DrawsContext, signer: Signer) {
    this.context = context
    this.signer = signer
    // Ids start at random, so that a response meant for this member's previous process is not mistaken for an invalid
    // signature.
    this.nextId = context.ports.random.bytes(6).reduce((sum, byte) => sum * 256 + byte, 0)
  }

  /** Handles a holder's response. An empty one is a refusal. */
  answered(from: number, id: number, parts: Uint8Array): void {
    const batch = this.batches.get(id)
    if (batch?.awaited.delete(from) !== true) return
    if (parts.length > 0) batch.parts.set(from, parts)
    batch.bell.notify()
  }

  /** Returns the verified signatures, or undefined if too few holders sent valid partial signatures in time. */
  async signatures(shared: Shared, names: readonly Uint8Array[]): Promise<readonly Uint8Array[] | undefined> {
    const id = this.nextId++
    const batch: Batch = { bell: new Wakeup(this.context.ports.scheduler), awaited: new Set(), parts: new Map() }
    this.batches.set(id, batch)
    try {
      return await this.collect(id, batch, shared, names)
    } finally {
      this.batches.delete(id)
    }
  }

  private async collect(
    id: number,
    batch: Batch,
    shared: Shared,
    names: readonly Uint8Array[],
  ): Promise<readonly Uint8Array[] | undefined> {
    const { context } = this
    const { awaited, parts } = batch
    const threshold = thresholdOf(shared)
    const unasked = this.inOrder(shared, id)
    const slowAtMs = context.nowMs + slowMs.fixed + slowMs.each * names.length
    const deadlineMs = context.nowMs + timeoutMs.fixed + timeoutMs.each * names.length
    while (!context.halted && context.nowMs < deadlineMs) {
      if (parts.size >= threshold) {
        const signatures = await this.combine(shared, names, parts)
        if (signatures !== undefined) return signatures
        continue
      }
      const isSlow = context.nowMs >= slowAtMs
      if (isSlow && unasked.length > 0) for (const member of awaited) this.penalize(member, slowPenaltyMs)
      while (unasked.length > 0 && (isSlow || awaited.size + parts.size < threshold)) {
        this.ask(unasked.shift() as number, id, batch, { round: shared.round, names })
      }
      if (awaited.size + parts.size < threshold) break
      await batch.bell.sleep((isSlow ? deadlineMs : slowAtMs) - context.nowMs, context.life.signal)
    }
    return undefined
  }

  /**
   * Orders the holders: this member first, since it has to hash the names anyway, then the others round-robin, and
   * penalized ones last.
   */
  private inOrder(shared: Shared, offset: number): number[] {
    const { context } = this
    const holders = context.holdersOf(shared).filter((id) => context.isReachable(id))
    const others = holders.filter((id) => id !== context.self)
    const at = offset % Math.max(1, others.length)
    const { nowMs } = context
    const penaltyEndMs = (id: number): number => Math.max(nowMs, this.penalizedUntilMs.get(id) ?? 0)
    const rotated = [...holders.filter((id) => id === context.self), ...others.slice(at), ...others.slice(0, at)]
    return rotated.toSorted((a, b) => penaltyEndMs(a) - penaltyEndMs(b))
  }

  private ask(member: number, id: number, batch: Batch, request: Parameters<Signer['partsOf']>[0]): void {
    const { context } = this
    batch.awaited.add(member)
    if (member === context.self) void this.signer.partsOf(request).then((parts) => this.answered(member, id, parts))
    else if (!context.send(member, { kind: 'ask', id, ...request })) batch.awaited.delete(member)
  }

  /** Combines the partial signatures. If some are invalid, drops them and returns undefined. */
  private async combine(
    shared: Shared,
    names: readonly Uint8Array[],
    parts: Map<number, Uint8Array>,
  ): Promise<readonly Uint8Array[] | undefined> {
    const { commitments, members } = shared
    const taken = [...parts].slice(0, thresholdOf(shared))
    const outcome = await this.context.sharing.combine({
      commitments,
      count: members.length,
      names,
      parts: taken.map(([member, bytes]) => ({ place: members.indexOf(member) + 1, parts: bytes })),
    })
    if ('signatures' in outcome) return outcome.signatures
    for (const place of outcome.wrong) {
      const member = members[place - 1] ?? 0
      parts.delete(member)
      this.penalizedUntilMs.set(member, this.context.nowMs + invalidPenaltyMs)
      this.context.reportFault(member, 'a holder of the key of draws has sent a false part')
    }
    return undefined
  }

  private penalize(member: number, ms: number): void {
    if (member !== this.context.self)
      this.penalizedUntilMs.set(member, Math.max(this.penalizedUntilMs.get(member) ?? 0, this.context.nowMs + ms))
  }
}
