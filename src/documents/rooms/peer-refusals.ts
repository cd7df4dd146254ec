/**
 * Passes the log's refusal of a change that is too large to its writer, when that device has only the mesh. All its later
 * changes build on the refused one, and it may not rebase them while any peer could still commit them. So the device that
 * was refused has them outdated, and names the refused events before each snapshot. The writer then rebases the others.
 */
import { NitroError } from '../../../base/index.ts'
import type { DocumentState } from '../../../execution/format/document-codec.ts'
import type { CommitPipeline } from '../commit-pipeline.ts'
import { openState } from '../log.ts'
import { isForContent, outdate } from '../outdate.ts'
import type { PendingChange } from '../pending-changes.ts'
import { isVoid } from '../shared-changes.ts'
import type { CompactionGuard } from './compaction-guard.ts'
import { refusalLengthMax } from './messages.ts'
import type { Refusal } from './messages.ts'

/** A refusal that was forgotten is learned again when its writer has rebased the change. */
const refusalsMax = 16
/** How often one refusal may cause the history to be discarded. Once is enough, unless the attempt fails. */
const attemptsMax = 3

export class PeerRefusals {
  private readonly pipeline: CommitPipeline
  private readonly compactionGuard: CompactionGuard
  /** By writer, oldest first. */
  private readonly known = new Map<number, { readonly refusal: Refusal; attempts: number }>()
  private isOutdating = false

  constructor(pipeline: CommitPipeline, compactionGuard: CompactionGuard) {
    this.pipeline = pipeline
    this.compactionGuard = compactionGuard
  }

  get all(): readonly Refusal[] {
    return [...this.known.values()].map(({ refusal }) => refusal)
  }

  /** Remembers that the log has refused a change of another device. */
  refused({ writer, from, upTo }: PendingChange, error: Error): void {
    if (!isForContent(error)) return
    const isTooLarge = error.code !== 'UnsupportedFormat'
    const message = error.message.slice(0, refusalLengthMax)
    this.heard({ type: 'refused', writer: writer.replica, from, upTo, isTooLarge, message })
  }

  heard(refusal: Refusal): void {
    const { known } = this
    if (known.get(refusal.writer)?.refusal.from !== refusal.from) known.set(refusal.writer, { refusal, attempts: 0 })
    const [oldest] = known.keys()
    if (known.size > refusalsMax) known.delete(oldest as number)
  }

  /**
   * Called when a peer offers a refused change again. Pending changes go first, since dropping the history would void the
   * shared ones among them. Never rejects.
   */
  async offeredAgain(writer: number): Promise<void> {
    const { changes, created, parts } = this.pipeline
    const one = this.known.get(writer)
    if (one === undefined || one.attempts === attemptsMax || this.isOutdating) return
    if (changes.isShared || parts.ports.network?.isUp() === false) return
    this.isOutdating = true
    one.attempts++
    try {
      const state = await parts.log.read(parts.name, 0)
      if (state.created === created) await outdate(this.pipeline, state)
      await this.compactionGuard.read()
    } catch {
      // The peer keeps offering its change.
    } finally {
      this.isOutdating = false
    }
  }

  /** The pending change that was refused, if the committed `state` can never take it. Throws as `Doc.decode`. */
  ownIn(
    state: Pick<DocumentState, 'base' | 'updates'>,
  ): { readonly without: PendingChange; readonly error: Error } | undefined {
    const { changes, copy } = this.pipeline
    for (const writer of changes.writers()) {
      const refusal = this.known.get(writer.replica)?.refusal
      if (refusal === undefined || refusal.upTo > writer.shared) continue
      if (!isVoid(copy.doc, writer, refusal.upTo, openState(state, { replica: 0 }))) continue
      const without = changes.isolate(writer, refusal.from, refusal.upTo)
      const code = refusal.isTooLarge ? 'LimitExceeded' : 'UnsupportedFormat'
      if (without !== undefined) return { without, error: new NitroError(code, refusal.message, { executed: 'no' }) }
    }
    return undefined
  }
}
