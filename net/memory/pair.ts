/**
 * A loopback link within one process, so that a component can talk to itself as it does to remote peers. Nothing is
 * delayed or lost.
 */
import { ByteWriter, NitroError, OptionRules, checkOverrides, type Scheduler } from '../../base/index.ts'
import { Inbox } from '../link/inbox.ts'
import { defaultLinkLimits, type Link, type LinkHandlers, type LinkLimits } from '../link/transport.ts'

const pairRules = new OptionRules<PairOptions>({ scheduler: 'any', limits: 'object' })

/**
 * The number of consecutive deliveries after which the link yields to the event loop. Without a bound, a loop of local
 * calls would starve timers and sockets; yielding after every delivery would double the cost of a call.
 */
const deliveriesMax = 64

/** Options of {@link linkPair}. */
export interface PairOptions {
  readonly scheduler: Scheduler
  /** Defaults: 8 MiB for a frame, 32 MiB for a link. */
  readonly limits?: Partial<LinkLimits> | undefined
}

/** Makes a link, and returns its two ends. */
export function linkPair(options: PairOptions): readonly [Link, Link] {
  pairRules.check(options, 'linkPair')
  const { scheduler, limits } = options
  const deliveries = new DeliveryScheduler(scheduler)
  checkOverrides(limits, defaultLinkLimits, 'limits')
  const all = { ...defaultLinkLimits, ...limits }
  const near = new PairedLink(scheduler, deliveries, all)
  const far = new PairedLink(scheduler, deliveries, all)
  near.peer = far
  far.peer = near
  return [near, far]
}

/**
 * Concatenates the parts of a frame. `ByteWriter` allocates small frames from a shared pool, which is much cheaper than
 * separate buffers.
 */
function joined(parts: readonly Uint8Array[], length: number): Uint8Array {
  const writer = new ByteWriter(length)
  for (const part of parts) writer.raw(part)
  return writer.bytes
}

/** Chooses the moment of each delivery. */
class DeliveryScheduler {
  private readonly scheduler: Scheduler
  private left = deliveriesMax

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  next(run: () => void): void {
    const { scheduler } = this
    if (scheduler.endOfTask !== undefined && this.left-- > 0) return scheduler.endOfTask(run)
    this.left = deliveriesMax
    scheduler.endOfTurn(run)
  }
}

class PairedLink implements Link {
  readonly remote = 'this process'
  bufferedBytes = 0
  peer: PairedLink | undefined
  private readonly deliveries: DeliveryScheduler
  private readonly limits: LinkLimits
  private readonly inbox: Inbox
  /** Frames for the peer. */
  private queue: Uint8Array[] = []
  private isMoving = false
  private isRefusing = false
  private isClosed = false
  /** The reason for which this end was closed. It is delivered to the peer after the last frame. */
  private closeReason: { readonly error: NitroError | undefined } | undefined

  constructor(scheduler: Scheduler, deliveries: DeliveryScheduler, limits: LinkLimits) {
    this.deliveries = deliveries
    this.limits = limits
    this.inbox = new Inbox(scheduler)
  }

  start(handlers: LinkHandlers): void {
    this.inbox.start(handlers)
    this.peer?.wake()
  }

  pause(): void {
    this.inbox.pause()
  }

  resume(): void {
    this.inbox.resume()
    this.peer?.wake()
  }

  send(frame: Uint8Array): boolean {
    return this.sendParts([frame])
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    if (this.isClosed) return false
    let length = 0
    for (const part of parts) length += part.length
    const { maxFrameBytes, maxBufferedBytes } = this.limits
    if (length > maxFrameBytes) {
      this.close(new NitroError('FrameTooLarge', `a frame of ${length} bytes is above the limit of ${maxFrameBytes}`))
      return false
    }
    if (this.bufferedBytes + length > maxBufferedBytes) {
      this.isRefusing = true
      return false
    }
    this.bufferedBytes += length
    this.queue.push(joined(parts, length))
    this.wake()
    return true
  }

  sendCopy(parts: readonly Uint8Array[]): boolean {
    return this.sendParts(parts)
  }

  /** Does nothing: frames are delivered as soon as the sending code has returned. */
  flush(): void {}

  hold(): void {}

  close(error?: NitroError): void {
    if (this.isClosed) return
    this.closeReason = { error }
    this.end(error, true)
    this.wake()
  }

  /** Schedules delivery of the queued frames to the peer. */
  private wake(): void {
    if (this.isMoving || this.isStuck) return
    if (this.queue.length === 0 && this.closeReason === undefined) return
    this.isMoving = true
    this.deliveries.next(this.move)
  }

  /**
   * Whether frames are waiting for a paused peer. A close with no frames before it is delivered even to a paused peer.
   */
  private get isStuck(): boolean {
    return this.peer?.inbox.closedToFrames === true && !this.peer.isClosed && this.queue.length > 0
  }

  private readonly move = (): void => {
    const peer = this.peer as PairedLink
    const frames = this.queue
    let at = 0
    while (at < frames.length && !this.isStuck) {
      const frame = frames[at++] as Uint8Array
      this.bufferedBytes -= frame.length
      if (!peer.isClosed) peer.inbox.push(frame)
    }
    frames.splice(0, at)
    this.isMoving = false
    if (frames.length === 0 && this.closeReason !== undefined) {
      peer.end(this.closeReason.error, false)
      this.closeReason = undefined
    }
    if (this.isRefusing && this.bufferedBytes <= this.limits.maxBufferedBytes / 2) {
      this.isRefusing = false
      this.inbox.drained()
    }
    this.wake()
  }

  private end(error: NitroError | undefined, drop: boolean): void {
    if (this.isClosed) return
    this.isClosed = true
    this.inbox.end(error, drop)
  }
}
