/**
 * Watches one document in the log from a given revision and reports its updates. If the backlog is large, it asks its
 * listener to read the document instead.
 */
import { fromLatin1, isNitroError } from '../../base/index.ts'
import { documentBounds, documentEventOf, documentWatchFilters } from '../../execution/format/document-codec.ts'
import type { Engine, WatchDelivery, WatchHandle } from '../api/index.ts'
import type { Pacer } from '../waiting/index.ts'
import { spansRestore } from './restore-gap.ts'

/** Receives the events of a {@link DocumentWatcher}. */
export interface DocumentWatchListener {
  /**
   * These updates, possibly our own, were committed in this order. Everything up to `revision` has now been reported.
   */
  merged(updates: readonly Uint8Array[], revision: number): void
  /** The document was created at this revision. */
  created(revision: number): void
  deleted(revision: number): void
  /** A hold has ended, and the document accepts changes again. */
  released(revision: number): void
  /** Nothing up to this revision is missing. */
  reached(revision: number): void
  /** The backlog is too large or has been compacted, or an update is stored in parts. Read the document, then watch from that revision. */
  behind(): void
  /** The watch has failed. */
  ended(error: Error): void
}

/** The largest backlog that is replayed. Beyond it, the document is read instead. */
const catchUpBytes = 64 * 1024
const creditBytes = 1 << 20

export class DocumentWatcher {
  private readonly engine: Engine
  private readonly name: string
  private readonly owner: DocumentWatchListener
  private readonly pacer: Pacer
  private handle: WatchHandle | undefined
  /** Bytes received while catching up; undefined once the watch has reached the end of the log. */
  private backlog: number | undefined = 0
  /** The latest revision that was reported. A backup without documents has no history that could end the watch. */
  private revision = 0

  constructor(engine: Engine, name: string, pacer: Pacer, owner: DocumentWatchListener) {
    this.pacer = pacer
    this.engine = engine
    this.name = name
    this.owner = owner
  }

  /** Starts watching after this revision. Never throws. */
  follow(revision: number): void {
    this.close()
    this.backlog = 0
    this.revision = revision
    const [start, end] = documentBounds(this.name)
    try {
      const handle = this.engine.watch(
        {
          range: { start: fromLatin1(start), end: fromLatin1(end) },
          fromRevision: revision + 1,
          ...documentWatchFilters,
          creditBytes,
          progressMs: 0,
        },
        {
          opened: () => handle.requestProgress(),
          delivered: (delivery) => this.pace(handle, () => this.delivered(handle, delivery)),
          progress: (reached) =>
            this.pace(handle, () => {
              if (!this.advance(reached)) return
              this.backlog = undefined
              this.owner.reached(reached)
            }),
          ended: (error) =>
            this.pace(handle, () => {
              this.handle = undefined
              if (isNitroError(error, 'Compacted')) this.owner.behind()
              else this.owner.ended(error)
            }),
        },
      )
      this.handle = handle
    } catch (error) {
      this.owner.ended(error as Error)
    }
  }

  /** The owner calls the application's listeners, and many documents may change at once. The watch's credit bounds the backlog. */
  private pace(handle: WatchHandle, report: () => void): void {
    this.pacer.run(() => {
      try {
        if (this.handle === handle) report()
      } catch (error) {
        this.close()
        this.owner.ended(error as Error)
      }
    })
  }

  private delivered(handle: WatchHandle, delivery: WatchDelivery): void {
    if (this.backlog !== undefined) this.backlog += delivery.sizeBytes
    if (this.backlog !== undefined && this.backlog > catchUpBytes) return this.fallBehind()
    const { owner } = this
    let updates: Uint8Array[] = []
    let last = 0
    const merged = (): void => {
      if (updates.length > 0) owner.merged(updates, last)
      updates = []
    }
    for (const { revision, events } of delivery.revisions()) {
      if (!this.advance(revision)) return
      for (const event of events) {
        const documentEvent = documentEventOf(event)
        if (documentEvent?.type === 'merged') updates.push(documentEvent.update)
        else if (documentEvent !== undefined) {
          merged()
          if (this.handle !== handle) return
          if (documentEvent.type === 'mergedInParts') return this.fallBehind()
          if (documentEvent.type === 'created') owner.created(revision)
          else if (documentEvent.type === 'deleted') owner.deleted(revision)
          else owner.released(revision)
        }
        // The owner may have closed this watch.
        if (this.handle !== handle) return
      }
      last = revision
    }
    merged()
    if (this.handle !== handle) return
    owner.reached(last)
    handle.consumed(delivery.sizeBytes)
  }

  /** Returns false, and ends the watch, if the cluster may have been restored. */
  private advance(revision: number): boolean {
    const isRestored = spansRestore(this.revision, revision)
    this.revision = revision
    if (isRestored) this.fallBehind()
    return !isRestored
  }

  private fallBehind(): void {
    this.close()
    this.owner.behind()
  }

  close(): void {
    this.handle?.close()
    this.handle = undefined
  }
}
