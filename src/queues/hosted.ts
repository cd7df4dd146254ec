/** Implements `node.queue()` and `client.queue()`. Nothing is created before the first call. */
import { silentLogger, standardErrorLogger } from '../../base/index.ts'
import { canonicalName } from '../messages/codec.ts'
import type { Queue, QueueOptions } from './api.ts'
import type { QueueHost, QueuePorts } from './context.ts'
import { defaultNamespace } from './default-namespace.ts'
import { Queues } from './queues.ts'

/** The same as that of an app. */
const defaultDrainMs = 10_000

export interface HostedPorts extends Pick<QueuePorts, 'clock' | 'scheduler' | 'random' | 'logger' | 'timeoutMs'> {
  readonly metrics?: QueuePorts['metrics']
  /** The user of a client's identity. */
  readonly user?: string | undefined
}

export class HostedQueues {
  private readonly host: QueueHost
  private readonly ports: HostedPorts
  private opened: { readonly queues: Queues; readonly namespace: string } | undefined
  private isClosing = false

  constructor(host: QueueHost, ports: HostedPorts) {
    this.host = host
    this.ports = ports
  }

  /** Throws `InvalidArgument`. */
  queue<In, Out>(name: string, options: QueueOptions<In, Out> = {}): Queue<In, Out> {
    const { queues, namespace: own } = (this.opened ??= this.open())
    const slash = typeof name === 'string' ? name.indexOf('/') : -1
    if (slash < 0) return queues.queue(name, options) as Queue<In, Out>
    const given = name.slice(0, slash)
    const namespace = given === own ? own : canonicalName(given, 'the namespace of the queue')
    // Both spellings of a queue share one appender, which keeps the order of the jobs with one key.
    return queues.queue(name.slice(slash + 1), options, namespace === own ? undefined : namespace) as Queue<In, Out>
  }

  /** Drains the workers, stores the jobs that were added, and then closes the host. Without queues, that begins within this call. */
  async closeBefore(closeHost: () => Promise<void>): Promise<void> {
    this.isClosing = true
    if (this.opened !== undefined) {
      await this.opened.queues.drain()
      await this.opened.queues.close()
    }
    await closeHost()
  }

  private open(): { queues: Queues; namespace: string } {
    const { clock, scheduler, random, logger, metrics, timeoutMs, user } = this.ports
    const namespace = defaultNamespace(user)
    const queues = new Queues({
      clock,
      scheduler,
      random,
      // The errors of handlers reach no caller, so they are logged even by a client without a logger.
      logger: logger === silentLogger ? standardErrorLogger : logger,
      metrics,
      timeoutMs,
      drainMs: defaultDrainMs,
      interceptors: [],
      namespace: () => Promise.resolve(namespace),
      state: () => Promise.resolve(this.host),
      known: { namespace, state: this.host },
    })
    if (this.isClosing) void queues.drain()
    return { queues, namespace }
  }
}
