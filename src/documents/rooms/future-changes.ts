/**
 * Keeps changes with future timestamps from holding up the writers of a mesh. A device that is ahead rebases its unshared
 * changes with the corrected time. A device that reaches the cluster does not take those that were shared already, and has
 * them outdated, so that their writer may rebase them too.
 */
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import { latestMsIn, latestMsOf } from '../../../crdt/internal.ts'
import { documentLimits } from '../../../execution/format/document-codec.ts'
import type { CommitPipeline } from '../commit-pipeline.ts'
import { warn } from '../offline/warnings.ts'
import { mustOutdate, outdate } from '../outdate.ts'
import { committedStateOf, rebuildCopy } from '../recovery.ts'
import { isShared } from '../shared-changes.ts'
import type { CompactionGuard } from './compaction-guard.ts'
import { toleranceMs } from './peer-clocks.ts'
import type { PeerClocks } from './peer-clocks.ts'

/** How often one peer may cause the history to be discarded. Once is enough, unless the attempt fails. */
const attemptsMax = 3

export class FutureChanges {
  /** Whether the unshared changes are about to get new timestamps. */
  isRestamping = false
  private readonly pipeline: CommitPipeline
  private readonly clocks: PeerClocks
  private readonly compactionGuard: CompactionGuard
  /** By seat. */
  private readonly attempts = new Map<string, number>()
  private isOutdating = false

  constructor(pipeline: CommitPipeline, clocks: PeerClocks, compactionGuard: CompactionGuard) {
    this.pipeline = pipeline
    this.clocks = clocks
    this.compactionGuard = compactionGuard
  }

  /** Rebases the unshared changes onto the rest of the working copy, if their timestamps are ahead of the corrected clock. */
  async restamp(): Promise<void> {
    if (this.isRestamping || !this.canRestamp) return
    const { pipeline } = this
    this.isRestamping = true
    try {
      await pipeline.sender.whilePaused(async () => {
        // The caller may be in the middle of a change.
        await Promise.resolve()
        if (this.canRestamp) rebuildCopy(pipeline, committedStateOf(pipeline), { isUnrecorded: true })
      })
    } finally {
      this.isRestamping = false
    }
  }

  /** The log may have a change that was sent, and initial content must keep its ids. Those wait for the log's answer. */
  private get canRestamp(): boolean {
    const { aheadMs, changes, copy, ended, parts } = this.pipeline
    if (ended !== undefined || latestMsOf(copy.doc) <= parts.ports.clock.wallMs() - aheadMs + toleranceMs) return false
    const unshared = changes.all.filter((change) => !isShared(change))
    return unshared.length > 0 && unshared.every(({ writer, from, isInitial }) => writer.sent <= from && !isInitial)
  }

  /** Whether the log would refuse a peer's update for its timestamps. Throws as `Doc.apply` for damaged bytes. */
  refuses(seat: string, update: Uint8Array): boolean {
    const { clusterMs } = this.clocks
    if (clusterMs === undefined) return false
    const latestMs = latestMsIn(update)
    // A leader with a wrong clock may have accepted such timestamps, and all later changes follow them.
    if (latestMs <= Math.max(clusterMs + documentLimits.aheadMs, latestMsOf(this.pipeline.copy.doc) + 1)) return false
    if (mustOutdate(latestMs - clusterMs) && !this.isOutdating) void this.outdateFor(seat)
    return true
  }

  /** Never rejects. */
  private async outdateFor(seat: string): Promise<void> {
    const { pipeline } = this
    const { log, name } = pipeline.parts
    const attempt = (this.attempts.get(seat) ?? 0) + 1
    if (attempt > attemptsMax) return
    this.attempts.set(seat, attempt)
    this.isOutdating = true
    try {
      const state = await log.read(name, 0)
      if (state.created === pipeline.created) await outdate(pipeline, state)
      await this.compactionGuard.read()
    } catch (error) {
      if (attempt === attemptsMax && !isNitroError(error, 'Closed')) this.warnOfPeer(messageOf(error))
    } finally {
      this.isOutdating = false
    }
  }

  private warnOfPeer(more: string): void {
    const message = `another device of the mesh has changes with timestamps in the future, which the cluster does not take: ${more}`
    warn(this.pipeline.parts, 'unsent', new NitroError('InvalidArgument', message, { details: { reason: 'ahead' } }))
  }
}
