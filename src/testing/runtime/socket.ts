/**
 * The sockets of a simulated process. Everything that the network delivers enters through the process's scheduler, in order.
 */
import { concatBytes, isBytes } from '../../../base/index.ts'
import type { NitroError } from '../../../base/index.ts'
import type { Link, LinkHandlers, LinkSecurity, Transport } from '../../../net/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { Life } from './process.ts'
import type { SeededRandom } from './random.ts'
import type { Trace } from './trace.ts'

/** The trace and clock with which a socket records its deliveries. */
export interface SocketLog {
  readonly name: string
  readonly trace: Trace
  nowMs(): number
}

/** The frame kinds of consensus messages. */
const ordering: ReadonlySet<number> = new Set([frameKinds.raft, frameKinds.bft])

/**
 * Faults on a core's outgoing messages. Links deliver each message in order and once, but the core promises to work with weaker
 * guarantees. That is tested here, so that links can be replaced by a transport that does not have these guarantees.
 */
export interface MessageFaults {
  readonly random: SeededRandom
  /** The share of messages that are sent twice. `heldRate` is the share that is held back for up to `heldMs`, so that others overtake. */
  readonly twiceRate: number
  readonly heldRate: number
  readonly heldMs: number
}

/** Receives the first two bytes of each frame that the process sends on inbound links. */
export type SentFrameListener = (security: LinkSecurity | undefined, version: number, kind: number) => void

/** Observes the frames of a process, and can replace those that it sends. */
export interface FrameInterceptor {
  /** Returns the frames to send in place of this one, or undefined to send it unchanged. */
  onSend(link: Link, frame: readonly Uint8Array[]): readonly Uint8Array[] | undefined
  /** A frame was received. */
  onReceive(frame: Uint8Array): void
  /** The process ends a link because of an error. */
  onClose?(link: Link, error: NitroError): void
}

/** The two directions of a link, as a {@link LinkTap} uses them. */
export interface TappedLink {
  readonly remote: string
  /** Passes a frame to the process, as if it had been received. */
  deliver(frame: Uint8Array): void
  /** Sends a frame, as if the process had. */
  send(frame: Uint8Array): void
}

/** Stands between a process and one of its links. A frame for which it returns true is not passed on. */
export interface LinkTap {
  takesReceived(frame: Uint8Array): boolean
  takesSent(frame: Uint8Array): boolean
}

/** The optional hooks between a process and its links. */
export interface SocketHooks {
  readonly mischief?: () => MessageFaults | undefined
  readonly onSent?: SentFrameListener | undefined
  readonly interceptor?: FrameInterceptor | undefined
  readonly tap?: ((link: TappedLink) => LinkTap | undefined) | undefined
}

/** A transport whose callbacks and promises belong to one life of a process. */
export function socketTransport(network: Transport, life: Life, log: SocketLog, traits: SocketHooks = {}): Transport {
  const socket = (link: Link, isHeard = false): Link =>
    new Socket(link, life, log, isHeard ? traits : { ...traits, onSent: undefined })
  return {
    listen: (address, accept) =>
      network.listen(address, (link) => life.enter('accept', 0, () => accept(socket(link, true)))),
    dial: (address, options) =>
      new Promise((resolve, reject) => {
        network.dial(address, options).then(
          (link) => life.enter('dialed', 0, () => resolve(socket(link))),
          (error: unknown) => life.enter('dial failed', 0, () => reject(error)),
        )
      }),
    encrypted: (by) => socketTransport(network.encrypted?.(by) ?? network, life, log, traits),
  }
}

type Delivery = Uint8Array | 'drain' | { readonly error: NitroError | undefined }

/** The end of a link in one process. */
class Socket implements Link {
  readonly remote: string
  readonly security: LinkSecurity | undefined
  private readonly link: Link
  private readonly life: Life
  private readonly log: SocketLog
  private readonly traits: SocketHooks
  private tap: LinkTap | undefined
  private queue: Delivery[] = []
  private planned = false
  private paused = false
  private closed = false

  constructor(link: Link, life: Life, log: SocketLog, traits: SocketHooks) {
    this.traits = traits
    this.link = link
    this.life = life
    this.log = log
    this.remote = link.remote
    this.security = link.security
  }

  get receivedBytes(): number | undefined {
    return this.link.receivedBytes
  }

  get bufferedBytes(): number {
    return this.link.bufferedBytes
  }

  start(handlers: LinkHandlers): void {
    const take = (delivery: Delivery): void => {
      this.queue.push(delivery)
      this.deliverLater(handlers)
    }
    this.resumed = () => this.deliverLater(handlers)
    const isOpen = (): boolean => !this.closed && this.tap !== undefined
    this.tap = this.traits.tap?.({
      remote: this.remote,
      deliver: (frame) => {
        if (isOpen()) handlers.frame(frame)
      },
      send: (frame) => {
        if (isOpen()) this.link.send(frame)
      },
    })
    this.link.start({
      frame: take,
      drain: () => take('drain'),
      close: (error) => take({ error }),
    })
  }
  private resumed: () => void = () => undefined

  private deliverLater(handlers: LinkHandlers): void {
    if (this.planned || this.queue.length === 0) return
    this.planned = true
    this.life.enter('socket', 0, () => {
      this.planned = false
      this.deliver(handlers)
    })
  }

  /** Delivers frames. During a pause they wait, unless the link has ended after them. */
  private deliver(handlers: LinkHandlers): void {
    const { queue, log } = this
    const ending = queue.some((one) => !isBytes(one) && one !== 'drain')
    while (queue.length > 0 && (!this.paused || ending)) {
      const next = queue.shift() as Delivery
      if (next === 'drain') handlers.drain?.()
      else if (!isBytes(next)) this.ended(handlers, next.error)
      else if (!this.closed) {
        log.trace.add(log.nowMs(), log.name, 'frame', next)
        this.traits.interceptor?.onReceive(next)
        if (this.tap?.takesReceived(next) !== true) handlers.frame(next)
      }
    }
  }

  private ended(handlers: LinkHandlers, error: NitroError | undefined): void {
    this.tap = undefined
    handlers.close(error)
  }

  private reportSent([header]: readonly Uint8Array[]): void {
    this.traits.onSent?.(this.security, header?.[0] ?? 0, header?.[1] ?? 0)
  }

  send(frame: Uint8Array): boolean {
    this.reportSent([frame])
    return this.link.send(frame)
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    this.reportSent(parts)
    if (this.tap?.takesSent(concatBytes(parts)) === true) return true
    const instead = this.traits.interceptor?.onSend(this.link, parts)
    if (instead !== undefined) {
      for (const frame of instead) this.link.send(frame)
      return true
    }
    const mischief = this.traits.mischief?.()
    if (mischief === undefined || !ordering.has(parts[0]?.[1] ?? 0)) return this.link.sendParts(parts)
    const { random, twiceRate, heldRate, heldMs } = mischief
    const frame = concatBytes(parts)
    const again = (): void =>
      this.life.enter('held', random.between(0, heldMs), () => {
        if (!this.closed) this.link.send(frame)
      })
    if (random.chance(twiceRate)) again()
    if (!random.chance(heldRate)) return this.link.send(frame)
    again()
    return true
  }

  sendCopy(parts: readonly Uint8Array[]): boolean {
    this.reportSent(parts)
    return this.tap?.takesSent(concatBytes(parts).slice()) === true || this.link.sendCopy(parts)
  }

  flush(): void {
    this.link.flush()
  }

  hold(): void {
    this.link.hold()
  }

  pause(): void {
    this.paused = true
    this.link.pause()
  }

  resume(): void {
    this.paused = false
    this.link.resume()
    this.resumed()
  }

  close(error?: NitroError): void {
    if (error !== undefined) this.traits.interceptor?.onClose?.(this.link, error)
    this.closed = true
    this.link.close(error)
  }
}
