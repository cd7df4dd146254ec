/**
 * Implements `Channels` on a connection to a node's relay. Requests leave in batches, one at a time, so they keep their
 * order when a batch is repeated after a reconnect or a new login. Subscribers drop what they then get twice.
 */
import {
  NitroError,
  OptionRules,
  asNitroError,
  captureContext,
  hex,
  isBytes,
  isClosedByOwner,
  latin1,
  utf8,
} from '../../base/index.ts'
import type { BasicLogger, Clock, Random, Scheduler, Timer } from '../../base/index.ts'
import { decode, encode } from '../../net/gossip/codec.ts'
import type { RelayHandle, RelayListener } from '../../net/gossip/codec.ts'
import { requestRules } from '../api/codec.ts'
import type { BytesLike, ChannelSubscribeOptions, ChannelSubscription, Channels, RequestOptions } from '../api/index.ts'
import { Fifo, Pacer, Reporter, endOfTask, pause } from '../waiting/index.ts'
import {
  channelLimits,
  encodeLarge,
  fromRelay,
  gapRepeatMs,
  reservedChannelPrefix,
  toRelay,
  weightOf,
} from './protocol.ts'
import { Request, RequestQueue, subscriptionRequest } from './request-queue.ts'
import { decodeRequests, encodeAsciiMessage, encodeMessage } from './requests.ts'
import type { ChannelRequest } from './requests.ts'
import { Subscription, Subscriptions } from './subscriptions.ts'
import type { Subscriber } from './subscriptions.ts'

export interface ChannelListener extends RelayListener {
  /** The client is closed, or refused for good. */
  failed(error: NitroError): void
}

export interface ChannelHandle extends RelayHandle {
  /** Takes the place of a frame of the type `batch`, and saves its copy, if the relay is on this thread. */
  sendBatch?(secret: string, requests: readonly Uint8Array[]): void
}

/** As `RelayConnection`. */
export interface ChannelConnection {
  open(listener: ChannelListener): ChannelHandle
  /** Why nothing can be sent until the next `reset`. If the error is not retryable, no `reset` is to be expected. */
  obstacle?(): NitroError | undefined
  /** Logs in again after a refusal. Undefined if no login could help. */
  recover?(refusal: NitroError): Promise<void> | undefined
}

interface ChannelPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly logger: BasicLogger | undefined
  readonly defaultTimeoutMs?: number | undefined
}

interface OpenPack {
  readonly sender: string
  readonly messages: readonly ChannelRequest[]
  readonly bufferBytes: number
  next: number
}

const subscribeRules = /* @__PURE__ */ new OptionRules<ChannelSubscribeOptions>({
  onGap: 'function',
  timeoutMs: 'number',
  signal: 'signal',
})
const drainMs = 1_000
const retryMs = 100
const loginsMax = 10
/** How many refused notices are repeated at each reminder, in case the permission has come back. */
const repeatedNoticesMax = 1_000
/** A connection without subscriptions and requests is closed after one or two of these periods. */
const idleMs = 1_000

/** Makes the `Channels` of a node or client, one for each caller. It holds only those in use, in order to close them. */
export class ChannelClients {
  readonly ports: ChannelPorts
  readonly active = new Set<ChannelClient>()
  closed: NitroError | undefined

  constructor(ports: ChannelPorts) {
    this.ports = ports
  }

  on(connection: ChannelConnection): Channels {
    let client: ChannelClient | undefined
    const made = (): ChannelClient => (client ??= new ChannelClient(this, connection))
    return {
      publish: (name, value, options) => made().publish(name, value, options),
      subscribe: (name, handler, options) => made().subscribe(name, handler, options),
    }
  }

  /** Waits briefly until the node has accepted what was published. No one would learn of a loss after `close`. */
  async drain(): Promise<void> {
    for (let waitedMs = 0; waitedMs < drainMs && [...this.active].some((one) => one.isSending); waitedMs += 10) {
      await pause(this.ports.scheduler, 10)
    }
  }

  /** `cause` is the reason why the node has ended, unless its owner closed it. */
  close(cause?: NitroError): void {
    this.closed = new NitroError('Closed', 'the node or client was closed', { cause })
    for (const client of this.active) client.failed(this.closed)
  }
}

class ChannelClient implements Channels, ChannelListener {
  private readonly owner: ChannelClients
  private readonly connection: ChannelConnection
  private readonly pacer: Pacer
  private readonly subscriptions: Subscriptions
  private readonly secret: string
  private sequence = 0
  private handle: ChannelHandle | undefined
  private readonly queue: RequestQueue
  /** The batch that waits for its answer, or for its next attempt. */
  private batch: readonly Request[] | undefined
  private isFlushDue = false
  private logins = 0
  /** The names whose subscriptions the relay does not have at present, each with the request that restores them. */
  private readonly interrupted = new Map<string, Request>()
  private remindMs = 0
  /** The window of the relay bounds it. */
  private inbox = new Fifo<Uint8Array>()
  /** What is left of the pack that is being read. */
  private pack: OpenPack | undefined
  private isReading = false
  private readBytes = 0
  private wasUsed = false
  private timer: Timer | undefined

  constructor(owner: ChannelClients, connection: ChannelConnection) {
    const { ports } = owner
    this.owner = owner
    this.connection = connection
    this.pacer = new Pacer(ports)
    this.secret = hex(ports.random.bytes(16))
    const reporter = new Reporter(ports.logger)
    let hasWarned = false
    this.queue = new RequestQueue({
      clock: ports.clock,
      scheduler: ports.scheduler,
      defaultTimeoutMs: ports.defaultTimeoutMs ?? 10_000,
      added: () => {
        this.open()
        this.flushLater()
      },
      obstacle: () => connection.obstacle?.(),
      forgotLoss: () => {
        if (!hasWarned)
          reporter.warn('messages to too many channels have failed; not all subscribers will get a gap', {})
        hasWarned = true
      },
    })
    this.subscriptions = new Subscriptions({
      clock: ports.clock,
      pacer: this.pacer,
      reporter,
      unused: (name) => {
        const restoring = this.interrupted.get(name)
        this.interrupted.delete(name)
        if (restoring !== undefined) this.queue.settle(restoring, undefined)
        if (this.isConnected) this.queue.add(subscriptionRequest('unsubscribe', name))
      },
      missed: () => this.handle?.send(encode(toRelay, { type: 'missed' })),
    })
  }

  private get isConnected(): boolean {
    return this.owner.closed === undefined && this.connection.obstacle?.() === undefined
  }

  get isSending(): boolean {
    return this.isConnected && this.queue.hasMessages
  }

  publish(given: BytesLike, value: BytesLike, options: RequestOptions = {}): Promise<void> {
    return new Promise((resolve, reject) => {
      requestRules.check(options, 'publish')
      const name = nameOf(given)
      const sequence = ++this.sequence
      const isShortText = typeof value === 'string' && value.length <= channelLimits.valueBytes
      const ascii = isShortText ? encodeAsciiMessage(name, sequence, value) : undefined
      const bytes = ascii ?? encodeMessage(name, sequence, valueOf(value))
      const settle = (error: Error | undefined): void => (error === undefined ? resolve() : reject(error))
      this.ask(new Request('publish', name, sequence, bytes, settle), options)
    })
  }

  subscribe(
    given: BytesLike,
    handler: Subscriber['handler'],
    options: ChannelSubscribeOptions = {},
  ): Promise<ChannelSubscription> {
    return new Promise((resolve, reject) => {
      subscribeRules.check(options, 'subscribe')
      if (typeof handler !== 'function') throw new NitroError('InvalidArgument', 'subscribe needs a handler')
      const { subscriptions } = this
      const name = nameOf(given)
      const subscriber: Subscriber = {
        name,
        handler,
        onGap: options.onGap,
        inContext: captureContext(),
        state: 'opening',
        onEnd: () => false,
      }
      const request = subscriptionRequest('subscribe', name, (error) => {
        if (error !== undefined) {
          subscriptions.end(subscriber)
          return reject(error)
        }
        subscriber.state = 'open'
        resolve(new Subscription(subscriptions, subscriber, options.signal))
      })
      this.ask(request, options)
      subscriptions.add(subscriber)
    })
  }

  private ask(request: Request, options: RequestOptions): void {
    if (this.owner.closed !== undefined) throw this.owner.closed
    this.queue.ask(request, options)
  }

  private open(): ChannelHandle {
    this.wasUsed = true
    if (this.handle !== undefined) return this.handle
    this.owner.active.add(this)
    this.timer = this.owner.ports.scheduler.after(idleMs, this.review)
    return (this.handle = this.connection.open(this))
  }

  private close(): void {
    this.owner.active.delete(this)
    this.timer?.cancel()
    this.queue.cancelTimer()
    this.handle?.close()
    this.handle = undefined
  }

  private readonly review = (): void => {
    const { clock, scheduler } = this.owner.ports
    const isBusy = this.wasUsed || !this.queue.isEmpty || this.batch !== undefined || this.subscriptions.byName.size > 0
    if (!isBusy) return this.close()
    this.wasUsed = false
    this.timer = scheduler.after(idleMs, this.review)
    if (clock.monotonicMs() < this.remindMs) return
    this.remindMs = clock.monotonicMs() + gapRepeatMs
    for (const name of this.interrupted.keys()) this.subscriptions.gap(name)
    if (this.isConnected) this.queue.repeatNotices(repeatedNoticesMax)
  }

  /** A batch holds the requests of one task of the event loop, or those that were made while the last batch was under way. */
  private flushLater(): void {
    if (this.isFlushDue || this.batch !== undefined) return
    this.isFlushDue = true
    endOfTask(this.owner.ports.scheduler, () => {
      this.isFlushDue = false
      if (!this.queue.isEmpty) this.flush()
    })
  }

  private flush(): void {
    const obstacle = this.connection.obstacle?.()
    if (obstacle?.retryable === false) return this.failed(obstacle)
    this.batch = obstacle === undefined ? this.queue.nextBatch() : []
    if (obstacle !== undefined) return
    const requests = this.batch.map((request) => request.bytes)
    const handle = this.open()
    if (handle.sendBatch !== undefined) handle.sendBatch(this.secret, requests)
    else handle.send(encodeLarge(toRelay, { type: 'batch', secret: this.secret, requests }, requests))
  }

  private nextBatch(): void {
    this.batch = undefined
    if (!this.queue.isEmpty) this.flushLater()
  }

  frame(bytes: Uint8Array): void {
    this.inbox.push(bytes)
    if (!this.isReading) void this.read()
  }

  /** Handlers may compute for long, and a member may share their event loop. */
  private async read(): Promise<void> {
    this.isReading = true
    do {
      if (this.pacer.isDue()) await this.pacer.turn()
      this.readNext()
    } while (this.pack !== undefined || !this.inbox.isEmpty)
    this.isReading = false
  }

  /** Passes on at most one message. */
  private readNext(): void {
    const frame = this.pack === undefined ? this.inbox.shift() : undefined
    if (frame !== undefined) this.receive(frame)
    const { pack } = this
    if (pack === undefined) return
    const message = pack.messages[pack.next++]
    if (pack.next >= pack.messages.length) this.pack = undefined
    if (message !== undefined) this.subscriptions.deliver(pack.sender, message, pack.bufferBytes)
  }

  private receive(frame: Uint8Array): void {
    const message = decode(fromRelay, frame)
    if (message?.type === 'handled') return this.handled(new Map(message.refusals.map(({ at, error }) => [at, error])))
    if (message?.type === 'refused') return void this.refused(message.error)
    if (message?.type === 'dropped') return this.subscribeAgain(message.name)
    this.readBytes += weightOf(frame)
    if (this.readBytes >= channelLimits.windowBytes / 4) {
      this.open().send(encode(toRelay, { type: 'read', bytes: this.readBytes }))
      this.readBytes = 0
    }
    const bufferBytes = frame.buffer.byteLength
    if (message?.type === 'message') return this.subscriptions.deliver(message.sender, message, bufferBytes)
    const messages = message?.type === 'pack' ? decodeRequests(message.messages) : undefined
    if (message?.type === 'pack' && messages !== undefined)
      this.pack = { sender: message.sender, messages, bufferBytes, next: 0 }
    else for (const name of this.subscriptions.byName.names()) this.subscriptions.gap(name)
  }

  private handled(errors: ReadonlyMap<number, Error>): void {
    const { batch = [] } = this
    this.logins = 0
    this.nextBatch()
    for (const [at, request] of batch.entries()) this.queue.settle(request, errors.get(at))
  }

  private async refused(refusal: NitroError): Promise<void> {
    const { batch = [] } = this
    try {
      const login = refusal.retryable || ++this.logins > loginsMax ? undefined : this.connection.recover?.(refusal)
      if (login === undefined && !refusal.retryable) throw refusal
      await (login ?? pause(this.owner.ports.scheduler, retryMs))
      if (this.batch === batch) this.nextBatch()
    } catch (error) {
      if (this.batch === batch) this.handled(new Map(batch.map((_, at) => [at, asNitroError(error)])))
    }
  }

  /** The gap is reported twice: a cache that is filled during the interruption misses messages, too. */
  private subscribeAgain(name: string): void {
    const { subscriptions, interrupted } = this
    if (!subscriptions.byName.has(name)) return
    if (interrupted.size === 0) this.remindMs = this.owner.ports.clock.monotonicMs() + gapRepeatMs
    const request = subscriptionRequest('subscribe', name, (error) => {
      if (interrupted.get(name) !== request) return
      interrupted.delete(name)
      if (error === undefined) return subscriptions.gap(name)
      for (const one of subscriptions.byName.of(name)) {
        if (one.state === 'open') subscriptions.end(one, asNitroError(error))
      }
    })
    this.queue.add(request)
    interrupted.set(name, request)
    subscriptions.gap(name)
  }

  reset(): void {
    this.queue.dropUnsubscribes()
    this.forgetConnection()
    if (this.isConnected) this.queue.repeatNotices()
    const { byName } = this.subscriptions
    for (const name of byName.names()) {
      const isOpen = [...byName.of(name)].some(({ state }) => state === 'open')
      if (isOpen && !this.interrupted.has(name)) this.subscribeAgain(name)
    }
  }

  failed(error: NitroError): void {
    const reason = isClosedByOwner(error) ? undefined : error
    const { byName } = this.subscriptions
    for (const name of byName.names()) {
      for (const subscriber of byName.of(name)) this.subscriptions.end(subscriber, reason)
    }
    this.queue.fail(error)
    this.forgetConnection()
    this.close()
  }

  private forgetConnection(): void {
    this.inbox = new Fifo()
    this.pack = undefined
    this.readBytes = 0
    this.nextBatch()
  }
}

function bytesOf(given: BytesLike, what: string): Uint8Array {
  if (typeof given === 'string') return utf8(given)
  if (isBytes(given)) return given
  throw new NitroError('InvalidArgument', `${what} must be a string or a Uint8Array, not ${typeof given}`)
}

function valueOf(given: BytesLike): Uint8Array {
  const value = bytesOf(given, 'the message')
  if (typeof given === 'string' && /\p{Surrogate}/u.test(given))
    throw new NitroError('InvalidArgument', 'the message has half of a surrogate pair; cut strings between characters')
  const limit = channelLimits.valueBytes
  if (value.length > limit) throw tooLarge('ValueTooLarge', 'the message', value.length, limit)
  return value
}

function nameOf(given: BytesLike): string {
  if (typeof given === 'string' && given.length <= channelLimits.nameBytes && /^[ -~]+$/.test(given)) return given
  const name = latin1(bytesOf(given, 'the name of a channel'))
  const limit = channelLimits.nameBytes
  if (name === '' || name.length > limit) throw tooLarge('KeyTooLarge', 'the name of a channel', name.length, limit)
  if (name.startsWith('\0') && !name.startsWith(reservedChannelPrefix))
    throw new NitroError('InvalidArgument', 'names that begin with a zero byte are reserved')
  // UTF-8 would give different names the same bytes.
  if (typeof given === 'string' && /\p{Surrogate}/u.test(given))
    throw new NitroError('InvalidArgument', 'the name of a channel has half of a surrogate pair')
  return name
}

function tooLarge(code: 'KeyTooLarge' | 'ValueTooLarge', what: string, size: number, limit: number): NitroError {
  const message = size === 0 ? `${what} is empty` : `${what} has ${size} bytes; the limit is ${limit}`
  return new NitroError(code, message, { details: { size, limit } })
}
