/**
 * Keeps a mirror current with `follow`, and finds out when it is stale.
 *
 * A silent watch proves nothing: its member may be cut off, and still report progress. So the mirror regularly makes a linearizable
 * read. Once it has reached that read's revision, it has every write that was acknowledged before the read began. It is stale if the
 * last such read began more than `staleAfterMs` ago.
 */
import { NitroError, asNitroError, isNitroError, timerMsMax, untraced } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import { requestRules } from '../../api/codec.ts'
import type {
  Entry,
  FollowItem,
  Mirror,
  MirrorOptions,
  MirrorSnapshot,
  RequestOptions,
  Store,
  Watch,
} from '../../api/index.ts'
import { ElapsedTime, Pacer, Subscribers, onAbort, pause, unlessAborted, withinLimits } from '../../waiting/index.ts'
import type { UpdatePorts } from '../conditional.ts'
import { follow } from '../follow.ts'
import type { FollowSource } from '../follow.ts'
import { requireNumber } from '../input.ts'
import { mirrorRules } from '../options.ts'
import { inspect } from '../printing.ts'
import type { CollectionFormat } from './format.ts'
import { MirroredValues } from './mirrored-values.ts'

/** How many values an asynchronous schema checks at a time while the mirror loads. */
const valuesPerBatch = 1_000

export interface MirrorParts {
  readonly store: Store
  readonly ports: UpdatePorts
  readonly read: FollowSource['read']
}

/** See `Collection.mirror`. */
export async function openMirror<T>(
  parts: MirrorParts,
  format: CollectionFormat<T>,
  options: MirrorOptions,
): Promise<Mirror<T>> {
  mirrorRules.check(options, 'mirror')
  const { staleAfterMs = 5_000, timeoutMs = Infinity, signal } = options
  if (!(staleAfterMs >= 100 && staleAfterMs <= timerMsMax)) {
    throw new NitroError('InvalidArgument', `staleAfterMs is ${staleAfterMs}; it must be 100 to ${timerMsMax}`)
  }
  signal?.throwIfAborted()
  const mirror = new CollectionMirror(parts, format, staleAfterMs)
  await untraced(() => mirror.start(timeoutMs, signal))
  return mirror
}

class CollectionMirror<T> extends MirroredValues<T> implements Mirror<T> {
  /** -1 until the values are loaded. */
  revision = -1
  error: NitroError | undefined
  private readonly parts: MirrorParts
  private readonly format: CollectionFormat<T>
  private readonly staleAfterMs: number
  /** The pause between two checks of freshness, and after an error. */
  private readonly intervalMs: number
  private readonly ended = new AbortController()
  private readonly subscribers = new Subscribers()
  private readonly decoding: Pacer
  private readonly notifying: Pacer
  private readonly time: ElapsedTime
  /** Called when the revision has advanced or the mirror has ended. */
  private readonly waiters = new Set<() => void>()
  private watch: Watch | undefined
  private loadBeganMs = 0
  /** Undefined once the mirror is known to be stale. */
  private fresh: { readonly untilMs: number; readonly timer: Timer } | undefined
  private lastSnapshot: MirrorSnapshot<T> | undefined
  private isNotificationDue = false

  constructor(parts: MirrorParts, format: CollectionFormat<T>, staleAfterMs: number) {
    super()
    this.parts = parts
    this.time = new ElapsedTime(parts.ports)
    this.decoding = new Pacer(parts.ports)
    this.notifying = new Pacer(parts.ports)
    this.format = format
    this.staleAfterMs = staleAfterMs
    this.intervalMs = Math.min(Math.floor(staleAfterMs / 4), 10_000)
  }

  /** Resolves when the values are loaded. */
  async start(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    void this.keepFollowing()
    try {
      await this.waitFor(0, { timeoutMs, signal })
      signal?.throwIfAborted()
    } catch (error) {
      this.close()
      throw error
    }
    const detach = onAbort(signal, () => this.close())
    void this.keepChecking().finally(detach)
  }

  /** Reads the clock, because the timer is late after the event loop was blocked. */
  get stale(): boolean {
    return this.fresh === undefined || this.time.nowMs() > this.fresh.untilMs
  }

  readonly subscribe = this.subscribers.subscribe

  /** Does not read the clock, because a snapshot must not change without a notification. */
  readonly snapshot = (): MirrorSnapshot<T> =>
    (this.lastSnapshot ??= Object.freeze({ ...this.copies(), stale: this.fresh === undefined, error: this.error }))

  /** Notifies once per turn, because React takes a snapshot at every notification. */
  private changed(): void {
    this.lastSnapshot = undefined
    if (this.isNotificationDue || this.subscribers.size === 0) return
    this.isNotificationDue = true
    this.parts.ports.scheduler.endOfTurn(() => {
      this.isNotificationDue = false
      this.subscribers.notifyPaced(this.notifying, this.parts.ports.logger)
    })
  }

  // --- following ---

  private async keepFollowing(): Promise<void> {
    const { store, ports, read } = this.parts
    const { signal } = this.ended
    const source: FollowSource = {
      read: (range, options) => {
        this.loadBeganMs = this.time.nowMs()
        return read(range, options)
      },
      // A member that lags answers `waitFor` with too old a revision, so progress is also requested regularly.
      watch: (options) => (this.watch = store.watch({ ...options, progressMs: this.intervalMs })),
    }
    while (!signal.aborted) {
      try {
        for await (const item of follow(source, { prefix: this.format.prefix }, { signal })) await this.take(item)
        this.end(new NitroError('Closed', "the mirror's node or client was closed"))
      } catch (error) {
        if (this.revision < 0 || isNitroError(error, 'Closed')) this.end(asNitroError(error))
        else this.fail(asNitroError(error))
        await pause(ports.scheduler, this.intervalMs, signal)
      }
    }
  }

  /** Decodes a whole revision before it shows any of it. */
  private async take(item: FollowItem): Promise<void> {
    if (item.type === 'reset') return this.expire()
    if (item.type === 'state') {
      const loaded = await this.load(item.entries)
      this.ended.signal.throwIfAborted()
      this.replaceWith(loaded)
      this.error = undefined
      this.confirm(this.loadBeganMs)
      this.changed()
    } else {
      const events = await this.format.decodeEvents(item.events, this.decoding)
      this.ended.signal.throwIfAborted()
      this.apply(events)
      if (events.length > 0) this.changed()
    }
    this.revision = item.revision
    for (const wake of this.waiters) wake()
  }

  private async load(entries: readonly Entry[]): Promise<MirroredValues<T>> {
    const loaded = new MirroredValues<T>()
    for (let at = 0; at < entries.length && !this.ended.signal.aborted; at += valuesPerBatch) {
      const batch = entries.slice(at, at + valuesPerBatch)
      loaded.apply(await this.decoding.map(batch, async (entry) => this.format.decode(entry)))
    }
    return loaded
  }

  async reach(revision: number, options?: RequestOptions): Promise<void> {
    requestRules.check(options, 'reach')
    const timeoutMs = options?.timeoutMs ?? this.parts.ports.defaultTimeoutMs ?? 10_000
    return this.waitFor(requireNumber(revision, 'revision'), { timeoutMs, signal: options?.signal })
  }

  private async waitFor(revision: number, limits: RequestOptions): Promise<void> {
    if (this.revision >= revision) return
    this.ended.signal.throwIfAborted()
    // The revision may have changed only other keys, and then no event comes.
    this.watch?.requestProgress()
    await withinLimits(this.parts.ports.scheduler, limits, (signal) => {
      let wake: () => void
      const woken = new Promise<void>((resolve) => {
        wake = () => {
          if (this.revision >= revision || this.ended.signal.aborted) resolve()
        }
        this.waiters.add(wake)
      })
      return unlessAborted(woken, signal).finally(() => this.waiters.delete(wake))
    })
    if (this.revision < revision) this.ended.signal.throwIfAborted()
  }

  // --- freshness ---

  private async keepChecking(): Promise<void> {
    const { store, ports } = this.parts
    const { signal } = this.ended
    while (!signal.aborted) {
      const beganMs = this.time.nowMs()
      try {
        // The prefix itself is a key that every reader of the collection may read.
        const { revision } = await store.range({ key: this.format.prefix, countOnly: true, signal })
        await this.waitFor(revision, {})
        this.confirm(beganMs)
      } catch {
        // Without a confirmation, the mirror becomes stale by itself.
      }
      await pause(ports.scheduler, Math.max(0, beganMs + this.intervalMs - this.time.nowMs()), signal)
    }
  }

  /** Records that the mirror has every write that was acknowledged before `asOfMs`. */
  private confirm(asOfMs: number): void {
    const untilMs = asOfMs + this.staleAfterMs
    const nowMs = this.time.nowMs()
    if (this.error !== undefined || untilMs <= Math.max(nowMs, this.fresh?.untilMs ?? nowMs)) return
    if (this.fresh === undefined) this.changed()
    else this.fresh.timer.cancel()
    this.fresh = { untilMs, timer: this.time.afterOrOnWaking(untilMs - nowMs, () => this.expire()) }
  }

  private expire(): void {
    if (this.fresh === undefined) return
    this.fresh.timer.cancel()
    this.fresh = undefined
    this.changed()
  }

  // --- errors and closing ---

  private fail(error: NitroError): void {
    if (this.ended.signal.aborted || this.error?.code === error.code) return
    this.error = error
    this.expire()
    this.changed()
  }

  private end(error: NitroError): void {
    this.fail(error)
    this.ended.abort(error)
    for (const wake of this.waiters) wake()
  }

  close(): void {
    this.end(new NitroError('Closed', 'the mirror was closed'))
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close()
    return Promise.resolve()
  }

  [inspect](): object {
    return { prefix: this.format.prefix, revision: this.revision, ...this.snapshot() }
  }
}
