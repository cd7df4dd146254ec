/** Follows a document by a watch from a revision on. When too much has come since, it is for its owner to read the document instead. */
import { fromLatin1, isNitroError } from '../../base/index.ts'
import { documentBounds, documentEventOf } from '../../execution/format/document-codec.ts'
import type { Engine, WatchDelivery, WatchHandle } from '../api/index.ts'

/** The owner of a follower. */
export interface Followed {
  /** Others, or this process, have merged these updates, in this order; everything up to the revision is told. */
  merged(updates: readonly Uint8Array[], revision: number): void
  /** A document began at this revision. */
  created(revision: number): void
  deleted(revision: number): void
  /** The document takes changes again. */
  released(revision: number): void
  /** Nothing up to this revision is missing. */
  reached(revision: number): void
  /** Much is missing, or history does not go back so far: read the document, then follow it from there. */
  behind(): void
  /** The log can't be followed. */
  ended(error: Error): void
}

/** What may come without an end before the document is read instead. */
const catchUpBytes = 64 * 1024
const creditBytes = 1 << 20

export class Follower {
  private readonly engine: Engine
  private readonly name: string
  private readonly owner: Followed
  private handle: WatchHandle | undefined
  /** What has come before the watch was at the end of the log; undefined once it was there. */
  private backlog: number | undefined = 0

  constructor(engine: Engine, name: string, owner: Followed) {
    this.engine = engine
    this.name = name
    this.owner = owner
  }

  /** Follows from behind this revision on. Never throws. */
  follow(revision: number): void {
    this.close()
    this.backlog = 0
    const [start, end] = documentBounds(this.name)
    try {
      const handle = this.engine.watch(
        {
          range: { start: fromLatin1(start), end: fromLatin1(end) },
          fromRevision: revision + 1,
          puts: true,
          deletes: true,
          emits: false,
          previous: false,
          creditBytes,
          progressMs: 0,
        },
        {
          opened: () => handle.requestProgress(),
          delivered: (delivery) => this.delivered(handle, delivery),
          progress: (reached) => {
            this.backlog = undefined
            this.owner.reached(reached)
          },
          ended: (error) => {
            this.handle = undefined
            if (isNitroError(error, 'Compacted')) this.owner.behind()
            else this.owner.ended(error)
          },
        },
      )
      this.handle = handle
    } catch (error) {
      this.owner.ended(error as Error)
    }
  }

  private delivered(handle: WatchHandle, delivery: WatchDelivery): void {
    if (this.backlog !== undefined) this.backlog += delivery.sizeBytes
    if (this.backlog !== undefined && this.backlog > catchUpBytes) {
      this.close()
      this.owner.behind()
      return
    }
    const { owner } = this
    let updates: Uint8Array[] = []
    let last = 0
    const merged = (): void => {
      if (updates.length > 0) owner.merged(updates, last)
      updates = []
    }
    for (const { revision, events } of delivery.revisions()) {
      for (const event of events) {
        const told = documentEventOf(event)
        if (told?.type === 'merged') updates.push(told.update)
        else if (told !== undefined) {
          merged()
          if (told.type === 'created') owner.created(revision)
          else if (told.type === 'deleted') owner.deleted(revision)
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

  close(): void {
    this.handle?.close()
    this.handle = undefined
  }
}
