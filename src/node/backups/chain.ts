/**
 * Writes and ships one chain: the flushes of this member that follow a backup, which is the chain's base.
 *
 * Files are shipped one at a time, in the order: file 0, the base, the other files. While shipping is slow, batches gather into
 * larger files. A flush never waits; a chain that passes a bound fails instead.
 */
import { NitroError, backoffMs, present } from '../../../base/index.ts'
import type { KvChange, Scheduler } from '../../../base/index.ts'
import { metadataKey, wallTimeIn } from '../../../execution/index.ts'
import type { DurablePosition, FlushSubscriber } from '../../replica/index.ts'
import { saveChunks } from '../../disk/index.ts'
import { Wakeup, inTime, retry, unlessAborted, whenAborted } from '../../waiting/index.ts'
import { decodeChanges, encodeBatch, encodeChanges, endOf } from './changes-file.ts'
import type { ChainInfo, ChangesHead, Point } from './changes-file.ts'
import { checkRoom, ship } from './maker.ts'
import type { MakerParts } from './maker.ts'

export interface ChainParts {
  readonly id: string
  readonly maker: MakerParts
  readonly scheduler: Scheduler
  readonly intervalMs: number
  readonly describe: () => Omit<ChainInfo, 'chain' | 'base'>
  readonly pathOf: (head: ChangesHead) => string
  /** Reads a record of the member's database. */
  readonly read: (key: Uint8Array) => Uint8Array | undefined
  /** Whether further flushes belong to this chain. */
  readonly mayContinue: () => boolean
  /** Whether deleted data has been erased since the chain began, so that another should replace it. */
  readonly isOutdated: () => boolean
  readonly onShipped: (point: Point) => void
}

type ChainSizes = Readonly<Record<'fileBytes' | 'queuedBytes' | 'unshippedBytes', number>>

const usualSizes: ChainSizes = { fileBytes: 16 << 20, queuedBytes: 128 << 20, unshippedBytes: 1 << 30 }
/** The time in which a file must be written, and that in which it must be shipped, including repeated attempts. */
const fileMs = 60_000
/** Each step takes a turn of the event loop. Smaller steps would fall behind a member that applies a full entry in each turn. */
const busyStepBytes = 4 << 20
const retryMs = 1_000

export class Chain implements FlushSubscriber {
  readonly parts: ChainParts
  /** The newest point whose files are all shipped. */
  shipped: Point | undefined
  /** The latest write to the disk. It outlasts the chain if the disk hangs. */
  diskWork: Promise<unknown> = Promise.resolve()
  /** Whether file 0 is being shipped. It is small, so it shows sooner than the base whether the archive can be reached. */
  isShippingFirstFile = false
  private readonly sizes: ChainSizes
  private readonly stopping = new AbortController()
  private readonly wakeup: Wakeup
  private isEnded = false
  private readonly queue: { readonly point: Point; readonly bytes: Uint8Array }[] = []
  private queuedBytes = 0
  private unshippedBytes = 0
  private number = 0
  private previous = ''
  private firstFile: Promise<ChangesHead> | undefined
  private writing: Promise<void> = Promise.resolve()
  private startShipping: () => void = () => undefined
  /** Settles when the files that were written so far are shipped. It never rejects. */
  private shipping = new Promise<void>((resolve) => (this.startShipping = resolve))

  constructor(parts: ChainParts, sizes: ChainSizes = usualSizes) {
    this.parts = parts
    this.sizes = sizes
    this.wakeup = new Wakeup(parts.scheduler)
  }

  get isOpen(): boolean {
    return !this.isEnded && this.parts.mayContinue()
  }

  /** Why the chain was given up, if it was. */
  get failure(): unknown {
    return this.stopping.signal.reason as unknown
  }

  begin(position: DurablePosition): void {
    this.writing = this.writeAll(position).catch(this.abort)
  }

  flushed(changes: readonly KvChange[], position: DurablePosition): boolean {
    if (!this.isOpen) this.end()
    else if (this.queuedBytes > this.sizes.queuedBytes) this.abort(tooSlow('written'))
    if (this.isEnded) return false
    try {
      const bytes = encodeBatch(changes)
      this.queue.push({ point: pointOf(position, changes.at(-1)?.value), bytes })
      this.queuedBytes += bytes.length
    } catch (error) {
      this.abort(error)
    }
    if (this.queuedBytes >= this.sizes.fileBytes) this.wakeup.notify()
    return true
  }

  end(): void {
    this.isEnded = true
    this.wakeup.notify()
  }

  /** Whether all flushes so far are shipped. */
  get isCaughtUp(): boolean {
    return this.queue.length === 0 && this.unshippedBytes === 0
  }

  get isBehind(): boolean {
    return !this.isEnded && this.queuedBytes + this.unshippedBytes > 2 * this.sizes.fileBytes
  }

  /** Writes the next file without waiting for the interval, unless the one before is still being shipped. */
  hurry(): void {
    if (this.queue.length > 0 && this.unshippedBytes === 0) this.wakeup.notify()
  }

  /** Ends the chain, and gives up what is not shipped. */
  readonly abort = (reason: unknown): void => {
    this.stopping.abort(reason)
    this.queue.length = 0
    this.end()
  }

  /** Ends the chain, and waits until all of it is shipped or given up. */
  async finish(): Promise<void> {
    this.end()
    await this.writing
    await this.caughtUp()
  }

  /** Ships the base, and waits for the files that were written meanwhile. Throws if the base is not shipped. */
  async shipBase(path: string, limit: AbortSignal): Promise<void> {
    const signal = AbortSignal.any([limit, this.stopping.signal])
    signal.throwIfAborted()
    const first = await unlessAborted(present(this.firstFile, 'file 0'), signal)
    this.isShippingFirstFile = true
    await this.inTime('shipped', ship(this.parts.maker, this.parts.pathOf(first), signal))
    this.isShippingFirstFile = false
    await ship(this.parts.maker, path, signal)
    this.noteShipped(first.base)
    this.startShipping()
    this.wakeup.notify()
    await this.caughtUp()
  }

  private caughtUp(): Promise<void> {
    return Promise.race([this.shipping, whenAborted(this.stopping.signal)])
  }

  private async writeAll(position: DurablePosition): Promise<void> {
    const base = pointOf(position, this.parts.read(metadataKey))
    this.firstFile = this.write(base, [])
    await this.firstFile
    const isUrgent = (): boolean => this.isEnded || this.queuedBytes >= this.sizes.fileBytes
    while (!this.isEnded || this.queue.length > 0) {
      if (!isUrgent()) await this.wakeup.sleep(this.parts.intervalMs)
      if (this.queue.length > 0 && (isUrgent() || this.unshippedBytes === 0)) await this.writeNext(base)
    }
  }

  private async writeNext(base: Point): Promise<void> {
    if (this.unshippedBytes > this.sizes.unshippedBytes) throw tooSlow('shipped')
    let bytes = 0
    const last = this.queue.findIndex((batch) => (bytes += batch.bytes.length) >= this.sizes.fileBytes)
    const batches = this.queue.splice(0, last < 0 ? Infinity : last + 1)
    this.queuedBytes -= bytes
    this.unshippedBytes += bytes
    const head = await this.write(base, batches, bytes)
    const send = async (): Promise<void> => {
      await this.inTime('shipped', this.shipRepeatedly(this.parts.pathOf(head)))
      this.unshippedBytes -= bytes
      this.noteShipped(endOf(head))
    }
    this.shipping = this.shipping.then(send).catch(this.abort)
  }

  private async write(base: Point, taken: Chain['queue'], sizeBytes = 0): Promise<ChangesHead> {
    const { id, maker, describe, pathOf } = this.parts
    const { files, crypto, plan } = maker
    const batches = taken.map(({ point, bytes }) => ({ point, bytes: bytes.length }))
    const head = { ...describe(), chain: id, base, number: this.number++, previous: this.previous, batches }
    const chunks = encodeChanges(
      crypto,
      head,
      taken.map(({ bytes }) => bytes),
    )
    const stepBytes = this.queuedBytes + sizeBytes >= this.sizes.fileBytes ? busyStepBytes : undefined
    const saving = checkRoom(maker, sizeBytes).then(() =>
      saveChunks(
        files,
        pathOf(head),
        chunks,
        plan.encryptTo,
        (saved) => decodeChanges(crypto, saved.chunks),
        stepBytes,
      ),
    )
    this.diskWork = saving.catch(() => undefined)
    this.previous = (await this.inTime('written', saving)).hash
    return head
  }

  /** A new chain costs a full backup, so a brief outage must not end this one. */
  private shipRepeatedly(path: string): Promise<void> {
    const { signal } = this.stopping
    const delayAfter = (error: unknown, retries: number): number => {
      const waitMs = backoffMs(retryMs, fileMs, retries)
      if (signal.aborted || 2 * waitMs > fileMs) throw error
      return waitMs
    }
    return retry(this.parts.scheduler, () => ship(this.parts.maker, path, signal), delayAfter, { signal })
  }

  private noteShipped(point: Point): void {
    this.shipped = point
    this.parts.onShipped(point)
  }

  private inTime<T>(step: string, work: Promise<T>): Promise<T> {
    return inTime(this.parts.scheduler, fileMs, work, this.stopping.signal, () => tooSlow(step))
  }
}

function pointOf({ index, term, revision }: DurablePosition, metadata: Uint8Array | undefined): Point {
  return { index, term, revision, timeMs: wallTimeIn(metadataKey, present(metadata, 'the metadata')) }
}

function tooSlow(step: string): NitroError {
  return new NitroError('Timeout', `the changes were not ${step} in time`)
}
