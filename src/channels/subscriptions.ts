/** The subscriptions of one client of a relay. Passes messages and gaps to the application, at most once and in order. */
import { briefCopy, fromLatin1, text } from '../../base/index.ts'
import type { Clock, NitroError, RunInContext } from '../../base/index.ts'
import type { ChannelMessage, ChannelSubscription } from '../api/index.ts'
import { Fifo, onAbort } from '../waiting/index.ts'
import type { Pacer, Reporter } from '../waiting/index.ts'
import { NameTable } from './name-table.ts'
import { channelLimits, weightOf } from './protocol.ts'
import type { ChannelRequest } from './requests.ts'

const sendersMax = 10_000
const warnEveryMs = 60_000
/** What a place in a backlog costs, apart from the message. */
const placeBytes = 32

/** A message may keep a buffer of this size alive, as Node's own small Buffers do, or one of 16 times its own size. */
const keptBytesMax = 16 << 10

export interface DeliveredMessage extends ChannelMessage {
  /** The bytes without a copy, for a reader in this package that does not change them. */
  view(): Uint8Array
}

/** A buffer of its own costs more than all else in delivering a message, so it is made only when `value` is read. */
class Message implements DeliveredMessage {
  /** It is a property of each message, so that spreading or cloning one keeps it. */
  static readonly #value: PropertyDescriptor = {
    enumerable: true,
    get(this: Message): Uint8Array {
      if (!this.#isOwn) this.#bytes = new Uint8Array(this.#bytes)
      this.#isOwn = true
      return this.#bytes
    },
  }
  declare readonly value: Uint8Array
  #bytes: Uint8Array
  #isOwn = false

  /** Others share these bytes, and do not change them. */
  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
    Object.defineProperty(this, 'value', Message.#value)
  }

  view(): Uint8Array {
    return this.#bytes
  }

  text(): string {
    return text(this.#bytes)
  }

  json<T>(): T {
    return JSON.parse(this.text()) as T
  }
}

export interface Subscriber {
  readonly name: string
  readonly handler: (message: ChannelMessage) => unknown
  readonly onGap: (() => unknown) | undefined
  /** The context of the call of `subscribe`. Capturing one takes more memory than all else in a subscription, so both callbacks share it. */
  readonly inContext: RunInContext
  state: 'opening' | 'open' | 'ended'
  /** Gets the reason of the end. Returns whether the application will see it. */
  onEnd: (reason: NitroError | undefined) => boolean
}

/** A message for all subscribers of a name. It is held and counted once, however many of them are busy. */
interface Delivery {
  /** A view of its frame, until it has to wait. */
  value: Uint8Array
  holders: number
}

type Item = Delivery | 'gap'

/** What waits for a handler's promise. */
interface Backlog {
  readonly items: Fifo<Item>
  bytes: number
  endsWithGap: boolean
}

export interface SubscriptionsParts {
  readonly clock: Clock
  readonly reporter: Reporter
  readonly pacer: Pacer
  /** The last subscription of a name has ended. */
  unused(name: string): void
  /** A gap has arisen here, and not at the relay. */
  missed(): void
}

export class Subscriptions {
  readonly byName = new NameTable<Subscriber>()
  private readonly parts: SubscriptionsParts
  private readonly backlogs = new Map<Subscriber, Backlog>()
  private backlogBytes = 0
  /** The last sequence number of each recent sender, in two generations. */
  private senders = new Map<string, number>()
  private olderSenders = new Map<string, number>()
  private warnedMs = -Infinity

  constructor(parts: SubscriptionsParts) {
    this.parts = parts
  }

  add(subscriber: Subscriber): void {
    this.byName.add(subscriber.name, subscriber)
  }

  end(subscriber: Subscriber, reason?: NitroError): void {
    const { name, state } = subscriber
    if (state === 'ended') return
    subscriber.state = 'ended'
    const backlog = this.backlogs.get(subscriber)
    if (backlog !== undefined) this.clear(backlog)
    this.backlogs.delete(subscriber)
    if (!subscriber.onEnd(reason) && reason !== undefined && state === 'open')
      this.parts.reporter.warn('a subscription has ended', { channel: shown(name), reason: reason.message })
    if (this.byName.delete(name, subscriber)) this.parts.unused(name)
  }

  /**
   * A message comes twice or late after its sender or this client has moved to another member. The notice of a loss counts as late, too.
   * `bufferBytes` is the size of the buffer of which the value is a view.
   */
  deliver(sender: string, message: Pick<ChannelRequest, 'name' | 'sequence' | 'value'>, bufferBytes: number): void {
    const { name, sequence, value } = message
    if (sequence <= (this.senders.get(sender) ?? this.olderSenders.get(sender) ?? 0)) {
      this.parts.missed()
      return this.gap(name)
    }
    if (this.senders.size === sendersMax) {
      this.olderSenders = this.senders
      this.senders = new Map()
    }
    this.senders.set(sender, sequence)
    const isSmallPart = bufferBytes > Math.max(keptBytesMax, 16 * value.length)
    const delivery = { value: isSmallPart ? briefCopy(value) : value, holders: 0 }
    for (const subscriber of this.byName.of(name)) this.pass(subscriber, delivery)
  }

  gap(name: string): void {
    for (const subscriber of this.byName.of(name)) this.pass(subscriber, 'gap')
  }

  private pass(subscriber: Subscriber, item: Item): void {
    if (subscriber.state !== 'open') return
    const backlog = this.backlogs.get(subscriber)
    if (backlog === undefined) {
      const busy = this.call(subscriber, item)
      if (busy !== undefined && subscriber.state === 'open') void this.catchUp(subscriber, busy)
    } else if (item !== 'gap' || !backlog.endsWithGap) {
      if (item !== 'gap' && item.holders === 0) item.value = new Uint8Array(item.value)
      backlog.items.push(item)
      backlog.endsWithGap = item === 'gap'
      this.count(backlog, item, 1)
      if (this.backlogBytes > channelLimits.queueBytes) this.dropLongBacklogs()
    }
  }

  /** Returns a promise if the handler has not finished yet. */
  private call({ name, handler, onGap, inContext }: Subscriber, item: Item): Promise<unknown> | undefined {
    const { reporter } = this.parts
    if (item === 'gap') {
      reporter.call(() => (onGap === undefined ? this.warn(name) : inContext(onGap)), 'onGap has failed')
      return undefined
    }
    const failed = (error: unknown): void => reporter.error(error, `a handler of the channel ${shown(name)} has failed`)
    try {
      const result = inContext(handler, new Message(item.value)) as PromiseLike<unknown> | undefined
      return typeof result?.then === 'function' ? Promise.resolve(result).catch(failed) : undefined
    } catch (error) {
      failed(error)
      return undefined
    }
  }

  private async catchUp(subscriber: Subscriber, busy: Promise<unknown>): Promise<void> {
    const backlog: Backlog = { items: new Fifo(), bytes: 0, endsWithGap: false }
    this.backlogs.set(subscriber, backlog)
    await busy
    while (subscriber.state === 'open') {
      if (this.parts.pacer.isDue()) await this.parts.pacer.turn()
      const item = subscriber.state === 'open' ? backlog.items.shift() : undefined
      if (item === undefined) break
      if (backlog.items.isEmpty) backlog.endsWithGap = false
      this.count(backlog, item, -1)
      await this.call(subscriber, item)
    }
    this.backlogs.delete(subscriber)
  }

  private count(backlog: Backlog, item: Item, sign: 1 | -1): void {
    if (item === 'gap') return
    const bytes = weightOf(item.value)
    const others = sign === 1 ? item.holders++ : --item.holders
    backlog.bytes += sign * bytes
    this.backlogBytes += sign * (others === 0 ? bytes : placeBytes)
  }

  private clear(backlog: Backlog): void {
    while (!backlog.items.isEmpty) this.count(backlog, backlog.items.shift() as Item, -1)
    backlog.endsWithGap = false
  }

  /** Spares the subscribers that are less than half as far behind as the slowest. */
  private dropLongBacklogs(): void {
    const most = [...this.backlogs.values()].reduce((max, { bytes }) => Math.max(max, bytes), 0)
    for (const [subscriber, backlog] of this.backlogs) {
      if (backlog.bytes < most / 2) continue
      this.clear(backlog)
      this.parts.missed()
      void this.call(subscriber, 'gap')
    }
  }

  private warn(name: string): void {
    const nowMs = this.parts.clock.monotonicMs()
    if (nowMs < this.warnedMs + warnEveryMs) return
    this.warnedMs = nowMs
    this.parts.reporter.warn(
      'a subscription may have missed messages, as happens whenever a member starts or stops or a connection is lost; ' +
        'the option onGap of subscribe or socketIoAdapter replaces this warning',
      { channel: shown(name) },
    )
  }
}

function shown(name: string): string {
  return text(fromLatin1(name))
}

/** The handle that the application gets. */
export class Subscription implements ChannelSubscription {
  private readonly subscriptions: Subscriptions
  private readonly subscriber: Subscriber
  private reason: NitroError | undefined
  private promise: Promise<NitroError | undefined> | undefined
  private resolve: ((reason: NitroError | undefined) => void) | undefined

  constructor(subscriptions: Subscriptions, subscriber: Subscriber, signal: AbortSignal | undefined) {
    this.subscriptions = subscriptions
    this.subscriber = subscriber
    const detach = onAbort(signal, () => this.close())
    subscriber.onEnd = (reason) => {
      detach()
      this.reason = reason
      this.resolve?.(reason)
      return this.resolve !== undefined
    }
  }

  get ended(): Promise<NitroError | undefined> {
    return (this.promise ??= new Promise((resolve) => {
      this.resolve = resolve
      if (this.subscriber.state === 'ended') resolve(this.reason)
    }))
  }

  close(): void {
    this.subscriptions.end(this.subscriber)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve(this.close())
  }
}
