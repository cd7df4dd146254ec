/**
 * Keeps a checkpoint for BFT peers that need a state transfer: a frozen view of the state at one log index, with its
 * digest.
 *
 * All members take their checkpoint at a mark (`checkpoint-marks.ts`), so that digests are comparable. If nothing is being ordered
 * they use the end of the log instead: the member that needs the state may be required for a quorum, and then no mark
 * could be ordered.
 */
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import type { KvRange, KvRecord, Logger } from '../../../base/index.ts'
import type { MemberId } from '../../../consensus/simplex/index.ts'
import type { StateView } from '../data/state-checks.ts'
import { digestOf } from './state-digest.ts'
import type { Digest, DigestPorts } from './state-digest.ts'
import { encodeDigestResponse } from './state-frames.ts'
import type { DigestRequest } from './state-frames.ts'

/**
 * A log index, and a salt for the digest. The salt is the hash of the index's block, which could not be known in
 * advance.
 */
export interface CheckpointPosition {
  readonly index: number
  readonly salt: Uint8Array
}

interface Checkpoint extends CheckpointPosition {
  readonly state: StateView
  /** Entries after this index must not be compacted, because the receiver of the state needs them. */
  readonly neededFrom: number
  /** The reference count of the view. */
  users: number
  digest: Digest | undefined
}

export interface CheckpointsOptions {
  readonly ports: DigestPorts & { readonly logger: Logger }
  /** The minimum time between two checkpoints. */
  readonly everyMs: number
  readonly viewHere: () => Promise<StateView | undefined>
  readonly neededFrom: () => number
  /** The end of the log, if all of it is applied. */
  readonly end: () => CheckpointPosition | undefined
  /** Proposes a mark, unless it is too early for one. */
  readonly propose: () => void
  readonly send: (to: MemberId, frame: Uint8Array) => void
  /** The state can't be read. */
  readonly damaged: (error: NitroError) => void
}

/** After this long without an entry, the log counts as idle. */
const idleMs = 1_000
/** How long a checkpoint is kept after the last request. */
const retainMs = 10_000
/**
 * After a digest, no other is computed for this multiple of its duration, so that requests can't keep this member busy.
 */
const cooldownFactor = 3

export class Checkpoints {
  /** Resolves when no state is being read. */
  working: Promise<void> | undefined
  private readonly options: CheckpointsOptions
  private held: Checkpoint | undefined
  /** Marks that are not applied yet. */
  private marks: readonly CheckpointPosition[] = []
  /** The peers that wait for a digest, each with the lowest index that it can use. */
  private readonly requesters = new Map<MemberId, number>()
  private isStopped = false
  private appliedMs = -Infinity
  private takenMs = -Infinity
  private cooldownUntilMs = -Infinity
  private askedMs = -Infinity

  constructor(options: CheckpointsOptions) {
    this.options = options
  }

  private nowMs(): number {
    return this.options.ports.clock.monotonicMs()
  }

  get neededFrom(): number {
    return this.held?.neededFrom ?? Infinity
  }

  /** An entry that is about to be applied is a mark. */
  expect(mark: CheckpointPosition): void {
    this.marks = [...this.marks, mark]
  }

  /** The entry at this index was applied, and nothing after it. */
  applied(index: number): void {
    this.appliedMs = this.nowMs()
    const mark = this.marks[0]
    if (mark === undefined || mark.index > index) return
    this.marks = this.marks.filter((one) => one.index > index)
    if (mark.index === index) this.take(mark)
  }

  handleRequest(from: MemberId, { isUnclear, minIndex }: DigestRequest): void {
    const nowMs = this.nowMs()
    this.requesters.set(from, minIndex)
    this.askedMs = nowMs
    this.answer()
    const { held, options } = this
    if (held !== undefined && held.index >= minIndex && !isUnclear) return
    const end = nowMs - this.appliedMs < idleMs ? undefined : options.end()
    const isNew = end !== undefined && end.index >= minIndex && end.index !== held?.index
    if (isNew && nowMs - this.takenMs >= options.everyMs) this.take(end)
    else options.propose()
  }

  private answer(): void {
    const { requesters, held, options } = this
    if (held?.digest === undefined) return
    const { digest, index, salt } = held
    for (const [to, minIndex] of requesters) {
      if (minIndex > index) continue
      requesters.delete(to)
      options.send(to, encodeDigestResponse({ index, salt, ...digest }))
    }
  }

  private take(place: CheckpointPosition): void {
    const nowMs = this.nowMs()
    if (this.working !== undefined || this.isStopped || nowMs < this.cooldownUntilMs) return
    this.takenMs = nowMs
    this.working = this.digest(place)
      .catch((error: unknown) => {
        if (isNitroError(error, 'StateDamaged')) this.options.damaged(error)
        else this.options.ports.logger.warn({ reason: messageOf(error) }, 'no digest of the state')
      })
      .then(() => {
        this.working = undefined
        this.cooldownUntilMs = this.nowMs() + cooldownFactor * (this.nowMs() - this.takenMs)
      })
  }

  private async digest({ index, salt }: CheckpointPosition): Promise<void> {
    const { neededFrom, ports, viewHere } = this.options
    const state = await viewHere()
    if (state === undefined) return
    if (state.position.index !== index || this.isStopped) return state.view.close()
    this.release()
    const held: Checkpoint = { index, salt, state, neededFrom: neededFrom(), users: 2, digest: undefined }
    this.held = held
    try {
      held.digest = await digestOf(state.view, salt, ports, () => this.isStopped || this.held !== held)
      this.answer()
    } catch (error) {
      // Ignore errors of a checkpoint that was released meanwhile.
      if (this.isStopped || this.held !== held) return
      this.release()
      throw error
    } finally {
      await unref(held)
    }
  }

  /** The state at an index, for a peer that asks for it. Throws `Unavailable`. */
  viewAt(index: number): StateView {
    const { held } = this
    if (held?.index !== index) throw new NitroError('Unavailable', `the state at ${index} is not here any more`)
    held.users++
    let isOpen = true
    const close = async (): Promise<void> => {
      if (isOpen) await unref(held)
      isOpen = false
    }
    return { position: held.state.position, view: { pages: (range) => this.pagesOf(held, range), close } }
  }

  /** A view that has failed, as on a disk that needed its room, must not be offered again. */
  private async *pagesOf(held: Checkpoint, range: KvRange | undefined): AsyncIterable<readonly KvRecord[]> {
    try {
      yield* held.state.view.pages(range)
    } catch (error) {
      if (this.held === held) this.release()
      throw error
    }
  }

  /** Releases a checkpoint that is no longer needed. Called once per tick. */
  tick(): void {
    const untilMs = Math.max(this.takenMs + this.options.everyMs, this.askedMs + retainMs, this.cooldownUntilMs)
    if (this.working === undefined && this.nowMs() > untilMs) this.release()
  }

  /** Releases the checkpoint, for example because this member's state was replaced. */
  release(): void {
    const { held } = this
    this.held = undefined
    if (held === undefined) return
    unref(held).catch((error: unknown) => {
      this.options.ports.logger.warn({ reason: messageOf(error) }, 'a view of the state not closed')
    })
  }

  async stop(): Promise<void> {
    this.isStopped = true
    await this.working
    this.release()
  }
}

async function unref(held: Checkpoint): Promise<void> {
  if (--held.users === 0) await held.state.view.close()
}
