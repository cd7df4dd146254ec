/** Carries the messages of one Socket.IO server over channels. It restores failed subscriptions, and tells the others of what it could not publish. */
import { backoffMs, isClosedByOwner, isNitroError } from '../../../base/index.ts'
import type { RunInContext } from '../../../base/index.ts'
import type { ChannelMessage, Channels } from '../../api/index.ts'
import type { StoreTime } from '../../store/index.ts'
import { atMost } from '../../waiting/index.ts'
import type { Reporter } from '../../waiting/index.ts'
import { SocketIoFrames } from './frames.ts'
import { messageTypes, serversChannel } from './messages.ts'
import type { Message } from './messages.ts'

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
  readonly gap: () => void
  /** Called again whenever a subscription that had failed is restored. */
  readonly opened: () => void
  /** `isFinal` if the node or client has closed. */
  readonly ended?: (isFinal: boolean) => void
}

const retryMs = 1_000
const retryMsMax = 10_000
/** A loss in more namespaces is told as a loss in all. */
const lostNamespacesMax = 100
/** How long a close waits for the others to be told of a loss. */
const tellMs = 3_000
const lost = 'messages of Socket.IO do not reach the other servers'
const deaf = 'Socket.IO does not hear the other servers'

export class SocketIoTransport {
  readonly id: string
  readonly frames: SocketIoFrames
  private readonly parts: TransportParts
  private published: Promise<unknown> = Promise.resolve()
  /** The namespaces with losses that the others have not been told of. */
  private readonly untold = new Set<string>()
  private telling: Promise<void> | undefined
  private nextTellMs = -Infinity
  /** The failures that have been reported and have not ended yet. */
  private readonly failures = new Set<string>()

  constructor(parts: TransportParts, id: string) {
    this.parts = parts
    this.id = id
    this.frames = new SocketIoFrames(id)
  }

  /** Never throws. If a message with `data` fails, the other servers get a gap in its namespace. */
  send(channel: string, message: Message): void {
    const failed = (error: unknown): void => {
      // Nobody watches a worker, so its end is no gap for the others.
      if (this.parts.emitOnly && message.data !== undefined && isClosedByOwner(error))
        this.report('await io.close() before you close the client', lost)
      else this.report(error, lost)
      if (message.data !== undefined && !isNitroError(error, 'Closed')) this.lose(message.nsp as string)
    }
    try {
      const accepted = message.data === undefined ? () => this.failures.delete(lost) : undefined
      this.published = this.publish(channel, message).then(accepted, failed)
    } catch (error) {
      this.parts.reporter.error(error, 'a message of Socket.IO cannot be encoded for the other servers')
      this.lose(message.nsp as string)
    }
  }

  /** Resolves when what was sent has been accepted, or has failed. */
  async flush(): Promise<void> {
    await this.published
    if (this.telling !== undefined) await atMost(this.parts.time.scheduler, tellMs, this.telling)
  }

  /** Keeps a subscription until the signal aborts, or the node or client closes. */
  async listen(channel: string, listener: ChannelListener, signal: AbortSignal): Promise<void> {
    const { channels, prefix, inContext } = this.parts
    const receive = ({ value }: ChannelMessage): void => this.frames.join(value, listener.receive)
    for (let failures = 0; !signal.aborted; failures++) {
      let reason: unknown
      try {
        const options = { onGap: listener.gap, signal }
        const subscription = await inContext(() => channels.subscribe(prefix + channel, receive, options))
        this.failures.delete(deaf)
        failures = 0
        if (!signal.aborted) listener.opened()
        reason = await subscription.ended
      } catch (error) {
        reason = error
      }
      if (signal.aborted) return
      if (reason !== undefined && !isClosedByOwner(reason)) {
        this.report(reason, deaf)
        listener.gap()
      }
      const isFinal = reason === undefined || isNitroError(reason, 'Closed')
      listener.ended?.(isFinal)
      if (isFinal) return
      await this.pause(backoffMs(retryMs, retryMsMax, failures))
    }
  }

  private publish(channel: string, message: Message): Promise<unknown> {
    const { channels, prefix } = this.parts
    const all = this.frames.split(message).map((frame) => channels.publish(prefix + channel, frame))
    return all.length === 1 ? (all[0] as Promise<void>) : Promise.all(all)
  }

  private lose(namespace: string): void {
    if (this.untold.size <= lostNamespacesMax) this.untold.add(namespace)
    this.telling ??= this.tell()
  }

  /** Sends at most one notice a second, since each makes pages reload. */
  private async tell(): Promise<void> {
    const { untold } = this
    const { clock } = this.parts.time
    do {
      await this.pause(Math.max(0, this.nextTellMs - clock.monotonicMs()))
      this.nextTellMs = clock.monotonicMs() + retryMs
      const names = [...untold]
      untold.clear()
      try {
        const namespaces = names.length > lostNamespacesMax ? undefined : names
        await this.publish(serversChannel, { type: messageTypes.lost, namespaces })
        this.failures.delete(lost)
      } catch (error) {
        if (!isNitroError(error, 'Closed')) for (const name of names) this.lose(name)
      }
    } while (untold.size > 0)
    this.telling = undefined
  }

  /** Never resolves once the node or client has closed. */
  private pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.parts.time.afterWhileOpen(ms, resolve))
  }

  /** An outage fails many requests, and is reported once. */
  private report(error: unknown, what: string): void {
    if (isClosedByOwner(error) || this.failures.has(what)) return
    this.failures.add(what)
    this.parts.reporter.error(error, what)
  }
}
