/**
 * A connection to NATS that lasts until it is closed. The client reconnects by itself, but ends for good after some
 * errors, such as a login that is refused twice. It is then replaced, and its subscriptions are made again.
 */
import type { Msg, NatsConnection, ServerInfo, Subscription } from '@nats-io/transport-node'
import { NitroError, hex, isNitroError, messageOf, plainBytes, untraced } from '../../../../base/index.ts'
import { inTime, nextTurn, pause } from '../../../waiting/index.ts'
import type { AdapterAddress, AdapterContext } from '../adapters/api.ts'
import { dial } from './dial.ts'
import type { NatsModule } from './dial.ts'
import type { HeaderList } from './headers.ts'
import { ClientSockets } from './sockets.ts'

const redialMs = 1_000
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
  private client: NatsConnection | undefined
  private dialing: Promise<void> | undefined
  private isConnected = false
  private count = 0

  constructor(nats: NatsModule, address: AdapterAddress, context: AdapterContext) {
    this.nats = nats
    this.address = address
    this.context = context
    this.inbox = `_INBOX.${hex(context.random.bytes(11))}`
  }

  /** Connects if that has not happened yet, and returns what the server says of itself. Fails at once while it is away. */
  async server(): Promise<ServerInfo> {
    this.closing.signal.throwIfAborted()
    if (this.client === undefined)
      this.dialing ??= untraced(() => this.open()).finally(() => (this.dialing = undefined))
    if (this.dialing !== undefined) await this.dialing
    if (this.isConnected && this.client?.info !== undefined) return this.client.info
    throw new NitroError('Unavailable', `the connection to ${this.address.shown} is lost, and not back yet`)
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
    this.subscribers.add(subscriber)
    const end = async (): Promise<void> => {
      this.subscribers.delete(subscriber)
      // Both fail if the subscription has ended already.
      if (this.isConnected) await subscriber.subscription?.drain().catch(() => undefined)
      subscriber.subscription?.unsubscribe()
    }
    try {
      await this.confirmed(subject, () => this.attach(subscriber))
    } catch (error) {
      void end()
      throw error
    }
    return end
  }

  async close(): Promise<void> {
    this.closing.abort(new NitroError('Closed', 'the app was closed'))
    this.failAll(new NitroError('Closed', 'the app was closed', { executed: 'maybe' }))
    this.sockets.close()
    await this.client?.close()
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
    // Escaped headers are ASCII. Each has a colon, a space and a line break, and the block has 12 more bytes.
    const bytes = list.reduce((sum, [name, value]) => sum + name.length + value.length + 4, data.length + 12)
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
    if (this.client !== undefined)
      subscriber.subscription = this.client.subscribe(subject, { callback, ...(queue !== undefined && { queue }) })
  }

  private async open(): Promise<void> {
    const client = await this.sockets.during(() => dial(this.nats, this.address, this.context))
    if (this.closing.signal.aborted) return client.close()
    this.client = client
    this.isConnected = true
    void this.follow(client)
    const receive = (message: Received): void => this.exchanges.get(message.subject)?.reply(message)
    const replies: Subscriber = { subject: `${this.inbox}.*`, queue: undefined, receive }
    try {
      await this.confirmed(replies.subject, () => this.attach(replies))
    } catch (error) {
      this.client = undefined
      await client.close()
      throw error
    }
    for (const subscriber of this.subscribers) this.attach(subscriber)
  }

  private async follow(client: NatsConnection): Promise<void> {
    const { logger } = this.context
    const address = this.address.shown
    for await (const status of client.status()) {
      if (status.type === 'error') this.refused(status.error)
      if (status.type === 'disconnect' && this.isConnected) this.disconnected()
      if (status.type === 'reconnect') {
        this.isConnected = true
        logger.info({ address }, 'the connection to NATS is back')
      }
    }
    if (this.client !== client) return
    if (this.isConnected) this.disconnected()
    this.client = undefined
    await this.redial()
  }

  private disconnected(): void {
    const address = this.address.shown
    this.isConnected = false
    this.failAll(new NitroError('ConnectionClosed', `the connection to ${address} was lost`))
    if (!this.closing.signal.aborted) this.context.logger.warn({ address }, 'the connection to NATS is lost')
  }

  /** An app that only subscribes makes no request that would connect it again. */
  private async redial(): Promise<void> {
    const { signal } = this.closing
    for (let logged = ''; !signal.aborted && this.client === undefined;) {
      const failure: unknown = await this.server().then(
        () => undefined,
        (error: unknown) => error,
      )
      if (failure === undefined || isNitroError(failure, 'Closed')) return
      const reason = messageOf(failure)
      if (reason !== logged) this.context.logger.warn({ reason }, 'connecting to NATS has failed, and is tried again')
      logged = reason
      await pause(this.context.scheduler, redialMs, signal)
    }
  }

  private refused(error: Error): void {
    if (!(error instanceof this.nats.PermissionViolationError)) return
    const { operation, subject } = error
    const { shown, setting } = this.address
    const verb = operation === 'publish' ? 'publish' : 'subscribe'
    const refusal = new NitroError(
      'PermissionDenied',
      `${shown} does not let the user of ${setting} ${verb} to ${subject}: allow that in NATS`,
    )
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
