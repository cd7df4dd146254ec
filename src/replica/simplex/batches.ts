/**
 * Batches of commands on their way into the log. The member that was asked sends its commands as a batch to all members, and a block only
 * names it. All of them keep it until a block with it is final, or until no block may have it any more.
 *
 *   batch   u64 last view, u32 salt, u32 kind, an entry without times        its id is the SHA-256 of all that
 *
 * Kind 1 is a mark (`marks.ts`), kind 0 anything else.
 */
import { ByteReader, ByteWriter, NitroError, isNitroError, latin1 } from '../../../base/index.ts'
import type { Crypto } from '../../../base/index.ts'
import type { Block, Content, Judgement } from '../../../consensus/simplex/index.ts'
import { EntryBuilder, forEachCommandOf, isWithinEntryLimits, readEntryHeader } from '../../../execution/index.ts'
import { Marks } from './marks.ts'
import type { MarkTiming } from './marks.ts'

/** A batch may be ordered up to so many views after it was made. For so long it is known what was ordered. */
export const viewsAllowed = 32
export const batchesPerBlock = 64
/** What a peer may have here that is not final. Honest members have two batches, and send others' when they are asked. */
const heldDefault = { batches: 64, bytes: 16 << 20 }

/** Conditional batches join others only in every third view, so that voters who refuse them can't lose every block that way. */
const conditionalEveryViews = 3

/**
 * Whether a command may come into the log. `conditional`: it may for now, but other honest members can disagree. `wait`: it may not by
 * this member's state or links, which can lag. `never`: no honest member sends it.
 */
export type Verdict = Judgement | 'conditional'
const verdictsBestFirst: readonly Verdict[] = ['yes', 'conditional', 'wait', 'never']

/** How far the block has come that names a missing batch. */
type Stage = 'proposed' | 'certified' | 'final'

export interface Batch {
  readonly id: string
  /** As it travels. */
  readonly bytes: Uint8Array
  readonly entry: Uint8Array
  readonly commands: number
  readonly lastView: number
  readonly isMark: boolean
  /** The member that made it. */
  readonly from: number
  /** Whether honest voters may refuse it. Then it is checked again before it is proposed. */
  readonly isConditional?: boolean
}

const headBytes = 16
/** Among the batches that were ordered lately, this id stands for all that are not known here. */
const unknownId = latin1(new Uint8Array(32))

/** The salt has 32 bits. Without an entry, the batch is a mark. */
export function makeBatch(
  entry: Uint8Array | undefined,
  lastView: number,
  salt: number,
  from: number,
  crypto: Crypto,
): Batch {
  const writer = new ByteWriter(headBytes + (entry?.length ?? 0))
  writer.u64(lastView)
  writer.u32(salt)
  writer.u32(entry === undefined ? 1 : 0)
  writer.raw(entry ?? new EntryBuilder().finish(0, 0))
  return readBatch(writer.take(), from, crypto)
}

/** Reads a batch. Throws `MalformedFrame`, and what a damaged entry throws. */
export function readBatch(bytes: Uint8Array, from: number, crypto: Crypto): Batch {
  const reader = new ByteReader(bytes)
  const lastView = reader.u64()
  reader.pass(4)
  const kind = reader.u32()
  const entry = bytes.subarray(headBytes)
  const { count, logTime, wallTime } = readEntryHeader(entry)
  if (logTime !== 0 || wallTime !== 0) throw new NitroError('MalformedFrame', 'a batch tells a time')
  if (kind > 1 || (kind === 1 && count > 0)) throw new NitroError('MalformedFrame', 'a batch of an unknown kind')
  return { id: latin1(crypto.sha256(bytes)), bytes, entry, commands: count, lastView, isMark: kind === 1, from }
}

export class Batches implements Omit<Content, 'change'> {
  /** Those that are in no final block. */
  private readonly open = new Map<string, Batch>()
  /** The bodies of those in final blocks that are not applied yet. */
  private readonly final = new Map<string, Batch>()
  /** Those that were ordered lately, by the view of their block. */
  private done = new Map<string, number>()
  /** Batches that are missing here. */
  readonly missing = new Map<string, Stage>()
  private readonly crypto: Crypto
  private readonly admit: (command: Uint8Array) => Verdict
  private readonly marks: Marks
  /** What the batches of a block may have. */
  private readonly blockBytes: number
  private readonly held: typeof heldDefault

  /** `admit` says whether a command may come into the log. One that no machine can read would stop all members. */
  constructor(
    crypto: Crypto,
    admit: (command: Uint8Array) => Verdict,
    timing: MarkTiming,
    blockBytes = 4 << 20,
    held = heldDefault,
  ) {
    this.held = held
    this.blockBytes = blockBytes
    this.marks = new Marks(timing)
    this.crypto = crypto
    this.admit = admit
  }

  get isWaiting(): boolean {
    for (const { isMark } of this.open.values()) if (!isMark || this.marks.isDue) return true
    return false
  }

  /** Whether a mark can be ordered, and none is on its way. */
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

  /** Takes a batch of a peer, or one that was asked for. Returns whether it is new. Throws `MalformedFrame` and the like. */
  hear(bytes: Uint8Array, from: number): boolean {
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
    // What a proposal names may come beside what its sender has here. If that is too much, too, another member is asked.
    if (!this.hasRoom(batch, stage === undefined ? 1 : 2)) return false
    if (stage === undefined && batch.isMark && !this.marks.isDue) return false
    const verdict = this.verdictOn(batch)
    if (verdict === 'never') throw new NitroError('MalformedFrame', 'a batch has a command that may not be in the log')
    // A dropped batch is fetched again while a block needs it. Once a quorum has approved it, refusing it would block all later blocks.
    if (verdict === 'wait' && stage !== 'certified') return false
    this.missing.delete(id)
    this.keep(batch, verdict)
    return true
  }

  /** The worst verdict on any command of a batch. */
  private verdictOn({ commands, entry }: Batch): Verdict {
    // This is no reason to end a link: honest members of release 0.2.0 pass such batches on.
    if (!isWithinEntryLimits(commands, entry.length)) return 'wait'
    let worst: Verdict = 'yes'
    forEachCommandOf(entry, (command) => {
      const verdict = this.admit(command)
      if (verdict !== worst && verdictsBestFirst.indexOf(verdict) > verdictsBestFirst.indexOf(worst)) worst = verdict
    })
    return worst
  }

  private keep(batch: Batch, verdict: Verdict): void {
    this.open.set(batch.id, verdict === 'yes' ? batch : { ...batch, isConditional: true })
  }

  /** What was kept on disk. */
  restore(bytes: Uint8Array): void {
    const batch = readBatch(bytes, 0, this.crypto)
    if (!this.done.has(batch.id)) this.keep(batch, this.verdictOn(batch))
  }

  /** Whether the sender of a batch may have one more here, or `times` as many as usual. */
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
    if (view <= this.blindUntil) return []
    const ids: string[] = []
    let bytes = 0
    let mayMark = this.marks.isDue && !this.bodiesOf(taken).some(({ isMark }) => isMark)
    for (const batch of sendersInTurn(this.candidates(view, taken))) {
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

  /** Whether one of these batches, whose blocks are certified but not final, is not here. They are asked for then. */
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

  judge(block: Block, taken: ReadonlySet<string>): Judgement {
    const { batches, view } = block
    // What the blocks before this one name must be here, too. A certificate does not say that anybody still has it.
    if (this.lacks(taken)) return 'wait'
    if (batches.length === 0) return 'yes'
    if (view <= this.blindUntil) return 'wait'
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
      // One was enough for all who have asked.
      for (const [id, { isMark }] of this.open) if (isMark && !batches.includes(id)) this.open.delete(id)
    }
    // What was only proposed does not come any more.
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

  /** The entries of a final block's batches, which are given out once; undefined while one is missing. */
  take({ batches }: Block): readonly Batch[] | undefined {
    const found = batches.map((id) => this.final.get(id))
    if (!found.every((batch) => batch !== undefined)) return undefined
    for (const id of batches) this.final.delete(id)
    return found
  }

  /** The batches of a final block are not needed here. */
  forget({ batches }: Block): void {
    for (const id of batches) {
      this.final.delete(id)
      this.missing.delete(id)
    }
  }

  /** Forgets what may not be ordered any more, and returns it. */
  expire(finalView: number): readonly Batch[] {
    const over = [...this.open.values()].filter(({ lastView }) => lastView <= finalView)
    for (const { id } of over) this.open.delete(id)
    // Honest members make no batches for views so far ahead.
    for (const { id, lastView } of this.open.values()) if (lastView > finalView + 2 * viewsAllowed) this.open.delete(id)
    return over
  }

  /** Up to this view this member can't know whether a batch was ordered before. */
  get blindUntil(): number {
    const view = this.done.get(unknownId)
    return view === undefined ? 0 : view + viewsAllowed
  }

  /** What was ordered up to this view is not known; undefined if nothing was. */
  missed(view: number | undefined): void {
    this.done.delete(unknownId)
    if (view !== undefined) this.done.set(unknownId, view)
  }

  /** Learns what final blocks have ordered that follow each other, up to one that is known here; `areAll` since the founding. */
  recall(blocks: readonly Block[], areAll: boolean): void {
    const unknownUntil = this.done.get(unknownId)
    const first = blocks[0]
    const last = blocks.at(-1)
    if (unknownUntil === undefined || first === undefined || last === undefined) return
    if (first.parentView >= unknownUntil || last.view < unknownUntil) return
    this.missed(areAll ? undefined : first.parentView)
    for (const { batches, view } of blocks) {
      for (const id of batches) {
        this.done.set(id, view)
        this.open.delete(id)
      }
    }
    this.done = new Map([...this.done].sort(([, one], [, other]) => one - other))
  }

  /** What was ordered lately, for a restart. */
  get recent(): ReadonlyMap<string, number> {
    return this.done
  }

  remember(recent: ReadonlyMap<string, number>): void {
    for (const [id, view] of recent) this.done.set(id, view)
  }
}

/** The first batch of each sender, then the second of each, and so on, so that no sender can crowd the others out of a block. */
function sendersInTurn(batches: readonly Batch[]): readonly Batch[] {
  const counts = new Map<number, number>()
  const ranked = batches.map((batch) => {
    const rank = counts.get(batch.from) ?? 0
    counts.set(batch.from, rank + 1)
    return { batch, rank }
  })
  return ranked.sort((a, b) => a.rank - b.rank).map(({ batch }) => batch)
}

/** Whether a block of a view may have a batch. One that may come later than others remember it could come twice. */
function mayBeIn(view: number, { lastView }: Batch): boolean {
  return lastView >= view && lastView <= view + viewsAllowed
}

/** Whether an error says that bytes of a peer are bad, and not that this member has a mistake. */
export function isBadBytes(error: unknown): boolean {
  return (
    isNitroError(error) &&
    ['MalformedFrame', 'DataCorrupt', 'UnsupportedFormat', 'UnsupportedVersion'].includes(error.code)
  )
}
