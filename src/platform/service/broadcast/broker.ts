/** Sends and receives an app's broadcasts through its broadcast adapter. */
import { NitroError, messageOf, untraced } from '../../../../base/index.ts'
import type { Logger, Metrics, Scheduler } from '../../../../base/index.ts'
import { atMost } from '../../../waiting/index.ts'
import { adapterError, repeatedWithin } from '../adapter-requests.ts'
import type { Delivery } from '../api.ts'
import type { CodecTable } from '../codecs/table.ts'
import type { BroadcastAdapter, BroadcastMessage, BrokerSubscription } from './adapter.ts'
import type { Subscriptions } from './subscriptions.ts'
import { topicsService } from './topic.ts'

/** How long the end of an app waits for a broker that does not answer. */
const unsubscribeMs = 1_000

export interface BrokerPorts {
  readonly scheduler: Scheduler
  readonly logger: Logger
  readonly metrics: Metrics | undefined
  readonly timeoutMs: number
  readonly codecs: CodecTable
  readonly namespace: () => Promise<string>
  readonly adapter: () => Promise<BroadcastAdapter>
}

export interface PublishLimits {
  readonly timeoutMs: number
  readonly signals: readonly AbortSignal[]
}

export class Broker {
  private readonly ports: BrokerPorts
  private readonly subscribed: BrokerSubscription[] = []
  private readonly closing = new AbortController()
  /** The subscriptions whose latest message was dropped. Only the first of a series is logged. */
  private readonly dropping = new Set<string>()

  constructor(ports: BrokerPorts) {
    this.ports = ports
  }

  /** Rejects if the broker refuses, or is out of reach for `timeoutMs`. */
  async connect(signal: AbortSignal): Promise<void> {
    const { scheduler, timeoutMs } = this.ports
    const adapter = await this.ports.adapter()
    await repeatedWithin(scheduler, { timeoutMs, signals: [signal] }, async () => adapter.connect?.())
  }

  async publish(topic: string, message: BroadcastMessage, { timeoutMs, signals }: PublishLimits): Promise<Delivery> {
    const { scheduler, namespace, adapter } = this.ports
    const outcome = await repeatedWithin(
      scheduler,
      { timeoutMs, signals: [...signals, this.closing.signal] },
      async (signal) => {
        const [prefix, broker] = await Promise.all([namespace(), adapter()])
        try {
          return await broker.publish(`${prefix}/${topic}`, message, signal)
        } catch (thrown) {
          const error = adapterError(thrown)
          if (error.executed === 'no') throw error
          // A message that may have been sent is not sent again.
          return error
        }
      },
    )
    if (outcome instanceof NitroError) throw outcome
    return outcome
  }

  async subscribe(subscriptions: Subscriptions, signal: AbortSignal): Promise<void> {
    const { scheduler, timeoutMs } = this.ports
    const [namespace, adapter] = await Promise.all([this.ports.namespace(), this.ports.adapter()])
    for (const { topic, queue } of subscriptions.distinct) {
      const receive = (message: BroadcastMessage): void =>
        void untraced(() => this.receive(subscriptions, topic, queue, message))
      await repeatedWithin(scheduler, { timeoutMs, signals: [signal] }, async (givenUp) => {
        const subscription = await adapter.subscribe(`${namespace}/${topic}`, queue || undefined, receive)
        if (givenUp.aborted) await subscription.close()
        else this.subscribed.push(subscription)
      })
    }
  }

  async unsubscribe(): Promise<void> {
    const closed = Promise.allSettled(this.subscribed.splice(0).map(async (one) => one.close()))
    await atMost(this.ports.scheduler, unsubscribeMs, closed)
  }

  /** Fails the broadcasts that are still under way. */
  close(): void {
    this.closing.abort(new NitroError('Closed', 'the app was closed', { executed: 'maybe' }))
  }

  /** The sender does not learn of a message that is dropped here, so it is logged and counted. */
  private async receive(
    subscriptions: Subscriptions,
    topic: string,
    queue: string,
    message: BroadcastMessage,
  ): Promise<void> {
    const { codecs, logger, metrics } = this.ports
    const { payload, contentType, headers } = message
    const name = `${topic} ${queue}`
    let reason = 'its subscription is full, or its schema refuses it'
    try {
      const value = codecs
        .toSend(contentType)
        .decode(payload, { service: topicsService, endpoint: topic, side: 'input' })
      const { failed } = await subscriptions.receive(topic, queue, value, payload.length, { user: undefined, headers })
      if (failed === 0) return void this.dropping.delete(name)
    } catch (error) {
      reason = messageOf(error)
    }
    metrics?.add('nitrostate_service_messages_undelivered_total')
    if (!this.dropping.has(name)) logger.warn({ topic, reason }, 'a message from the broker was dropped')
    this.dropping.add(name)
  }
}
