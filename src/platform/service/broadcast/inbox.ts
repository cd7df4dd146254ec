/**
 * The bounded message queue of one topic subscription. It passes messages to the handler one at a time, in arrival
 * order.
 */
import { stackOf } from '../../../../base/index.ts'
import type { Logger, Metrics, RunInContext } from '../../../../base/index.ts'
import {
  describeThrown,
  interceptHandler,
  readable,
  startConsumerSpan,
  withParentCall,
} from '../../../messages/index.ts'
import type { Around, Context } from '../../../messages/index.ts'
import { Fifo } from '../../../waiting/index.ts'
import type { Pacer } from '../../../waiting/index.ts'
import type { Schema } from '../definition/contract.ts'
import type { MessageContext } from './message-context.ts'

/** A subscription registered by an app. Names are canonical, and `queue` is empty if there is none. */
export interface Subscription {
  readonly topic: string
  readonly queue: string
  readonly schema: Schema | undefined
  readonly handler: (message: unknown, context: Context) => unknown
  /** The async context of the call of `subscribe`. */
  readonly inContext: RunInContext
}

/** The limits of one inbox. An empty inbox accepts a message of any size. */
export interface InboxLimits {
  readonly messagesMax: number
  readonly bytesMax: number
}

export interface InboxPorts {
  readonly logger: Logger
  readonly metrics: Metrics | undefined
  readonly interceptors: readonly Around[]
  readonly pacer: Pacer
  readonly limits: InboxLimits
  /** Called when the inbox is empty and its handler has finished. */
  readonly idle: () => void
}

interface PendingMessage {
  readonly message: unknown
  readonly bytes: number
  readonly context: MessageContext
}

export class Inbox {
  readonly subscription: Subscription
  private readonly ports: InboxPorts
  private waiting = new Fifo<PendingMessage>()
  private length = 0
  private bytes = 0
  private isWorking = false

  constructor(subscription: Subscription, ports: InboxPorts) {
    this.subscription = subscription
    this.ports = ports
  }

  get isIdle(): boolean {
    return !this.isWorking
  }

  /** Enqueues a message, or returns false if the inbox is full. Never runs the handler synchronously. */
  enqueue(message: unknown, bytes: number, context: MessageContext): boolean {
    const { messagesMax, bytesMax } = this.ports.limits
    const { length } = this
    if (length >= messagesMax || (length > 0 && this.bytes + bytes > bytesMax)) return false
    this.waiting.push({ message, bytes, context })
    this.length++
    this.bytes += bytes
    if (!this.isWorking) void this.work()
    return true
  }

  /** Drops the pending messages and returns their number. */
  clear(): number {
    const { length } = this
    this.waiting = new Fifo()
    this.length = this.bytes = 0
    return length
  }

  private async work(): Promise<void> {
    this.isWorking = true
    for (;;) {
      await this.ports.pacer.turn()
      const next = this.waiting.shift()
      if (next === undefined) break
      this.length--
      this.bytes -= next.bytes
      await this.subscription.inContext(() => this.handle(next))
    }
    this.isWorking = false
    this.ports.idle()
  }

  private async handle({ message, context }: PendingMessage): Promise<void> {
    const { logger, metrics, interceptors } = this.ports
    const { topic, queue, handler } = this.subscription
    try {
      const handle = (): unknown => handler(message, context)
      const { service, endpoint, headers } = context
      const passing = { service, endpoint, input: message, headers: new Map(headers) }
      const run = (): unknown =>
        withParentCall(
          context,
          interceptors.length === 0 ? handle : () => interceptHandler(interceptors, passing, handle),
        )
      const span = startConsumerSpan(topic, queue, context)
      await (span === undefined ? run() : span.around(run))
    } catch (error) {
      metrics?.add('nitrostate_service_messages_failed_total')
      // During shutdown, most errors are just handlers reacting to the abort.
      const level = context.signal.aborted ? 'debug' : 'error'
      const fields = {
        topic,
        ...(queue === '' ? {} : { queue }),
        reason: describeThrown(readable(error)),
        stack: stackOf(error),
      }
      logger[level](fields, 'the handler of a topic failed')
    }
    metrics?.add('nitrostate_service_messages_handled_total')
  }
}
