/** Carries the messages of one Socket.IO server over channels. It restores failed subscriptions. */
import { backoffMs, isClosedByOwner, isNitroError } from '../../../base/index.ts'
import type { RunInContext } from '../../../base/index.ts'
import type { ChannelMessage, Channels } from '../../api/index.ts'
import type { DeliveredMessage } from '../../channels/index.ts'
import type { StoreTime } from '../../store/index.ts'
import type { Reporter } from '../../waiting/index.ts'
import { SocketIoFrames } from './frames.ts'
import { isEncodable } from './json.ts'
import { messageTypes } from './messages.ts'
import type { Message, SocketDetails } from './messages.ts'

export interface TransportParts {
  readonly channels: Channels
  readonly prefix: string
  readonly time: StoreTime
  readonly reporter: Reporter
  /** Socket.IO makes a dynamic namespace during a request, whose async context must not reach other callbacks. */
  readonly inContext: RunInContext
  readonly emitOnly: boolean
}

export interface ChannelListener {
  readonly receive: (message: Message, sender: string) => void
  /** The channel has had a gap, or a message has failed here. */
  readonly gap: () => void
  /** Called again whenever a subscription that had failed is restored. */
  readonly opened: () => void
  /** `isFinal` if the node or client has closed. */
  readonly ended?: (isFinal: boolean) => void
}

const retryMs = 1_000
const retryMsMax = 10_000
/** An outage fails many requests, and a page can repeat bad data. */
const reportEveryMs = 60_000

export class SocketIoTransport {
  readonly id: string
  readonly frames: SocketIoFrames
  private readonly parts: TransportParts
  private published: Promise<unknown> = Promise.resolve()
  /** When each kind of failure was last reported. */
  private readonly reportedMs = new Map<string, number>()

  constructor(parts: TransportParts, id: string) {
    this.parts = parts
    this.id = id
    this.frames = new SocketIoFrames(id)
  }

  /** Never throws. A message that cannot be encoded is replaced by a notice, and a publish that fails is a gap on its channel. */
  send(channel: string, message: Message): void {
    const { channels, prefix, emitOnly } = this.parts
    for (const frame of this.framesOf(message)) {
      const before = this.published
      this.published = channels.publish(prefix + channel, frame).catch((error: unknown) => {
        // The servers only learn of a gap, so the cause is named here.
        const isEarly = emitOnly && message.data !== undefined && isClosedByOwner(error)
        const reason = isEarly ? 'await io.close() before you close the client' : error
        this.report(reason, 'messages of Socket.IO do not reach the other servers')
        // `Overloaded` comes at once, while earlier messages still wait.
        return before
      })
    }
  }

  /** Resolves when what was sent has been accepted, or has failed. */
  async flush(): Promise<void> {
    await this.published
  }

  /** Keeps a subscription until the signal aborts, or the node or client closes. */
  async listen(channel: string, listener: ChannelListener, signal: AbortSignal): Promise<void> {
    const { channels, prefix, inContext, time } = this.parts
    const receive = (message: ChannelMessage & Partial<Pick<DeliveredMessage, 'view'>>): void => {
      try {
        this.frames.join(message.view?.() ?? message.value, listener.receive)
      } catch (error) {
        this.report(error, 'a message of another server of Socket.IO has failed')
        listener.gap()
      }
    }
    for (let failures = 0; !signal.aborted; failures++) {
      let reason: unknown
      try {
        const options = { onGap: listener.gap, signal }
        const subscription = await inContext(() => channels.subscribe(prefix + channel, receive, options))
        failures = 0
        if (!signal.aborted) listener.opened()
        reason = await subscription.ended
      } catch (error) {
        reason = error
      }
      if (signal.aborted) return
      if (reason !== undefined && !isClosedByOwner(reason)) {
        this.report(reason, 'Socket.IO does not hear the other servers')
        listener.gap()
      }
      const isFinal = reason === undefined || isNitroError(reason, 'Closed')
      listener.ended?.(isFinal)
      if (isFinal) return
      await new Promise<void>((resolve) => time.afterWhileOpen(backoffMs(retryMs, retryMsMax, failures), resolve))
    }
  }

  private report(error: unknown, what: string): void {
    const nowMs = this.parts.time.clock.monotonicMs()
    if (isClosedByOwner(error) || nowMs < (this.reportedMs.get(what) ?? -Infinity) + reportEveryMs) return
    this.reportedMs.set(what, nowMs)
    this.parts.reporter.error(error, what)
  }

  /** The data of one page must not hide the other pages of its server. */
  private framesOf(message: Message, isWhole = true): Uint8Array[] {
    try {
      return this.frames.split(message)
    } catch (error) {
      this.report(error, 'a message of Socket.IO cannot be encoded for the other servers')
      const { nsp = '', data } = message
      if (data?.sockets === undefined || !isWhole) return this.frames.split({ type: messageTypes.lost, nsp })
      return this.framesOf({ ...message, data: { ...data, sockets: data.sockets.map(encodablePart) } }, false)
    }
  }
}

/** A page can send anything as `handshake.auth`, and an application may copy that into `data`. */
function encodablePart({ id, handshake, rooms, data }: SocketDetails): SocketDetails {
  return {
    id,
    handshake: isEncodable(handshake) ? handshake : { ...handshake, auth: {} },
    rooms: rooms.filter(isEncodable),
    data: isEncodable(data) ? data : {},
  }
}
