/**
 * Implements `store.watch()` as an async iterator that yields one batch per revision. Delivered events are buffered up
 * to the watch's flow control credit, and consuming them returns the credit.
 */
import { NitroError, isClosedByOwner, timerMsMax } from '../../base/index.ts'
import type { DecodedRevision } from '../../execution/codec.ts'
import type {
  Engine,
  Watch,
  WatchBatch,
  WatchDelivery,
  WatchHandle,
  WatchListener,
  WatchOptions,
  WatchRequest,
} from '../api/index.ts'
import { Pacer } from '../waiting/index.ts'
import type { PacerPorts } from '../waiting/index.ts'
import { StoredEvent } from './event.ts'
import { codedRange } from './input.ts'
import { watchRules } from './options.ts'
import { probeWatch } from './watch-probe.ts'

const creditBytes = 1 << 20

/** Opens a watch. Errors in the options are thrown by the iteration, as all other errors are. */
export function openWatch(engine: Engine, ports: PacerPorts, options: WatchOptions): Watch {
  return new IteratedWatch(engine, ports, options)
}

/** A call of `next` that waits for a batch. */
interface Step {
  resolve(result: IteratorResult<WatchBatch>): void
  reject(reason: unknown): void
}

class IteratedWatch implements Watch {
  readonly opened: Promise<number>
  private handle: WatchHandle | undefined
  private stopProbing: (() => void) | undefined
  private readonly signal: AbortSignal | undefined
  private settleOpened!: { resolve(revision: number): void; reject(reason: unknown): void }
  /** Deliveries that the loop has not begun to read. A number is a progress mark. */
  private queue: (WatchDelivery | number)[] = []
  /** The delivery that the loop is reading. */
  private current:
    | { readonly revisions: readonly DecodedRevision[]; readonly sizeBytes: number; next: number }
    | undefined
  private steps: Step[] = []
  /** How the iteration ends after the last delivered batch: with an error, or without. */
  private end: { readonly error: unknown } | undefined
  private over = false
  private readonly pacer: Pacer
  private isServingPlanned = false

  constructor(engine: Engine, ports: PacerPorts, options: WatchOptions) {
    this.pacer = new Pacer(ports)
    this.opened = new Promise((resolve, reject) => (this.settleOpened = { resolve, reject }))
    // Prevents an unhandled rejection. A caller that does not use `opened` gets the error from the iteration.
    this.opened.catch(() => undefined)
    try {
      watchRules.check(options, 'watch')
      this.signal = options.signal
      this.signal?.throwIfAborted()
      const request = requestOf(options)
      const listener = this.listener()
      this.handle = engine.watch(request, listener)
      const { staleAfterMs } = options
      if (staleAfterMs !== undefined) {
        const failed = (error: Error): void => {
          this.handle?.close()
          listener.ended(error)
        }
        this.stopProbing = probeWatch({ engine, scheduler: ports.scheduler, request, staleAfterMs, failed })
      }
      this.signal?.addEventListener('abort', this.aborted)
    } catch (error) {
      this.finish(error)
    }
  }

  private readonly aborted = (): void => {
    this.drop()
    this.finish(this.signal?.reason)
  }

  private listener(): WatchListener {
    const queue = (item: WatchDelivery | number): void => {
      if (this.end !== undefined) return
      // A newer progress mark replaces the older one, so marks do not pile up for a slow reader.
      if (typeof item === 'number' && typeof this.queue.at(-1) === 'number') this.queue.pop()
      this.queue.push(item)
      this.servePaced()
    }
    return {
      opened: (revision) => this.settleOpened.resolve(revision),
      delivered: queue,
      progress: queue,
      ended: (error) => this.finish(isClosedByOwner(error) ? undefined : error),
    }
  }

  private finish(error: unknown): void {
    if (this.end !== undefined) return
    this.end = { error }
    this.stopProbing?.()
    this.signal?.removeEventListener('abort', this.aborted)
    this.settleOpened.reject(error ?? new NitroError('Closed', 'the watch was closed'))
    this.serve()
  }

  next(): Promise<IteratorResult<WatchBatch>> {
    return new Promise((resolve, reject) => {
      this.steps.push({ resolve, reject })
      if (this.pacer.isDue()) this.servePaced()
      else this.serve()
    })
  }

  private servePaced(): void {
    if (this.current === undefined && this.queue.length === 0) return this.serve()
    if (this.isServingPlanned || this.steps.length === 0) return
    this.isServingPlanned = true
    this.pacer.run(() => {
      this.isServingPlanned = false
      this.serve()
    })
  }

  /** Settles waiting steps with the available batches, or with the end. */
  private serve(): void {
    while (this.steps.length > 0) {
      let batch: WatchBatch | undefined
      try {
        batch = this.take()
      } catch (error) {
        this.drop()
        this.finish(error)
      }
      if (batch === undefined && this.end === undefined) return
      const step = this.steps.shift()
      // After an error above, `finish` has settled all steps.
      if (step === undefined) return
      if (batch !== undefined) step.resolve({ done: false, value: batch })
      else if (this.over || this.end?.error === undefined) step.resolve({ done: true, value: undefined })
      else {
        this.over = true
        step.reject(this.end.error)
      }
    }
  }

  /** Takes the next delivered batch. */
  private take(): WatchBatch | undefined {
    for (;;) {
      const { current } = this
      const revision = current?.revisions[current.next]
      if (current !== undefined && revision !== undefined) {
        current.next++
        if (current.next === current.revisions.length) this.used()
        return { revision: revision.revision, events: revision.events.map((event) => new StoredEvent(event)) }
      }
      if (current !== undefined) this.used()
      const item = this.queue.shift()
      if (item === undefined) return undefined
      if (typeof item === 'number') return { revision: item, events: [] }
      this.current = { revisions: item.revisions(), sizeBytes: item.sizeBytes, next: 0 }
    }
  }

  private used(): void {
    const bytes = this.current?.sizeBytes ?? 0
    this.current = undefined
    this.handle?.consumed(bytes)
  }

  /** Closes the watch and discards everything that was delivered but not taken. */
  private drop(): void {
    this.handle?.close()
    this.handle = undefined
    this.queue = []
    this.current = undefined
  }

  requestProgress(): void {
    this.handle?.requestProgress()
  }

  close(): void {
    this.drop()
    this.finish(undefined)
  }

  return(): Promise<IteratorResult<WatchBatch>> {
    this.close()
    return Promise.resolve({ done: true, value: undefined })
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close()
    return Promise.resolve()
  }

  [Symbol.asyncIterator](): this {
    return this
  }
}

/** Throws `InvalidArgument`, `KeyTooLarge`. */
function requestOf(options: WatchOptions): WatchRequest {
  const { filter, progressMs = 0, fromRevision = 0, prev, staleAfterMs } = options
  if (filter !== undefined && filter !== 'put' && filter !== 'delete' && filter !== 'emit') {
    throw new NitroError('InvalidArgument', `filter is ${JSON.stringify(filter)}; it must be put, delete or emit`)
  }
  if (options.fromRevision !== undefined && !(Number.isSafeInteger(fromRevision) && fromRevision >= 1)) {
    throw new NitroError('InvalidArgument', `fromRevision is ${fromRevision}; it must be a whole number from 1 on`)
  }
  if (options.progressMs !== undefined && !(progressMs >= 1 && progressMs <= timerMsMax)) {
    throw new NitroError('InvalidArgument', `progressMs is ${progressMs}; it must be 1 to ${timerMsMax}`)
  }
  if (staleAfterMs !== undefined && !(staleAfterMs >= 100 && staleAfterMs <= timerMsMax)) {
    throw new NitroError('InvalidArgument', `staleAfterMs is ${staleAfterMs}; it must be 100 to ${timerMsMax}`)
  }
  const wants = (type: string): boolean => filter === undefined || filter === type
  return {
    range: codedRange(options),
    fromRevision,
    puts: wants('put'),
    deletes: wants('delete'),
    emits: wants('emit'),
    previous: prev === true,
    creditBytes,
    progressMs,
  }
}
