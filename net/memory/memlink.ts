/** One end of a link in the simulated in-memory network, with the queue of frames in flight to the other end. */
import { type Clock, concatBytes, NitroError, present, type Scheduler } from '../../base/index.ts'
import type { LinkSecurity } from '../link/encryption.ts'
import { Inbox } from '../link/inbox.ts'
import type { Link, LinkHandlers, LinkLimits } from '../link/transport.ts'

/** The state of one direction between two hosts; shared by all links on it. */
export interface Route {
  delayMinMs: number
  delayMaxMs: number
  lossRate: number
  /** The bandwidth of each link on the route. */
  bytesPerMs: number
  blocked: 'cut' | 'blackhole' | undefined
  /** Counts changes of `blocked`. */
  epoch: number
}

/** What a link needs from its network. */
export interface MemoryLinkOptions {
  readonly scheduler: Scheduler
  readonly clock: Clock
  readonly limits: LinkLimits
  /** The host of this end. */
  readonly host: string
  readonly remote: string
  /** From this end to the other. */
  readonly route: Route
  /** What this end knows of the other; undefined for a plain link. */
  readonly security?: LinkSecurity | undefined
  /** Picks a random transit time for a frame that is not lost. */
  readonly delayMs: (route: Route) => number
  /** Decides at random whether a frame sent now is lost. */
  readonly isLost: (route: Route) => boolean
}

/** The retransmission timeout. It doubles each time the same frame is lost again. */
export const retransmitMs = 200

/** In flight: a frame, or the end of the link. */
type Item = {
  atMs: number
  /** If the frame was lost: the time that its sender waits before it sends the frame again. 0 if the frame is on its way. */
  retryMs: number
} & ({ readonly frame: Uint8Array } | { readonly frame: undefined; readonly error: NitroError | undefined })

export class MemoryLink implements Link {
  readonly host: string
  readonly remote: string
  readonly security: LinkSecurity | undefined
  bufferedBytes = 0
  /** Whether nothing that this end sends arrives, whatever the state of its route. */
  isSilent = false
  private readonly options: MemoryLinkOptions
  private readonly inbox: Inbox
  private peer: MemoryLink | undefined
  private forget: (() => void) | undefined
  /** Items in flight to the peer, in order: an item never overtakes the one before it. */
  private queue: Item[] = []
  private moving = false
  private lastAtMs = 0
  private deliveredBytes = 0
  private refused = false
  private closed = false
  /** Whether this end's process has died. Its handlers are then no longer called. */
  private dead = false

  constructor(options: MemoryLinkOptions) {
    this.options = options
    this.host = options.host
    this.remote = options.remote
    this.security = options.security
    this.inbox = new Inbox(options.scheduler)
  }

  /** Only on a throttled route does a frame arrive gradually. */
  get receivedBytes(): number | undefined {
    const { peer } = this
    if (peer === undefined || peer.options.route.bytesPerMs === Infinity) return undefined
    const [head] = peer.queue
    if (head?.frame === undefined || peer.stuck()) return peer.deliveredBytes
    const missingBytes = Math.max(0, head.atMs - this.options.clock.monotonicMs()) * peer.options.route.bytesPerMs
    return peer.deliveredBytes + Math.max(0, Math.floor(head.frame.length - missingBytes))
  }

  get peerHost(): string {
    return present(this.peer, 'the other end').host
  }

  /** Connects this end to its peer. `forget` runs when this end has closed. */
  join(peer: MemoryLink, forget: () => void): void {
    this.peer = peer
    this.forget = forget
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
    if (this.closed || this.dead) return false
    const { limits } = this.options
    if (frame.length > limits.maxFrameBytes) {
      const message = `a frame of ${frame.length} bytes is above the limit of ${limits.maxFrameBytes}`
      this.close(new NitroError('FrameTooLarge', message))
      return false
    }
    if (this.bufferedBytes + frame.length > limits.maxBufferedBytes) {
      this.refused = true
      return false
    }
    this.bufferedBytes += frame.length
    this.enqueue({ ...this.departure(frame.length), frame })
    return true
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    return this.send(concatBytes(parts))
  }

  sendCopy(parts: readonly Uint8Array[]): boolean {
    return this.send(concatBytes(parts))
  }

  /** Does nothing: a frame is on its way as soon as it is sent. */
  flush(): void {}

  hold(): void {}

  close(error?: NitroError): void {
    if (this.closed || this.dead) return
    this.enqueue({ ...this.departure(), frame: undefined, error })
    this.end(error, true)
  }

  /** Breaks the connection for both ends at once; everything in flight is lost. */
  break(error: NitroError): void {
    this.queue = []
    this.end(error, false)
  }

  /** Calls {@link break} on both ends. */
  breakPair(error: NitroError): void {
    this.break(error)
    this.peer?.break(error)
  }

  /** This end's process dies; `keep` chooses how many of the items in flight still arrive. */
  die(keep: (queued: number) => number): void {
    if (this.dead) return
    this.dead = true
    this.inbox.silence()
    this.forget?.()
    if (this.closed) return
    this.closed = true
    this.queue.length = keep(this.queue.length)
    const error = new NitroError('ConnectionClosed', `${this.host} reset the connection`)
    this.enqueue({ ...this.departure(), frame: undefined, error })
  }

  /** Delivers what can be delivered. To be called when the route was opened, or the peer listens again. */
  wake(): void {
    if (this.moving || this.stuck()) return
    const head = this.queue[0]
    if (head === undefined) return
    this.moving = true
    const delayMs = head.atMs - this.options.clock.monotonicMs()
    if (delayMs > 0) this.options.scheduler.after(delayMs, this.move)
    else this.options.scheduler.endOfTurn(this.move)
  }

  /** Delivers what can be delivered, in both directions. */
  wakePair(): void {
    this.wake()
    this.peer?.wake()
  }

  private readonly move = (): void => {
    const nowMs = this.options.clock.monotonicMs()
    // The timer has fired for the first item, so it is due, even if the clock reads a fraction less.
    let due = true
    let at = 0
    while (due && at < this.queue.length && !this.stuck()) {
      const item = this.queue[at] as Item
      if (item.retryMs > 0 && this.lostAgain(item, nowMs)) break
      this.arrive(item)
      at++
      due = (this.queue[at]?.atMs ?? Infinity) <= nowMs
    }
    this.queue.splice(0, at)
    this.moving = false
    if (this.refused && this.bufferedBytes <= this.options.limits.maxBufferedBytes / 2) {
      this.refused = false
      this.inbox.drained()
    }
    this.wake()
  }

  private arrive(item: Item): void {
    const peer = present(this.peer, 'the other end')
    if (item.frame === undefined) {
      peer.end(item.error, false)
    } else {
      this.bufferedBytes -= item.frame.length
      this.deliveredBytes += item.frame.length
      // Copied on arrival, not on sending: so a sender that wrongly changes the bytes after sending them is noticed.
      if (!peer.closed) peer.inbox.push(new Uint8Array(item.frame))
    }
  }

  private stuck(): boolean {
    const { route } = this.options
    if (this.isSilent || route.blocked !== undefined) return true
    const peer = present(this.peer, 'the other end')
    return peer.inbox.closedToFrames && !peer.closed && this.queue[0]?.frame !== undefined
  }

  private enqueue(item: Item): void {
    this.queue.push(item)
    this.wake()
  }

  private departure(bytes = 0): { readonly atMs: number; readonly retryMs: number } {
    const { clock, route, delayMs, isLost } = this.options
    const retryMs = isLost(route) ? retransmitMs : 0
    this.lastAtMs = Math.max(this.lastAtMs, clock.monotonicMs() + delayMs(route) + retryMs) + bytes / route.bytesPerMs
    return { atMs: this.lastAtMs, retryMs }
  }

  /** The item is sent again. Whether it is lost again depends on the route as it is at this moment. */
  private lostAgain(item: Item, nowMs: number): boolean {
    const { route, isLost } = this.options
    if (!isLost(route)) return false
    item.retryMs *= 2
    item.atMs = nowMs + item.retryMs
    return true
  }

  private end(error: NitroError | undefined, drop: boolean): void {
    if (this.closed || this.dead) return
    this.closed = true
    this.forget?.()
    this.inbox.end(error, drop)
  }
}
