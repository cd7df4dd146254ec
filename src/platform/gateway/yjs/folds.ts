/** Decides when the log of a Yjs document is folded (compacted), and runs one fold at a time. */
import type { StoredUpdates, UpdateLog } from '../../../api/index.ts'
import type { GatewayContext } from './context.ts'
import { folded } from './folding.ts'
import { sizeOf } from './load.ts'

/** A fold is due at a quarter of the updates that the log accepts between two folds, which are more for a large base. */
const dueUpdates = { least: 1024, most: 16_384, baseBytesForEach: 1024 }
const dueBytes = 32 << 10

export type FoldTime = 'now' | 'ifDue'

/** The size of a document's base, and the number and size of the updates that were appended after it. */
interface Tail {
  baseBytes: number
  updates: number
  bytes: number
}

export class Folds {
  /** The fold in progress. */
  running: Promise<unknown> | undefined
  private readonly context: GatewayContext
  /** Too large if another gateway has folded the document, because watches don't report folds. */
  private tail: Tail

  constructor(context: GatewayContext, read: StoredUpdates) {
    this.context = context
    this.tail = tailOf(read)
  }

  /** Counts an update that a watch has delivered. */
  count(update: Uint8Array): void {
    this.tail.updates++
    this.tail.bytes += update.length
  }

  /** Replaces the log's updates by a new base. Resolves with its size, or undefined if there was no need. */
  async fold(log: UpdateLog, when: FoldTime): Promise<number | undefined> {
    if (when === 'ifDue' && (this.running !== undefined || !isDue(this.tail))) return undefined
    while (this.running !== undefined) await this.running.catch(() => undefined)
    const running = this.readAndFold(log, when).finally(() => {
      this.running = undefined
    })
    this.running = running
    return running
  }

  private async readAndFold(log: UpdateLog, when: FoldTime): Promise<number | undefined> {
    const read = await log.read()
    this.tail = tailOf(read)
    const isNeeded = when === 'ifDue' ? isDue(this.tail) : read.updates.length > 0
    if (!isNeeded) return undefined
    // The counts are reset first, so that a fold that fails is not repeated after every update.
    this.tail.updates = 0
    this.tail.bytes = 0
    const base = await this.baseOf(read)
    this.tail.baseBytes = base.length
    await log.fold(read, base)
    this.context.metrics.add('nitrostate_yjs_folds_total')
    return base.length
  }

  private async baseOf(read: StoredUpdates): Promise<Uint8Array> {
    const { gcChoice, limits, threads } = this.context
    // The choice is read after the document, so the fold drops nothing that was deleted after `--no-gc` was stored.
    const gc = await gcChoice.read()
    if (sizeOf(read) <= limits.smallBytesMax) return folded(read, gc)
    const content = threads.folds.open(gc)
    try {
      return await content.call('fold', read)
    } finally {
      content.close()
    }
  }
}

function tailOf(read: StoredUpdates): Tail {
  const baseBytes = read.base?.bytes.length ?? 0
  return { baseBytes, updates: read.updates.length, bytes: sizeOf(read) - baseBytes }
}

function isDue({ updates, bytes, baseBytes }: Tail): boolean {
  const { least, most, baseBytesForEach } = dueUpdates
  return (
    updates >= Math.min(Math.max(least, baseBytes / baseBytesForEach), most) ||
    bytes >= Math.max(dueBytes, baseBytes / 2)
  )
}
