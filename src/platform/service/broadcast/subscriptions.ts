/**
 * The receiving side of broadcasts. It puts incoming messages into the inboxes of an app's subscriptions, and reports
 * to the sender how many accepted them.
 */
import { NitroError, captureContext, checkObject, messageOf } from '../../../../base/index.ts'
import type { Clock, Logger, Metrics, Scheduler } from '../../../../base/index.ts'
import { check, invalidInput } from '../../../api/codec.ts'
import type { Engine } from '../../../api/index.ts'
import type { Around, Context } from '../../../messages/index.ts'
import { Pacer, boundAbortController } from '../../../waiting/index.ts'
import type { Delivery, Handler, Handlers } from '../api.ts'
import { messageBytesOf } from '../serve/context.ts'
import { lazyTxnFactory } from '../serve/lazy-txn.ts'
import { Inbox } from './inbox.ts'
import type { InboxLimits, Subscription } from './inbox.ts'
import { MessageContext } from './message-context.ts'
import type { HandlerScope } from './message-context.ts'
import { queueHeader, queueName, subscriptionMetadata, topicOf } from './topic.ts'
import type { Topic } from './topic.ts'

/** The count bounds only the bookkeeping of very small messages. */
const defaultLimits: InboxLimits = { messagesMax: 100_000, bytesMax: 16 << 20 }

/** Validates the arguments of `app.subscribe()`. Throws `InvalidArgument`. */
export function subscriptionOf(
  topic: string | Topic,
  handler: Handler,
  options: { readonly queue?: string | undefined },
): Subscription {
  const { name, schema } = topicOf(topic)
  if (typeof handler !== 'function') {
    throw new NitroError('InvalidArgument', `the handler of the topic ${name} must be a function`)
  }
  checkObject(options, 'the third argument of subscribe()', "{ queue: 'mailers' }")
  return { topic: name, queue: queueName(options.queue), schema, handler, inContext: captureContext() }
}

export interface SubscriptionsOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly logger: Logger
  readonly metrics: Metrics | undefined
  readonly interceptors: readonly Around[]
  /** Where `context.txn()` is committed. */
  readonly engine: (() => Promise<Engine>) | undefined
  readonly limits?: InboxLimits | undefined
}

export class Subscriptions {
  private readonly options: SubscriptionsOptions
  private readonly inboxes: readonly Inbox[]
  private readonly ending = boundAbortController()
  private readonly scope: HandlerScope
  private deadlineMs = Infinity
  /** The round-robin counter for queues that have several members in this app. */
  private rotation = 0
  private whenIdle: (() => void) | undefined

  constructor(subscriptions: readonly Subscription[], options: SubscriptionsOptions) {
    const { clock, scheduler, logger, metrics, interceptors, engine, limits = defaultLimits } = options
    const pacer = new Pacer({ clock, scheduler })
    const idle = (): void => this.notifyIfIdle()
    this.options = options
    this.inboxes = subscriptions.map((one) => new Inbox(one, { logger, metrics, interceptors, pacer, limits, idle }))
    const deadline = (): number => this.deadlineMs
    this.scope = {
      signal: this.ending.signal,
      get deadlineMs() {
        return deadline()
      },
      nowMs: () => clock.monotonicMs(),
      beginTxn: lazyTxnFactory(engine, clock, scheduler),
    }
  }

  /** The registry metadata that lists this app's topics and queues. */
  get metadata(): Readonly<Record<string, string>> {
    return subscriptionMetadata(this.inboxes.map(({ subscription }) => subscription))
  }

  /** A handler for each topic. It answers with a {@link Delivery}. */
  get handlers(): Handlers {
    const names = new Set(this.inboxes.map(({ subscription }) => subscription.topic))
    const one = (name: string): [string, Handler] => [name, (message, context) => this.take(name, message, context)]
    return Object.fromEntries([...names].map(one))
  }

  /** Each pair of topic and queue once. */
  get distinct(): readonly Pick<Subscription, 'topic' | 'queue'>[] {
    const all = this.inboxes.map(({ subscription }) => subscription)
    return [...new Map(all.map((one) => [`${one.topic} ${one.queue}`, one])).values()]
  }

  private take(topic: string, message: unknown, context: Context): Promise<Delivery> {
    return this.receive(topic, context.headers.get(queueHeader), message, messageBytesOf(context), context)
  }

  /** Offers a message to the subscriptions with the `wanted` queue, or to all if that is undefined. */
  async receive(
    topic: string,
    wanted: string | undefined,
    message: unknown,
    bytes: number,
    sender: Pick<Context, 'user' | 'headers'>,
  ): Promise<Delivery> {
    const messageContext = new MessageContext(topic, sender, this.scope)
    const groups = new Map<string | Inbox, Inbox[]>()
    for (const inbox of this.inboxes) {
      const { subscription } = inbox
      if (subscription.topic !== topic || (wanted ?? subscription.queue) !== subscription.queue) continue
      const group = subscription.queue || inbox
      groups.set(group, [...(groups.get(group) ?? []), inbox])
    }
    let size = bytes
    for (const [name, value] of sender.headers) if (name !== queueHeader) size += name.length + value.length
    const offers = [...groups.values()].map((members) => this.offer(members, message, size, messageContext))
    const delivered = (await Promise.all(offers)).filter((isTaken) => isTaken).length
    return { delivered, failed: offers.length - delivered }
  }

  /** Gives a message to one of several members of a queue, or to the only subscription without one. */
  private async offer(
    members: readonly Inbox[],
    message: unknown,
    bytes: number,
    messageContext: MessageContext,
  ): Promise<boolean> {
    const first = members.length === 1 ? 0 : this.rotation++
    for (let at = 0; at < members.length; at++) {
      const inbox = members[(first + at) % members.length] as Inbox
      const { topic, schema } = inbox.subscription
      try {
        const value = schema === undefined ? message : await check(schema, message, invalidInput)
        if (inbox.enqueue(value, bytes, messageContext)) return true
      } catch (error) {
        this.options.logger.warn(
          { topic, reason: messageOf(error) },
          'a message does not follow the schema of its topic',
        )
      }
    }
    return false
  }

  /**
   * Resolves when all accepted messages have been handled. After `graceMs`, aborts the handlers and drops pending
   * messages.
   */
  drain(graceMs: number): Promise<void> {
    const { clock, scheduler, logger } = this.options
    this.deadlineMs = clock.monotonicMs() + graceMs
    return new Promise((resolve) => {
      const timer = scheduler.after(graceMs, () => {
        const dropped = this.inboxes.reduce((sum, inbox) => sum + inbox.clear(), 0)
        if (dropped > 0) logger.warn({ messages: dropped }, 'the app ends before it has handled all messages')
        this.ending.abort()
        // Handlers that end when they are aborted do so in this turn.
        scheduler.endOfTurn(resolve)
      })
      this.whenIdle = () => {
        timer.cancel()
        resolve()
      }
      this.notifyIfIdle()
    })
  }

  private notifyIfIdle(): void {
    if (this.whenIdle !== undefined && this.inboxes.every(({ isIdle }) => isIdle)) this.whenIdle()
  }
}
