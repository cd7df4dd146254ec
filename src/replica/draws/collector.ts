/**
 * Collects partial signatures for a batch of draws (random beacon values) from the holders of key shares, and combines
 * them into threshold signatures. Each partial signature costs milliseconds, so only a threshold of holders is asked at
 * first. More are asked when one refuses, is slow or sends an invalid signature.
 */
import { thresholdOf } from '../../../execution/index.ts'
import type { Shared } from '../../../execution/index.ts'
import { Bell } from '../../waiting/index.ts'
import type { Seat } from './seat.ts'
import type { Signer } from './signer.ts'

/**
 * After `slowMs` all holders are asked, and after `timeoutMs` the batch fails. Each is a fixed time plus a time per
 * name.
 */
const slowMs = { fixed: 100, each: 25 }
const lastMs = { fixed: 3_000, each: 100 }
/** How long a holder is asked last after it was slow, and after it sent an invalid signature. */
const slowShunMs = 10_000
const liarShunMs = 600_000

interface Batch {
  readonly bell: Bell
  readonly awaited: Set<number>
  readonly parts: Map<number, Uint8Array>
}

export class Collector {
  private readonly seat: Seat
  private readonly signer: Signer
  private readonly batches = new Map<number, Batch>()
  /** By member: until when it is asked last. */
  private readonly shunned = new Map<number, number>()
  private nextId: number

  constructor(seat: Seat, signer: Signer) {
    this.seat = seat
    this.signer = signer
    // Ids start at random, so that a response meant for this member's previous process is not mistaken for an invalid
    // signature.
    this.nextId = seat.ports.random.bytes(6).reduce((sum, byte) => sum * 256 + byte, 0)
  }

  /** Handles a holder's response. An empty one is a refusal. */
  answered(from: number, id: number, parts: Uint8Array): void {
    const batch = this.batches.get(id)
    if (batch?.awaited.delete(from) !== true) return
    if (parts.length > 0) batch.parts.set(from, parts)
    batch.bell.ring()
  }

  /** Returns the verified signatures, or undefined if too few holders sent valid partial signatures in time. */
  async signatures(shared: Shared, names: readonly Uint8Array[]): Promise<readonly Uint8Array[] | undefined> {
    const id = this.nextId++
    const batch: Batch = { bell: new Bell(this.seat.ports.scheduler), awaited: new Set(), parts: new Map() }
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
    const { seat } = this
    const { awaited, parts } = batch
    const threshold = thresholdOf(shared)
    const unasked = this.inOrder(shared, id)
    const slowAtMs = seat.nowMs + slowMs.fixed + slowMs.each * names.length
    const lastAtMs = seat.nowMs + lastMs.fixed + lastMs.each * names.length
    while (!seat.halted && seat.nowMs < lastAtMs) {
      if (parts.size >= threshold) {
        const signatures = await this.combined(shared, names, parts)
        if (signatures !== undefined) return signatures
        continue
      }
      const isSlow = seat.nowMs >= slowAtMs
      if (isSlow && unasked.length > 0) for (const member of awaited) this.shun(member, slowShunMs)
      while (unasked.length > 0 && (isSlow || awaited.size + parts.size < threshold)) {
        this.ask(unasked.shift() as number, id, batch, { round: shared.round, names })
      }
      if (awaited.size + parts.size < threshold) break
      await batch.bell.sleep((isSlow ? lastAtMs : slowAtMs) - seat.nowMs, seat.life.signal)
    }
    return undefined
  }

  /**
   * Orders the holders: this member first, since it has to hash the names anyway, then the others round-robin, and
   * penalized ones last.
   */
  private inOrder(shared: Shared, turn: number): number[] {
    const { seat } = this
    const holders = seat.holdersOf(shared).filter((id) => seat.isNear(id))
    const others = holders.filter((id) => id !== seat.self)
    const at = turn % Math.max(1, others.length)
    const { nowMs } = seat
    const shunnedMs = (id: number): number => Math.max(nowMs, this.shunned.get(id) ?? 0)
    const turned = [...holders.filter((id) => id === seat.self), ...others.slice(at), ...others.slice(0, at)]
    return turned.toSorted((a, b) => shunnedMs(a) - shunnedMs(b))
  }

  private ask(member: number, id: number, batch: Batch, wish: Parameters<Signer['partsOf']>[0]): void {
    const { seat } = this
    batch.awaited.add(member)
    if (member === seat.self) void this.signer.partsOf(wish).then((parts) => this.answered(member, id, parts))
    else if (!seat.send(member, { kind: 'ask', id, ...wish })) batch.awaited.delete(member)
  }

  /** Combines the partial signatures. If some are invalid, drops them and returns undefined. */
  private async combined(
    shared: Shared,
    names: readonly Uint8Array[],
    parts: Map<number, Uint8Array>,
  ): Promise<readonly Uint8Array[] | undefined> {
    const { commitments, members } = shared
    const taken = [...parts].slice(0, thresholdOf(shared))
    const outcome = await this.seat.sharing.combine({
      commitments,
      count: members.length,
      names,
      parts: taken.map(([member, bytes]) => ({ place: members.indexOf(member) + 1, parts: bytes })),
    })
    if ('signatures' in outcome) return outcome.signatures
    for (const place of outcome.wrong) {
      const member = members[place - 1] ?? 0
      parts.delete(member)
      this.shunned.set(member, this.seat.nowMs + liarShunMs)
      this.seat.found(member, 'a holder of the key of draws has sent a false part')
    }
    return undefined
  }

  private shun(member: number, ms: number): void {
    if (member !== this.seat.self)
      this.shunned.set(member, Math.max(this.shunned.get(member) ?? 0, this.seat.nowMs + ms))
  }
}
