/** The adapter for Socket.IO. Its base class has the protocol between the servers, and channels carry the messages. */
import { NitroError, OptionRules, captureContext, isClosedByOwner } from '../../base/index.ts'
import type { BasicLogger } from '../../base/index.ts'
import type { ChannelMessage, Channels, Store } from '../api/index.ts'
import { timeOf } from '../store/index.ts'
import { Reporter, guardedLogger, pause } from '../waiting/index.ts'
import { SocketIoFrames } from './socket-io-frames.ts'

/** Options of {@link socketIoAdapter}. */
export interface SocketIoAdapterOptions<Adapter> {
  /** The class `ClusterAdapterWithHeartbeat` of the package `socket.io-adapter`. */
  readonly base: { readonly prototype: Adapter }
  /** The beginning of the channels' names. A slash is added unless it ends with one. Default `socket.io/`. */
  readonly prefix?: string | undefined
  /** Called with the name of a namespace that may have missed messages of other servers. Default: a warning. */
  readonly onGap?: ((namespace: string) => unknown) | undefined
  /** Gets the errors of publishing and subscribing, which Socket.IO would ignore. Default: process warnings. */
  readonly logger?: BasicLogger | undefined
  /** Milliseconds between the heartbeats of a server. Default 5,000. */
  readonly heartbeatInterval?: number | undefined
  /** Milliseconds of silence after which requests no longer wait for a server. Default 10,000. */
  readonly heartbeatTimeout?: number | undefined
}

/** The sockets that a call is meant for. */
interface Audience {
  readonly rooms: Iterable<unknown>
  readonly except?: Iterable<unknown> | undefined
  readonly flags?: { readonly local?: boolean | undefined } | undefined
}

interface ClusterAdapter {
  readonly uid: string
  readonly nsp: { readonly name: string }
  init(): void
  close(): unknown
  broadcast(packet: unknown, audience: Audience): Promise<void>
  addSockets(audience: Audience, rooms: unknown): Promise<void>
  delSockets(audience: Audience, rooms: unknown): Promise<void>
  disconnectSockets(audience: Audience, close: boolean): Promise<void>
  publishAndReturnOffset(message: { readonly type: number; readonly data: object }): Promise<string>
  serverCount(): Promise<number>
  serverSideEmit(packet: unknown[]): Promise<unknown>
  onMessage(message: unknown, offset: string): void
}

const rules = new OptionRules<SocketIoAdapterOptions<unknown>>(
  {
    base: 'any',
    prefix: 'string',
    onGap: 'function',
    logger: 'object',
    heartbeatInterval: 'number',
    heartbeatTimeout: 'number',
  },
  { strict: true },
)
/** The numbers that `socket.io-adapter` gives to the messages between servers. */
const messageTypes = { initialHeartbeat: 1, broadcast: 3, join: 4, leave: 5, disconnect: 6 }
/** How long the other servers have to answer the first heartbeat of a namespace. */
const introductionMs = 250
const lost = 'messages of Socket.IO do not reach the other servers'
const deaf = 'Socket.IO does not hear the other servers'

/**
 * Connects the Socket.IO servers of a cluster: `io.adapter(socketIoAdapter(node, { base: ClusterAdapterWithHeartbeat }))`.
 * It supports rooms, acknowledgements, binary data, `fetchSockets` and `serverSideEmit`, but no connection state recovery.
 * A client needs permission to read and write the keys with the prefix. Throws `InvalidArgument`.
 */
export function socketIoAdapter<Adapter>(
  host: { readonly channels: Channels; readonly store?: Store },
  options: SocketIoAdapterOptions<Adapter>,
): (namespace: unknown) => Adapter {
  rules.check(options, 'socketIoAdapter')
  const channels = host?.channels
  if (typeof channels?.publish !== 'function')
    throw new NitroError('InvalidArgument', 'socketIoAdapter takes a node or a client')
  if (!('scheduleHeartbeat' in Object(options?.base?.prototype)))
    throw new NitroError('InvalidArgument', 'base must be ClusterAdapterWithHeartbeat of socket.io-adapter')
  const { onGap, prefix: given = 'socket.io', heartbeatInterval = 5_000, heartbeatTimeout = 10_000 } = options
  const prefix = given.endsWith('/') ? given : `${given}/`
  const { scheduler } = timeOf(host.store)
  // Socket.IO makes a dynamic namespace during a request, and any broadcast may restore the subscriptions.
  const inContext = captureContext()
  const logger = options.logger && guardedLogger(options.logger)
  const Base = options.base as unknown as new (namespace: unknown, options: object) => ClusterAdapter

  class ChannelAdapter extends Base {
    readonly #frames = new SocketIoFrames(this.uid)
    readonly #reporter = new Reporter(logger, { namespace: this.nsp.name })
    /** Aborting it ends the subscriptions. Undefined while there are none. */
    #listening: AbortController | undefined
    #isClosed = false
    /** A dynamic namespace is in use at once, and would take itself for the only server. Undefined after that time. */
    #introduction: Promise<void> | undefined = pause(scheduler, introductionMs).then(
      () => (this.#introduction = undefined),
    )
    #published: Promise<unknown> = Promise.resolve()
    /** The failures that have been reported and have not ended yet. */
    readonly #failures = new Set<string>()

    /** Only newer releases of Socket.IO call this. */
    override init(): void {
      if (this.#listening !== undefined || this.#isClosed) return
      const listening = (this.#listening = new AbortController())
      const receive = ({ value }: ChannelMessage): void => {
        const message = this.#frames.join(value)
        if (message !== undefined) this.onMessage(message, '')
      }
      const listen = async (name: string, onGap: (() => unknown) | undefined): Promise<void> => {
        const subscription = await inContext(() =>
          channels.subscribe(prefix + name, receive, { onGap, signal: listening.signal }),
        )
        this.#failures.delete(deaf)
        const reason = await subscription.ended
        if (reason !== undefined) throw reason
      }
      Promise.all([
        listen(`all${this.nsp.name}`, onGap && (() => onGap(this.nsp.name))),
        listen(`to/${this.uid}`, () => {
          this.#frames.gap()
          // The servers may have forgotten each other.
          super.init()
        }),
      ]).catch((error: unknown) => {
        listening.abort()
        this.#listening = undefined
        if (!this.#isClosed) this.#report(error, deaf)
      })
      super.init()
    }

    doPublish(message: { readonly type: number }): Promise<string> {
      // At the latest, the next heartbeat restores subscriptions that have failed.
      if (message.type !== messageTypes.initialHeartbeat) this.init()
      return this.#send(`all${this.nsp.name}`, message)
    }

    doPublishResponse(requester: string, response: unknown): Promise<unknown> {
      return this.#send(`to/${requester}`, response)
    }

    /** Socket.IO ignores the promise, so a value that it cannot encode, such as a BigInt, would end the process. */
    override broadcast(packet: unknown, audience: Audience): Promise<void> {
      const failed = (error: unknown): void => this.#reporter.error(error, 'a broadcast of Socket.IO has failed')
      return super.broadcast(packet, this.#tellOthers(messageTypes.broadcast, audience, { packet })).catch(failed)
    }

    override addSockets(audience: Audience, rooms: unknown): Promise<void> {
      return super.addSockets(this.#tellOthers(messageTypes.join, audience, { rooms }), rooms)
    }

    override delSockets(audience: Audience, rooms: unknown): Promise<void> {
      return super.delSockets(this.#tellOthers(messageTypes.leave, audience, { rooms }), rooms)
    }

    override disconnectSockets(audience: Audience, close: boolean): Promise<void> {
      return super.disconnectSockets(this.#tellOthers(messageTypes.disconnect, audience, { close }), close)
    }

    /** `fetchSockets` and broadcasts with acknowledgements wait for this. */
    override async serverCount(): Promise<number> {
      if (this.#introduction !== undefined) await this.#introduction
      return super.serverCount()
    }

    override async serverSideEmit(packet: unknown[]): Promise<unknown> {
      if (this.#introduction !== undefined && typeof packet.at(-1) === 'function') await this.#introduction
      return super.serverSideEmit(packet)
    }

    override async close(): Promise<void> {
      if (this.#isClosed) return
      this.#isClosed = true
      super.close()
      this.#listening?.abort()
      await this.#published
    }

    /**
     * Publishes a call, and returns its audience on this server. The base class would await the publishing before it serves
     * that audience, so the application's next call, such as `socket.disconnect()` after a broadcast, would come first.
     */
    #tellOthers(type: number, audience: Audience, data: object): Audience {
      const { rooms, except = [], flags } = audience
      if (flags?.local) return audience
      const opts = { rooms: [...rooms], except: [...except], flags }
      void this.publishAndReturnOffset({ type, data: { ...data, opts } })
      return { ...audience, flags: { ...flags, local: true } }
    }

    /** Resolves at once, and reports a failure itself. */
    #send(name: string, message: unknown): Promise<string> {
      const publish = async (): Promise<void> => {
        await Promise.all(this.#frames.split(message).map((frame) => channels.publish(prefix + name, frame)))
        this.#failures.delete(lost)
      }
      this.#published = publish().catch((error: unknown) => this.#report(error, lost))
      return Promise.resolve('')
    }

    /** An outage fails many requests, and is reported once. */
    #report(error: unknown, what: string): void {
      if (isClosedByOwner(error) || this.#failures.has(what)) return
      this.#failures.add(what)
      this.#reporter.error(error, what)
    }
  }

  // Socket.IO calls it with `new`, which an arrow function does not allow.
  return function (namespace) {
    const adapter = new ChannelAdapter(namespace, { heartbeatInterval, heartbeatTimeout })
    adapter.init()
    return adapter as Adapter
  }
}
