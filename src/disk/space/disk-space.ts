/**
 * Watches the free room on the disk of a data directory, and fills and releases the reserve.
 *
 * A timer notices what other programs write. The member's own writes are announced (`metered.ts`), and wait for a new
 * measurement once they add up to a part of the free room, so the level is fresh at any speed of writing. The reserve is
 * released only as far as writes need it, because a program that has filled the disk may take the released room too.
 */
import { isNitroError, messageOf } from '../../../base/index.ts'
import type { Clock, Files, Logger, Metrics, Random, Scheduler, Timer } from '../../../base/index.ts'
import { pause } from '../../waiting/index.ts'
import { diskLimits, nextLevel } from './levels.ts'
import type { DiskLevel, DiskLimits } from './levels.ts'
import { Reserve } from './reserve.ts'

export interface DiskSpacePorts {
  readonly files: Files
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
}

/** With more spare room than this, the disk is measured less often, and a short-lived process writes no reserve. */
const plentyBytes = 2 ** 31
const slowPollMs = 1_000
const fastPollMs = 200
/** How long filling the reserve waits after a start with plenty of room, and after a failure. */
const refillDelayMs = 60_000
const refillStepBytes = 1 << 20
/** A disk that runs out of inodes counts as having this much room for each free one. */
const bytesPerFile = 1 << 20
/** Waiting does not help a write that fails this often on a disk with room, as under a limit on the size of files. */
const unexplainedFailuresMax = 3

export class DiskSpace {
  /** Bytes that the file system has free, without the reserve. `Infinity` if the disk cannot be measured. */
  freeBytes = Infinity
  /** The size of the disk. `Infinity` if it cannot be measured. */
  totalBytes = Infinity
  level: DiskLevel = 'ok'
  limits: DiskLimits
  /** Room that stays free for the database's compactions, whose writes are not announced. */
  databaseBytes = 0
  readonly directory: string
  private readonly ports: DiskSpacePorts
  private readonly shortBytes: number | undefined
  private readonly reserve: Reserve
  private readonly openedMs: number
  /** The reserve is larger than its limit says by this much. */
  private deletionBytes = 0
  /** Some file systems that have no limit on files report that none is free. */
  private countsFiles = false
  private failedMs = -Infinity
  /** Bytes that were announced since the last measurement. */
  private announcedBytes = 0
  private queue: Promise<void> = Promise.resolve()
  private timer: Timer | undefined
  private waitingWrites = 0
  private readonly stopping = new AbortController()
  private isClosed = false

  /** Measures the disk. If little is free, releases the whole reserve, since even locking a directory writes files. */
  static async open(ports: DiskSpacePorts, directory: string, shortBytes?: number): Promise<DiskSpace> {
    const space = new DiskSpace(ports, directory, shortBytes)
    await space.refresh()
    if (space.freeBytes < space.limits.reserveBytes) await space.makeRoom(Infinity)
    return space
  }

  private constructor(ports: DiskSpacePorts, directory: string, shortBytes: number | undefined) {
    this.ports = ports
    this.directory = directory
    this.shortBytes = shortBytes
    this.limits = diskLimits(Infinity, shortBytes)
    this.reserve = new Reserve(ports.files, ports.random, directory)
    this.openedMs = ports.clock.monotonicMs()
  }

  /** The free bytes and the reserve together. */
  get availableBytes(): number {
    return this.freeBytes + this.reserve.bytes
  }

  /** How much can be written before the disk is short. */
  get spareBytes(): number {
    return this.level === 'ok' ? Math.max(0, this.availableBytes - this.wholeReserveBytes - this.limits.shortBytes) : 0
  }

  private get hasPlenty(): boolean {
    return this.spareBytes > plentyBytes
  }

  private get wholeReserveBytes(): number {
    return this.limits.reserveBytes + this.deletionBytes
  }

  /** Enlarges the reserve by the room that deletes take before they free any. It is rounded, so that the file rarely changes. */
  keepForDeletes(bytes: number): void {
    this.deletionBytes = bytes - (bytes % Math.ceil(this.limits.reserveBytes / 32))
  }

  /** Begins to measure periodically and to fill the reserve. The caller must hold the directory's lock. */
  start(): void {
    if (this.isClosed || this.ports.files.space === undefined) return
    // With plenty of room the reserve is not urgent, and filling it in one go would stall commits.
    const delayMs = this.hasPlenty ? slowPollMs : this.refillBytes() > 0 ? 0 : fastPollMs
    this.timer = this.ports.scheduler.after(delayMs, () => {
      void this.enqueue(() => this.poll()).then(() => this.start())
    })
  }

  /** Measures now. Never rejects. */
  refresh(): Promise<void> {
    return this.enqueue(() => this.measure())
  }

  /** Call before a file grows by `bytes`, and wait for the result. Never rejects. */
  announce(bytes: number): Promise<void> | undefined {
    this.announcedBytes += bytes
    return this.announcedBytes > this.freeBytes / 64 ? this.makeRoom(bytes) : undefined
  }

  /** Measures, and releases as much of the reserve as a write of `bytes` needs. Never rejects. */
  makeRoom(bytes: number): Promise<void> {
    return this.enqueue(async () => {
      await this.measure()
      const marginBytes = Math.min(this.limits.reserveBytes, this.availableBytes) / 4
      const missingBytes = bytes + Math.max(marginBytes, this.databaseBytes) - this.freeBytes
      if (this.reserve.bytes > 0 && missingBytes > 0) {
        await this.reserve.release(missingBytes)
        await this.measure()
      }
      if (bytes < Infinity) this.announcedBytes += bytes
    })
  }

  /** Releases the whole reserve for a while, because a write has failed in spite of the measurement, as under a quota. */
  releaseAll(): Promise<void> {
    this.failedMs = this.ports.clock.monotonicMs()
    return this.makeRoom(Infinity)
  }

  /** Whether a write has found no room, and waits for some. */
  get isWaiting(): boolean {
    return this.waitingWrites > 0
  }

  /**
   * Runs `again` whenever there is room, until it no longer fails with `DiskFull`. Throws `failure` or a later one if it
   * is another error, if waiting cannot help, or if the member has not started or is stopping.
   */
  async retryWithRoom<T>(failure: unknown, again: () => Promise<T>): Promise<T> {
    this.waitingWrites++
    try {
      for (let error = failure, unexplained = 0; ;) {
        if (!isNitroError(error, 'DiskFull') || this.timer === undefined) throw error
        await this.refresh()
        if (this.level === 'ok' && ++unexplained === unexplainedFailuresMax) throw error
        if (error === failure && this.waitingWrites === 1)
          this.ports.logger.warn({ reason: error.message }, 'the disk is full: waiting for room')
        if (!(await this.waitForRoom())) throw error
        try {
          return await again()
        } catch (next) {
          error = next
        }
      }
    } finally {
      this.waitingWrites--
    }
  }

  /** Room counts only if it is still free after a pause, since another program may take all that is released. */
  private async waitForRoom(): Promise<boolean> {
    const { signal } = this.stopping
    do {
      await this.makeRoom(this.limits.reserveBytes / 4)
      await pause(this.ports.scheduler, fastPollMs, signal)
      await this.refresh()
    } while (!signal.aborted && this.freeBytes < this.limits.reserveBytes / 4)
    return !signal.aborted
  }

  /** Fails the writes that wait for room, now and later, so that the member can stop. */
  stopWaiting(): void {
    this.stopping.abort()
  }

  close(): Promise<void> {
    this.stopWaiting()
    this.isClosed = true
    this.timer?.cancel()
    return this.queue
  }

  private async poll(): Promise<void> {
    await this.measure()
    const excessBytes = this.reserve.bytes - this.wholeReserveBytes
    if (this.level === 'ok' && excessBytes > this.limits.reserveBytes / 8) {
      await this.reserve.release(excessBytes)
      return this.measure()
    }
    const bytes = this.refillBytes()
    if (bytes === 0) return
    await this.reserve.grow(bytes)
    this.freeBytes -= bytes
    if (this.hasPlenty) await this.reserve.sync()
  }

  /** The bytes to add to the reserve now. More stays free than {@link makeRoom} asks for, so that the two do not alternate. */
  private refillBytes(): number {
    const { reserveBytes } = this.limits
    const sinceMs = Math.max(this.failedMs, this.hasPlenty ? this.openedMs : -Infinity)
    if (this.totalBytes === Infinity || this.ports.clock.monotonicMs() - sinceMs < refillDelayMs) return 0
    const unusedBytes = this.freeBytes - Math.max(reserveBytes / 4, this.databaseBytes) - reserveBytes / 4
    return Math.max(0, Math.floor(Math.min(refillStepBytes, this.wholeReserveBytes - this.reserve.bytes, unusedBytes)))
  }

  private async measure(): Promise<void> {
    const { files, metrics } = this.ports
    this.announcedBytes = 0
    const found = await files.space?.(this.directory)
    const { freeFiles = 0, totalBytes = Infinity } = found ?? {}
    if (found?.mayBeOverstated === true && this.totalBytes === Infinity) {
      const advice = 'compare it with df; if it is too large, upgrade Node or install the program stat'
      this.ports.logger.warn({ totalBytes }, `the size of the disk is uncertain: ${advice}`)
    }
    this.countsFiles ||= freeFiles > 0
    const freeBytes = Math.min(found?.freeBytes ?? Infinity, this.countsFiles ? freeFiles * bytesPerFile : Infinity)
    this.limits = diskLimits(totalBytes, this.shortBytes)
    // An operator who looks for room may have deleted the reserve.
    const hasGained = freeBytes - this.freeBytes > this.reserve.bytes / 2 && this.reserve.bytes > 0
    if (totalBytes !== this.totalBytes || hasGained) await this.reserve.measure()
    this.freeBytes = freeBytes
    this.totalBytes = totalBytes
    this.level = nextLevel(this.level, this.availableBytes, this.limits, this.deletionBytes)
    if (found === undefined) return
    metrics.set('nitrostate_disk_free_bytes', freeBytes)
    metrics.set('nitrostate_disk_total_bytes', totalBytes)
  }

  /**
   * Runs one operation at a time, so that no measurement sees a reserve that is changing. A failure leaves the last
   * measurement in force: if the disk is broken, the log reports that.
   */
  private enqueue(run: () => Promise<void>): Promise<void> {
    if (this.isClosed) return this.queue
    this.queue = this.queue.then(run).catch((error: unknown) => {
      const nowMs = this.ports.clock.monotonicMs()
      if (nowMs - this.failedMs < refillDelayMs) return
      this.failedMs = nowMs
      this.ports.logger.warn({ reason: messageOf(error) }, 'could not measure the disk or resize its reserve')
    })
    return this.queue
  }
}
