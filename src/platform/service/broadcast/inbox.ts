/** The queue of one subscription. Its handler takes one message after the other, in the order in which they came. */
import { messageOf, stackOf } from '../../../../base/index.ts'
import type { Logger, Metrics, SharedTurns } from '../../../../base/index.ts'
import { within } from '../ambient.ts'
import type { Around, Context } from '../api.ts'
import type { Schema } from '../definition/contract.ts'
import { passAround } from '../serve/around.ts'
import type { Notice } from './notice.ts'

/** A subscription as an app has made it. Names are canonical; the queue is empty for none. */
export interface Subscription {
  readonly topic: string
  readonly queue: string
  readonly schema: Schema | undefined
  readonly handler: (message: unknown, context: Context) => unknown
}

/** Bounds of one queue. A single message is taken however long it is. */
export interface InboxLimits {
  readonly messagesMax: number
  readonly bytesMax: number
}

export interface InboxPorts {
  readonly logger: Logger
  readonly metrics: Metrics | undefined
  readonly around: readonly Around[]
  /** The time that all queues of the app share: handlers that never wait must leave some for everything else. */
  readonly turns: SharedTurns
  readonly limits: InboxLimits
  /** Nothing waits any more, and the handler has ended. */
  readonly idle: () => void
}

interface Waiting {
  readonly message: unknown
  readonly bytes: number
  readonly notice: Notice
}

export class Inbox {
  readonly subscription: Subscription
  private readonly ports: InboxPorts
  private readonly waiting: Waiting[] = []
  private bytes = 0
  private isWorking = false

  constructor(subscription: Subscription, ports: InboxPorts) {
    this.subscription = subscription
    this.ports = ports
  }

  get isIdle(): boolean {
    return !this.isWorking
  }

  /** Returns whether there was room. The handler never runs within this call. */
  take(message: unknown, bytes: number, notice: Notice): boolean {
    const { messagesMax, bytesMax } = this.ports.limits
    const { length } = this.waiting
    if (length >= messagesMax || (length > 0 && this.bytes + bytes > bytesMax)) return false
    this.waiting.push({ message, bytes, notice })
    this.bytes += bytes
    if (!this.isWorking) void this.work()
    return true
  }

  /** Forgets what waits, and tells how much that was. */
  clear(): number {
    this.bytes = 0
    return this.waiting.splice(0).length
  }

  private async work(): Promise<void> {
    this.isWorking = true
    for (;;) {
      await this.turn()
      const next = this.waiting.shift()
      if (next === undefined) break
      this.bytes -= next.bytes
      await this.handle(next)
    }
    this.isWorking = false
    this.ports.idle()
  }

  private async turn(): Promise<void> {
    const { turns } = this.ports
    if (!turns.hasTime) await new Promise<void>((resolve) => turns.later(resolve))
  }

  private async handle({ message, notice }: Waiting): Promise<void> {
    const { logger, metrics, around } = this.ports
    const { topic, queue, handler } = this.subscription
    try {
      const handle = (): unknown => handler(message, notice)
      const { service, endpoint, headers } = notice
      const passing = { service, endpoint, input: message, headers: new Map(headers) }
      await within(notice, around.length === 0 ? handle : () => passAround(around, passing, handle))
    } catch (error) {
      metrics?.add('nitrostate_service_messages_failed_total')
      // At the end of the app, most errors are the handler's way to stop.
      const level = notice.signal.aborted ? 'debug' : 'error'
      const fields = { topic, ...(queue === '' ? {} : { queue }), reason: messageOf(error), stack: stackOf(error) }
      logger[level](fields, 'the handler of a topic failed')
    }
    metrics?.add('nitrostate_service_messages_handled_total')
  }
}
