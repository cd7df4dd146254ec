/** A connection to NATS that lasts until it is closed. A client that ends is replaced, and its subscriptions are made again. */
import type { Msg, NatsConnection, ServerInfo, Subscription } from '@nats-io/transport-node'
import {
  NitroError,
  fraction,
  hex,
  isError,
  isNitroError,
  messageOf,
  plainBytes,
  untraced,
} from '../../../../base/index.ts'
import { inTime, nextTurn, pause } from '../../../waiting/index.ts'
import type { AdapterAddress, AdapterContext } from '../adapters/api.ts'
import { Dialer } from './dial.ts'
import type { NatsModule } from './dial.ts'
import type { HeaderList } from './headers.ts'
import { inboxPrefixOf } from './names.ts'
import { ClientSockets } from './sockets.ts'

const redialMs = 250
const refusedRedialMs = 1_000
/** Requests wait through so many refusals, because a certificate and its key are not replaced at the same moment. */
const passingRefusals = 2
/** The size of a block of headers without any. */
export const emptyHeaderBytes = 12
/** A server that is not the leader does not answer at all, so requests are repeated after this time. */
const answerMs = 2_500
const unreadableHeaders = -1

export interface Message {
  readonly data: Uint8Array
  readonly headers: HeaderList
}

export interface Received extends Message {
  readonly subject: string
  /** The code of a message that the server has made, such as 503 if nobody subscribes; -1 if the headers can't be read; otherwise 0. */
  readonly status: number
}

interface Subscriber {
  readonly subject: string
  readonly queue: string | undefined
  readonly receive: (message: Received) => void
  subscription?: Subscription
}

/** Something that waits for the server. */
interface Exchange {
  readonly subject: string
  readonly reply: (message: Received) => void
  readonly fail: (error: NitroError) => void
}

export class Connection {
  readonly address: AdapterAddress
  private readonly nats: NatsModule
  private readonly context: AdapterContext
  private readonly inbox: string
  private readonly subscribers = new Set<Subscriber>()
  /** By their reply subjects. */
  private readonly exchanges = new Map<string, Exchange>()
  private readonly closing = new AbortController()
  private readonly sockets = new ClientSockets()
  private readonly dialer: Dialer
  private client: NatsConnection | undefined
  /** The first connection. */
  private opened: Promise<void> | undefined
  /** What requests fail with until the connection is back. */
  private outage: NitroError | undefined
  /** Subscriptions are made one at a time, because the server does not say which one has exceeded its limit. */
  private subscribing: Promise<unknown> = Promise.resolve()
  /** The subject of that one. */
  private unconfirmed: string | undefined
  private count = 0

  constructor(nats: NatsModule, address: AdapterAddress, context: AdapterContext) {
    this.nats = nats
    this.address = address
    this.context = context
    this.inbox = `${inboxPrefixOf(address)}.${hex(context.random.bytes(11))}`
    this.dialer = new Dialer(nats, address, context, this.sockets)
  }

  /** Connects if that has not happened yet, and returns what the server says of itself. Fails at once while it is away. */
  async server(): Promise<ServerInfo> {
    this.closing.signal.throwIfAborted()
    await (this.opened ??= untraced(() => this.open()).catch((error: unknown) => {
      this.opened = undefined
      throw error
    }))
    if (this.outage === undefined && this.client?.info !== undefined) return this.client.info
    throw this.outage ?? this.notBack()
  }

  /** Sends a request, and collects replies until `isLast` is true of one. */
  async request(
    subject: string,
    message: Message,
    isLast: (reply: Received) => boolean = () => true,
  ): Promise<Received[]> {
    await this.server()
    const replies: Received[] = []
    return this.exchange(subject, answerMs, (replyTo, done) => {
      this.send(subject, message, replyTo)
      return (reply) => {
        replies.push(reply)
        if (isLast(reply)) done(replies)
      }
    })
  }

  /** Resolves when the server has the message, with whether it knows a subscriber. */
  async publish(subject: string, message: Message): Promise<boolean> {
    await this.server()
    let hasSubscriber = true
    await this.confirmed(
      subject,
      (replyTo) => this.send(subject, message, replyTo),
      ({ status }) => (hasSubscriber &&= status !== 503),
    )
    return hasSubscriber
  }

  /** Resolves when the server has the subscription, with a function that ends it after the messages that are under way. */
  async subscribe(
    subject: string,
    queue: string | undefined,
    receive: Subscriber['receive'],
  ): Promise<() => Promise<void>> {
    await this.server()
    const subscriber: Subscriber = { subject, queue, receive }
    const added = this.subscribing.then(() => this.add(subscriber))
    this.subscribing = added.catch(() => undefined)
    await added
    return () => this.remove(subscriber)
  }

  async close(): Promise<void> {
    this.closing.abort(new NitroError('Closed', 'the app was closed'))
    this.failAll(new NitroError('Closed', 'the app was closed', { executed: 'maybe' }))
    this.sockets.close()
    await this.client?.close()
  }

  private async add(subscriber: Subscriber): Promise<void> {
    await this.server()
    this.unconfirmed = subscriber.subject
    try {
      await this.confirmed(subscriber.subject, () => this.attach(subscriber))
      this.subscribers.add(subscriber)
    } catch (error) {
      subscriber.subscription?.unsubscribe()
      throw error
    } finally {
      this.unconfirmed = undefined
    }
  }

  private async remove(subscriber: Subscriber): Promise<void> {
    const { subject, subscription } = subscriber
    this.subscribers.delete(subscriber)
    if (subscription === undefined || subscription.isClosed()) return
    // Draining alone would never end if the connection were lost meanwhile.
    await this.confirmed(subject, () => void subscription.drain().catch(() => undefined)).catch(() => undefined)
    subscription.unsubscribe()
  }

  /** Does something, and waits for a round trip. The server sends a refusal, or a 503, before it answers that. */
  private confirmed(subject: string, act: (replyTo: string) => void, reply?: Exchange['reply']): Promise<void> {
    return this.exchange<void>(subject, 4 * answerMs, (replyTo, done) => {
      act(replyTo)
      // The client reports refusals a little later than the round trip, and a failure as a disconnect.
      this.client?.flush().then(
        () => nextTurn(this.context.scheduler).then(done),
        () => undefined,
      )
      return (message) => reply?.(message)
    })
  }

  private async exchange<T>(
    subject: string,
    timeoutMs: number,
    begin: (replyTo: string, done: (result: T) => void) => Exchange['reply'],
  ): Promise<T> {
    const replyTo = `${this.inbox}.${this.count++}`
    const late = (): NitroError =>
      new NitroError('Timeout', `${this.address.shown} has not answered ${subject} within ${timeoutMs} ms`)
    const ended = new Promise<T>((resolve, fail) =>
      this.exchanges.set(replyTo, { subject, fail, reply: begin(replyTo, resolve) }),
    )
    try {
      return await inTime(this.context.scheduler, timeoutMs, ended, undefined, late)
    } finally {
      this.exchanges.delete(replyTo)
    }
  }

  private send(subject: string, { data, headers: list }: Message, reply: string): void {
    const { client, address } = this
    if (client?.info === undefined) throw new NitroError('Unavailable', `the connection to ${address.shown} is lost`)
    const record = Object.fromEntries(list.map(([name, value]) => [name, [value]]))
    const headers = list.length === 0 ? undefined : this.nats.MsgHdrsImpl.fromRecord(record)
    // Escaped headers are ASCII. Each has a colon, a space and a line break.
    const bytes = list.reduce(
      (sum, [name, value]) => sum + name.length + value.length + 4,
      data.length + emptyHeaderBytes,
    )
    const limit = client.info.max_payload
    if (bytes > limit) {
      const message = `the message has ${bytes} bytes, and ${address.shown} takes at most ${limit}: send less, or raise its max_payload`
      throw new NitroError('RequestTooLarge', message, { details: { bytes, limit } })
    }
    client.publish(subject, data, { reply, ...(headers && { headers }) })
  }

  private attach(subscriber: Subscriber): void {
    const { subject, queue, receive } = subscriber
    // Refusals also come as the client's status.
    const callback = (error: unknown, message: Msg): void =>
      error === null ? this.sockets.apart(() => receive(receivedOf(message))) : undefined
    if (this.client?.isClosed() === false)
      subscriber.subscription = this.client.subscribe(subject, { callback, ...(queue !== undefined && { queue }) })
  }

  private async open(): Promise<void> {
    const { signal } = this.closing
    const client = await this.dialer.dial(signal)
    this.client = client
    const ended = this.follow(client)
    const receive = (message: Received): void => this.exchanges.get(message.subject)?.reply(message)
    const replies: Subscriber = { subject: `${this.inbox}.*`, queue: undefined, receive }
    try {
      signal.throwIfAborted()
      await this.confirmed(replies.subject, () => this.attach(replies))
    } catch (error) {
      await client.close()
      await ended
      throw error
    }
    this.dialer.learnFrom(client)
    for (const subscriber of this.subscribers) this.attach(subscriber)
    this.outage = undefined
    void ended.then((reason) => this.redial(reason))
  }

  /** Resolves when the client has ended, with the reason if there is one. */
  private async follow(client: NatsConnection): Promise<string | undefined> {
    // The client reports each of its pings, so a server that has joined the cluster is known within seconds.
    for await (const status of client.status()) {
      this.dialer.learnFrom(client)
      if (status.type === 'error') this.refused(status.error)
    }
    const error = await client.closed()
    const reason = isError(error) ? error.message : undefined
    this.client = undefined
    const message = `the connection to ${this.address.shown} was lost${reason === undefined ? '' : ` (${reason})`}`
    this.failAll(new NitroError('ConnectionClosed', message))
    return reason
  }

  private async redial(lossReason: string | undefined): Promise<void> {
    const { logger, random, scheduler } = this.context
    const { signal } = this.closing
    const address = this.address.shown
    if (signal.aborted) return
    this.outage = this.notBack(lossReason)
    logger.warn({ address, reason: lossReason }, 'the connection to NATS is lost')
    const logged = new Set<string>()
    for (let refusals = 0, pauseMs = 0; ; pauseMs = refusals === 0 ? redialMs : refusedRedialMs) {
      // The apps that have lost one server must not all come back at the same moment.
      await pause(scheduler, pauseMs + (fraction(random) * redialMs) / 2, signal)
      try {
        await this.open()
        return logger.info({ address }, 'the connection to NATS is back')
      } catch (error) {
        if (this.closing.signal.aborted) return
        const reason = messageOf(error)
        const refusal = isNitroError(error) && !error.retryable ? error : undefined
        refusals = refusal === undefined ? 0 : refusals + 1
        this.outage = refusals > passingRefusals ? refusal : this.notBack(reason)
        if (!logged.has(reason)) logger.warn({ reason }, 'connecting to NATS has failed, and is tried again')
        logged.add(reason)
      }
    }
  }

  private notBack(reason?: string): NitroError {
    const message = `the connection to ${this.address.shown} is lost, and not back yet`
    return new NitroError('Unavailable', reason === undefined ? message : `${message}: ${reason}`)
  }

  private refused(error: Error): void {
    const { shown, setting } = this.address
    if (error instanceof this.nats.PermissionViolationError) {
      const { operation, subject } = error
      const verb = operation === 'publish' ? 'publish' : 'subscribe'
      const advice = `allow that in NATS${subject.startsWith(this.inbox) ? ', or set ?inbox-prefix=' : ''}`
      const message = `${shown} does not let the user of ${setting} ${verb} to ${subject}: ${advice}`
      this.failSubject(subject, new NitroError('PermissionDenied', message))
    } else if (/maximum subscriptions/i.test(error.message)) {
      const message = `${shown} has refused a subscription (${error.message}): raise max_subscriptions in NATS`
      this.failSubject(this.unconfirmed, new NitroError('LimitExceeded', message))
    }
  }

  private failSubject(subject: string | undefined, refusal: NitroError): void {
    const concerned = [...this.exchanges.values()].filter((one) => one.subject === subject)
    for (const { fail } of concerned) fail(refusal)
    if (concerned.length === 0) this.context.logger.error({ reason: refusal.message }, 'NATS has refused a subject')
  }

  private failAll(error: NitroError): void {
    for (const { fail } of this.exchanges.values()) fail(error)
  }
}

function receivedOf(message: Msg): Received {
  const body = { subject: message.subject, data: plainBytes(message.data) }
  try {
    const { headers } = message
    const list = [...(headers ?? [])].flatMap(([name, values]) => values.map((value) => [name, value] as const))
    return { ...body, headers: list, status: headers?.code ?? 0 }
  } catch {
    // The server passes on headers that the client refuses. An error here would end the client's reading.
    return { ...body, headers: [], status: unreadableHeaders }
  }
}
