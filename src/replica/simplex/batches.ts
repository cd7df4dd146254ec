/**
 * The mempool of a BFT member: stores batches of commands until they are ordered, selects them for proposals, and
 * validates the batches of other members' proposals.
 *
 * The member that receives commands from clients broadcasts them as a batch, and a block contains only the batch's id.
 * Every member keeps a batch until a block with it is final, or until it expires after its last view.
 *
 *   batch   u64 last view, u32 salt, u32 kind, an entry without timestamps        its id is the SHA-256 of these bytes
 *
 * Kind 1 is a checkpoint mark (`checkpoint-marks.ts`), kind 0 anything else. The entry may be signed (`batch-signatures.ts`).
 */
import { ByteReader, ByteWriter, NitroError, concatBytes, isNitroError, latin1 } from '../../../base/index.ts'
import type { Crypto } from '../../../base/index.ts'
import type { Block, Content, Validity } from '../../../consensus/simplex/index.ts'
import {
  EntryBuilder,
  bodyOf,
  entryHeaderBytes,
  forEachCommandOf,
  isWithinEntryLimits,
  readEntryHeader,
} from '../../../execution/index.ts'
import { Marks } from './checkpoint-marks.ts'
import type { MarkTiming } from './checkpoint-marks.ts'

/**
 * A batch expires this many views after it was made. Ordered ids are remembered equally long, which is enough to reject
 * duplicates.
 */
export const viewsAllowed = 32
export const batchesPerBlock = 64
/**
 * The quota of pending batches per peer. An honest member has two of its own in flight, and relays others on request.
 */
const defaultPeerQuota = { batches: 64, bytes: 16 << 20 }

/**
 * Conditional batches share a block with others only in every third view, so that their rejection can't fail every
 * block.
 */
const conditionalEveryViews = 3

/**
 * Whether a command may enter the log. `conditional`: yes for now, but other honest members may disagree. `wait`: not
 * according to this member's state or links, which may lag. `never`: no honest member sends it.
 */
export type Verdict = Validity | 'conditional'
const verdictsBestFirst: readonly Verdict[] = ['yes', 'conditional', 'wait', 'never']

/** The progress of the block that refers to a missing batch. */
type Stage = 'proposed' | 'certified' | 'final'

export interface Batch {
  readonly id: string
  /** The wire encoding. */
  readonly bytes: Uint8Array
  readonly entry: Uint8Array
  readonly commands: number
  readonly lastView: number
  readonly isMark: boolean
  /** The member that sent it here. */
  readonly from: number
  /** The member that signed it. */
  readonly maker: number | undefined
  /** Whether honest voters may refuse it. Then it is checked again before it is proposed. */
  readonly isConditional?: boolean
}

export interface BatchRules extends MarkTiming {
  /** Judges the signature of a batch. */
  readonly checkMaker?: (batch: Batch) => Verdict
  /** Judges the signed frames of a batch, given the verdict on all else. */
  readonly checkFrames?: (batch: Batch, others: Verdict) => Verdict
  /** Whether to take a batch that no block has named. */
  readonly takesUnasked?: (batch: Batch) => boolean
}

export const headBytes = 16
/**
 * A sentinel among the recently ordered ids. Its view is the last one whose ordered batches this member does not know.
 */
const unknownId = latin1(new Uint8Array(32))

/** The salt has 32 bits. Without an entry, the batch is a mark. */
export function makeBatch(
  entry: Uint8Array | undefined,
  lastView: number,
  salt: number,
  from: number,
  crypto: Crypto,
  signed = (_head: Uint8Array, unsigned: Uint8Array): Uint8Array => unsigned,
): Batch {
  const writer = new ByteWriter(headBytes)
  writer.u64(lastView)
  writer.u32(salt)
  writer.u32(entry === undefined ? 1 : 0)
  const head = writer.take()
  return readBatch(concatBytes([head, signed(head, entry ?? new EntryBuilder().finish(0, 0))]), from, crypto)
}

/** Reads a batch. Throws `MalformedFrame`, and what a damaged entry throws. */
export function readBatch(bytes: Uint8Array, from: number, crypto: Crypto): Batch {
  const reader = new ByteReader(bytes)
  const lastView = reader.u64()
  reader.pass(4)
  const kind = reader.u32()
  const entry = bytes.subarray(headBytes)
  const { count, logTime, wallTime, maker } = readEntryHeader(entry)
  if (logTime !== 0 || wallTime !== 0) throw new NitroError('MalformedFrame', 'a batch has a timestamp')
  if (kind > 1 || (kind === 1 && count > 0)) throw new NitroError('MalformedFrame', 'a batch of an unknown kind')
  return { id: latin1(crypto.sha256(bytes)), bytes, entry, commands: count, lastView, isMark: kind === 1, from, maker }
}

export class Batches implements Omit<Content, 'change'> {
  /** The batches that are not in a final block. */
  private readonly open = new Map<string, Batch>()
  /** The batches of final blocks that are not applied yet. */
  private readonly final = new Map<string, Batch>()
  /** The ids of recently ordered batches, each with the view of its block. */
  private done = new Map<string, number>()
  /** Batches that are missing here. */
  readonly missing = new Map<string, Stage>()
  private readonly crypto: Crypto
  private readonly admit: (command: Uint8Array, isAlone: boolean) => Verdict
  private readonly marks: Marks
  private readonly rules: BatchRules
  /** The limit on the total size of a block's batches. */
  private readonly blockBytes: number
  private readonly held: typeof defaultPeerQuota

  /** `admit` validates each command, because one that the machine cannot decode would halt all members. */
  constructor(
    crypto: Crypto,
    admit: (command: Uint8Array, isAlone: boolean) => Verdict,
    rules: BatchRules,
    blockBytes = 4 << 20,
    held = defaultPeerQuota,
  ) {
    this.held = held
    this.blockBytes = blockBytes
    this.marks = new Marks(rules)
    this.rules = rules
    this.crypto = crypto
    this.admit = admit
  }

  get isWaiting(): boolean {
    for (const { isMark } of this.open.values()) if (!isMark || this.marks.isDue) return true
    return false
  }

  /** Whether a mark is allowed now and none is pending. */
  get lacksMark(): boolean {
    return this.marks.isDue && ![...this.open.values()].some(({ isMark }) => isMark)
  }

  get(id: string): Batch | undefined {
    return this.open.get(id) ?? this.final.get(id)
  }

  /** Keeps a batch of this member. */
  add(batch: Batch): void {
    this.open.set(batch.id, batch)
  }

  /**
   * Stores a batch received from a peer. Returns whether it was new and accepted. Throws `MalformedFrame` and similar
   * errors.
   */
  receive(bytes: Uint8Array, from: number): boolean {
    const batch = readBatch(bytes.slice(), from, this.crypto)
    const { id } = batch
    const stage = this.missing.get(id)
    if (stage === 'final') {
      this.missing.delete(id)
      this.final.set(id, batch)
      return true
    }
    if (this.done.has(id) || this.open.has(id)) {
      this.missing.delete(id)
      return false
    }
    // For a batch that a block needs, the sender's quota is doubled. If that is exceeded too, another member will be
    // asked.
    if (!this.hasRoom(batch, stage === undefined ? 1 : 2)) return false
    if (stage === undefined && batch.isMark && !this.marks.isDue) return false
    if (stage === undefined && this.rules.takesUnasked?.(batch) === false) return false
    const verdict = this.verdictOn(batch)
    if (verdict === 'never')
      throw new NitroError('MalformedFrame', 'a batch has a wrong signature, or a command that may not be in the log')
    // A dropped batch is fetched again while a block needs it. Once a quorum has approved it, refusing it would block all later blocks.
    if (verdict === 'wait' && stage !== 'certified') return false
    this.missing.delete(id)
    this.keep(batch, verdict)
    return true
  }

  /** The worst verdict on the signature and the commands of a batch. */
  private verdictOn(batch: Batch): Verdict {
    const { commands, entry } = batch
    // This is no reason to end a link: a stored log may have such batches, which honest members pass on.
    if (!isWithinEntryLimits(commands, entryHeaderBytes + bodyOf(entry).length)) return 'wait'
    let worst = this.rules.checkMaker?.(batch) ?? 'yes'
    forEachCommandOf(entry, (command) => {
      // A check may verify a signature, so a batch must not make a voter fail many of them.
      if (worst === 'never') return
      const verdict = this.admit(command, commands === 1)
      if (verdict !== worst && verdictsBestFirst.indexOf(verdict) > verdictsBestFirst.indexOf(worst)) worst = verdict
    })
    return this.rules.checkFrames?.(batch, worst) ?? worst
  }

  private keep(batch: Batch, verdict: Verdict): void {
    this.open.set(batch.id, verdict === 'yes' ? batch : { ...batch, isConditional: true })
  }

  /** Restores a batch from the vote log. */
  restore(bytes: Uint8Array): void {
    const batch = readBatch(bytes, 0, this.crypto)
    if (!this.done.has(batch.id)) this.keep(batch, this.verdictOn(batch))
  }

  /** Whether a batch fits into `times` its sender's quota. */
  private hasRoom({ bytes, from }: Batch, times: number): boolean {
    const held = { batches: 1, bytes: bytes.length }
    for (const batch of this.open.values()) {
      if (batch.from !== from) continue
      held.batches++
      held.bytes += batch.bytes.length
    }
    return held.batches <= times * this.held.batches && held.bytes <= times * this.held.bytes
  }

  next(view: number, taken: ReadonlySet<string>): readonly string[] {
    if (view <= this.historyMissingUntil) return []
    const ids: string[] = []
    let bytes = 0
    let mayMark = this.marks.isDue && !this.bodiesOf(taken).some(({ isMark }) => isMark)
    for (const batch of interleaveBySender(this.candidates(view, taken))) {
      if (batch.isMark && !mayMark) continue
      if (batch.isMark) mayMark = false
      bytes += batch.bytes.length
      if (ids.length === batchesPerBlock || (bytes > this.blockBytes && ids.length > 0)) break
      ids.push(batch.id)
    }
    return ids
  }

  /** The batches that this member may propose in a view, oldest first. */
  private candidates(view: number, taken: ReadonlySet<string>): readonly Batch[] {
    const all = [...this.open.values()].filter((batch) => !taken.has(batch.id) && mayBeIn(view, batch))
    const certain = all.filter(({ isConditional }) => isConditional !== true)
    if (certain.length > 0 && view % conditionalEveryViews !== 0) return certain
    return all.filter((batch) => batch.isConditional !== true || ['yes', 'conditional'].includes(this.verdictOn(batch)))
  }

  /**
   * Whether any of these batches, whose blocks are certified but not final, is missing. Marks the missing ones to be
   * fetched.
   */
  lacks(ids: Iterable<string>): boolean {
    let isLacking = false
    for (const id of ids) {
      if (this.open.has(id)) continue
      if (this.missing.get(id) !== 'final') this.missing.set(id, 'certified')
      isLacking = true
    }
    return isLacking
  }

  private bodiesOf(ids: Iterable<string>): readonly Batch[] {
    return [...ids].flatMap((id) => this.open.get(id) ?? [])
  }

  judge(block: Block, taken: ReadonlySet<string>): Validity {
    const { batches, view } = block
    // The ancestors' batches must be available too. A certificate does not prove that any member still has them.
    if (this.lacks(taken)) return 'wait'
    if (batches.length === 0) return 'yes'
    if (view <= this.historyMissingUntil) return 'wait'
    if (new Set(batches).size < batches.length || batches.some((id) => taken.has(id) || this.done.has(id)))
      return 'never'
    let bytes = 0
    for (const id of batches) {
      const batch = this.open.get(id)
      if (batch === undefined) this.missing.set(id, this.missing.get(id) ?? 'proposed')
      else if (!mayBeIn(view, batch)) return 'never'
      else bytes += batch.bytes.length
    }
    if (batches.length > 1 && bytes > this.blockBytes) return 'never'
    const bodies = this.bodiesOf(batches)
    if (bodies.length < batches.length) return 'wait'
    return this.marks.allow(block, bodies, this.bodiesOf(taken)) ? 'yes' : 'never'
  }

  ordered(block: Block): void {
    const { batches, view } = block
    if (this.bodiesOf(batches).some(({ isMark }) => isMark)) {
      this.marks.ordered(block)
      // One mark serves all members that wanted one.
      for (const [id, { isMark }] of this.open) if (isMark && !batches.includes(id)) this.open.delete(id)
    }
    // Stop fetching batches of blocks that are not final. They are marked again if they are still needed.
    for (const [id, stage] of this.missing) if (stage !== 'final') this.missing.delete(id)
    for (const id of batches) {
      const batch = this.open.get(id)
      this.done.set(id, view)
      this.open.delete(id)
      if (batch === undefined) this.missing.set(id, 'final')
      else this.final.set(id, batch)
    }
    for (const [id, at] of this.done) {
      if (at >= view - viewsAllowed) break
      this.done.delete(id)
    }
  }

  /** Removes and returns a final block's batches. Returns undefined while one is missing. */
  take({ batches }: Block): readonly Batch[] | undefined {
    const found = batches.map((id) => this.final.get(id))
    if (!found.every((batch) => batch !== undefined)) return undefined
    for (const id of batches) this.final.delete(id)
    return found
  }

  /** Drops the batches of a final block that this member does not need to apply. */
  forget({ batches }: Block): void {
    for (const id of batches) {
      this.final.delete(id)
      this.missing.delete(id)
    }
  }

  /** Removes and returns the batches that have expired. */
  expire(finalView: number, selfId: number): readonly Batch[] {
    const over = [...this.open.values()].filter(({ lastView }) => lastView <= finalView)
    for (const { id } of over) this.open.delete(id)
    // Honest members make batches for views so far ahead only after many views without a final block, and send them
    // again. This member's own must stay, because only their expiry has them resubmitted.
    for (const { from, id, lastView } of this.open.values()) {
      if (lastView > finalView + 2 * viewsAllowed && from !== selfId) this.open.delete(id)
    }
    return over
  }

  /** Up to this view, this member can't detect duplicate batches, because it lacks the recent history. */
  get historyMissingUntil(): number {
    const view = this.done.get(unknownId)
    return view === undefined ? 0 : view + viewsAllowed
  }

  /** Records that the batches ordered up to this view are unknown. Undefined means that none are unknown. */
  setUnknownUpTo(view: number | undefined): void {
    this.done.delete(unknownId)
    if (view !== undefined) this.done.set(unknownId, view)
  }

  /**
   * Learns the ordered batch ids from consecutive final blocks that end at a known one. `areAll`: they go back to the
   * founding.
   */
  backfill(blocks: readonly Block[], areAll: boolean): void {
    const unknownUntil = this.done.get(unknownId)
    const first = blocks[0]
    const last = blocks.at(-1)
    if (unknownUntil === undefined || first === undefined || last === undefined) return
    if (first.parentView >= unknownUntil || last.view < unknownUntil) return
    this.setUnknownUpTo(areAll ? undefined : first.parentView)
    for (const { batches, view } of blocks) {
      for (const id of batches) {
        this.done.set(id, view)
        this.open.delete(id)
      }
    }
    this.done = new Map([...this.done].sort(([, one], [, other]) => one - other))
  }

  /** The recently ordered ids, to be persisted for a restart. */
  get recent(): ReadonlyMap<string, number> {
    return this.done
  }

  restoreRecent(recent: ReadonlyMap<string, number>): void {
    for (const [id, view] of recent) this.done.set(id, view)
  }
}

/** The first batch of each sender, then the second of each, and so on, so that no sender can crowd the others out of a block. */
function interleaveBySender(batches: readonly Batch[]): readonly Batch[] {
  const counts = new Map<number, number>()
  const ranked = batches.map((batch) => {
    // A signed batch counts for its maker, or a member could delay it by relaying it behind its own.
    const sender = batch.maker ?? batch.from
    const rank = counts.get(sender) ?? 0
    counts.set(sender, rank + 1)
    return { batch, rank }
  })
  return ranked.sort((a, b) => a.rank - b.rank).map(({ batch }) => batch)
}

/**
 * Whether a block of this view may include a batch. A batch that stayed valid for longer than ids are remembered could
 * be ordered twice.
 */
function mayBeIn(view: number, { lastView }: Batch): boolean {
  return lastView >= view && lastView <= view + viewsAllowed
}

/** Whether an error was caused by a peer's malformed data, as opposed to a failure of this member. */
export function isBadBytes(error: unknown): boolean {
  return (
    isNitroError(error) &&
    ['MalformedFrame', 'DataCorrupt', 'UnsupportedFormat', 'UnsupportedVersion'].includes(error.code)
  )
}
