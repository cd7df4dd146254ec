/**
 * Implements a document's `exclusive`: an optimistic read-modify-write that commits only if the document has not
 * changed since it was read, and is retried otherwise.
 */
import { NitroError, fraction, fromLatin1, isNitroError } from '../../base/index.ts'
import type { DocumentChanges, ReadOptions, RequestOptions } from '../api/index.ts'
import { pause } from '../waiting/index.ts'
import type { CommitPipeline } from './commit-pipeline.ts'
import { checkFunction, runChange } from './checks.ts'
import { correctsClock, readAndRebuild } from './recovery.ts'
import { awaitsFold } from './sender.ts'
import type { DocumentPorts } from './sender.ts'

const attemptsMax = 100
const foldPauseMs = 250

/** Callbacks into the document handle. */
export interface ExclusiveOwner {
  /** The revision up to which the working copy has all committed changes. */
  revision(): number
  /** Reports that the working copy is complete up to this revision. */
  reached(revision: number): void
  /** Throws if the document takes no more changes. */
  checkOpen(): void
  /** Fetches and applies the latest committed changes. */
  readOn(options: ReadOptions): Promise<void>
  inTime<T>(work: Promise<T>, options: RequestOptions): Promise<T>
}

export class ExclusiveChanges {
  private readonly pipeline: CommitPipeline
  private readonly owner: ExclusiveOwner
  private readonly queue = new SerialQueue()

  constructor(pipeline: CommitPipeline, owner: ExclusiveOwner) {
    this.pipeline = pipeline
    this.owner = owner
  }

  async change(run: (doc: DocumentChanges) => void, options: RequestOptions): Promise<{ readonly revision: number }> {
    checkFunction(run, 'a change')
    // Concurrent calls on one handle would only conflict with each other, so they are queued.
    const wait = (before: Promise<void>): Promise<void> => this.owner.inTime(before, options)
    return { revision: await this.queue.take(wait, () => this.changeWithRetries(run, options)) }
  }

  private async changeWithRetries(run: (doc: DocumentChanges) => void, options: RequestOptions): Promise<number> {
    const { pipeline } = this
    const { ports } = pipeline.parts
    const untilMs = ports.clock.monotonicMs() + (options.timeoutMs ?? ports.defaultTimeoutMs ?? 10_000)
    for (let attempt = 1; attempt <= attemptsMax;) {
      this.owner.checkOpen()
      await this.owner.inTime(pipeline.drained(), options)
      try {
        const revision = await pipeline.sender.whilePaused(() => this.tryOnce(run, options))
        if (revision !== undefined) return revision
        await backOff(ports, attempt++)
      } catch (error) {
        if (!awaitsFold(error) || ports.clock.monotonicMs() + foldPauseMs >= untilMs) throw error
        await pause(ports.scheduler, foldPauseMs)
      }
    }
    throw new NitroError('Conflict', `the document was changed by others in between, ${attemptsMax} times`)
  }

  /** Makes one attempt. Returns the revision, or undefined if it has to be retried. */
  private async tryOnce(run: (doc: DocumentChanges) => void, options: RequestOptions): Promise<number | undefined> {
    const { pipeline } = this
    const { log, name, lease, ports } = pipeline.parts
    if (pipeline.changes.size > 0) return undefined
    await this.owner.readOn(options)
    this.owner.checkOpen()
    const { copy, changes, created } = pipeline
    const newest = changes.size === 0 ? copy.doc : copy.doc.at(changes.anchoredVersion(copy.doc))
    const doc = newest.fork(ports.random.u32())
    const before = doc.events
    runChange(run, doc)
    const update = doc.commit()
    if (update === undefined) return this.owner.revision()
    const args = { key: fromLatin1(name), created, only: Math.max(this.owner.revision(), 1), lease, update }
    for (let fresh = doc.events - before; ; fresh = 0) {
      try {
        const merged = await log.merge({ ...args, fresh }, options)
        pipeline.committedInto(merged.created, () => pipeline.applyCommitted([update], merged.revision, 'local'))
        if (merged.created !== pipeline.created) this.owner.checkOpen()
        // No other change came in between. After a resend that is not certain: the returned revision may then cover
        // other changes, too.
        if (fresh > 0) this.owner.reached(merged.revision)
        return merged.revision
      } catch (error) {
        if (!isNitroError(error)) throw error
        if (error.code === 'Conflict' || correctsClock(pipeline, error)) return undefined
        if (error.code === 'HistoryCompacted' || error.code === 'PastMissing') {
          await readAndRebuild(pipeline, options)
          return undefined
        }
        // The response was lost. Resending is safe, because the log recognizes events that it already has.
        if (error.code !== 'SessionEvicted' && error.code !== 'Superseded') throw error
      }
    }
  }
}

/** Backs off for a random time that grows with the number of failed attempts. */
async function backOff(ports: DocumentPorts, attempts: number): Promise<void> {
  if (attempts > 2) await pause(ports.scheduler, fraction(ports.random) * Math.min(500, 25 * attempts))
}

/** Runs tasks one at a time, in order. */
class SerialQueue {
  private last: Promise<void> = Promise.resolve()

  /** Does `work` after all earlier ones. `wait` may give up waiting for them. */
  async take<T>(wait: (before: Promise<void>) => Promise<void>, work: () => Promise<T>): Promise<T> {
    const before = this.last
    let done: () => void = () => undefined
    this.last = new Promise((resolve) => (done = resolve))
    try {
      await wait(before)
      return await work()
    } finally {
      void before.then(done)
    }
  }
}
