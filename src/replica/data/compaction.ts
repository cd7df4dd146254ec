/**
 * Compacts the replicated log. It retains enough entries that a follower needs no snapshot after a short absence,
 * within limits on entry count and bytes.
 */
import type { DurableLog } from '../../disk/index.ts'
import type { ReplicaSizes } from '../ports/ports.ts'

/**
 * The log may grow to this multiple of its target size, because compaction only pays off when it drops many entries at
 * once.
 */
const slack = 1.25

/** The index up to which the log should be compacted now, never above `bound`; undefined when there is nothing to do. */
export function compactionIndex(
  log: Pick<DurableLog, 'firstIndex' | 'retainedBytes' | 'retainedEntries' | 'dataBytes'>,
  bound: number,
  sizes: Pick<ReplicaSizes, 'logRetainBytes' | 'logRetainEntries'>,
): number | undefined {
  const first = log.firstIndex()
  const overBytes = log.retainedBytes > sizes.logRetainBytes * slack
  const overEntries = log.retainedEntries > sizes.logRetainEntries * slack
  if ((!overBytes && !overEntries) || bound < first) return undefined
  let bytes = log.retainedBytes - sizes.logRetainBytes
  let entries = log.retainedEntries - sizes.logRetainEntries
  let index = first - 1
  while (index < bound && (bytes > 0 || entries > 0)) {
    bytes -= log.dataBytes(++index)
    entries--
  }
  return index < first ? undefined : index
}

/**
 * Beyond this multiple of the log's target size, a peer that is receiving a snapshot no longer holds compaction back.
 */
const heldFactorMax = 16

/** Compacts one log, one step at a time. */
export class Compactor {
  private readonly log: DurableLog
  private readonly sizes: ReplicaSizes
  private readonly failed: (error: unknown) => void
  private running = false

  constructor(log: DurableLog, sizes: ReplicaSizes, failed: (error: unknown) => void) {
    this.log = log
    this.sizes = sizes
    this.failed = failed
  }

  /** Drops entries that are flushed and that no peer still needs, if the log is large enough. */
  run(flushed: number, neededFrom: number): void {
    if (this.running) return
    const { log, sizes } = this
    const held = log.retainedBytes < heldFactorMax * sizes.logRetainBytes ? neededFrom : flushed
    const index = compactionIndex(log, Math.min(flushed, held), sizes)
    if (index === undefined) return
    this.running = true
    log.compact(index).then(
      () => (this.running = false),
      (error: unknown) => this.failed(error),
    )
  }
}
