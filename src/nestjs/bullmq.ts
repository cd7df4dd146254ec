/**
 * Moves the queues of `@nestjs/bullmq` to the cluster. Every version of that package hands the shared `connection` on to its queues,
 * workers, listeners and flow producers, so that object chooses the backend.
 */
import { NitroError, loadOnDemand } from '../../base/index.ts'
import type { Node } from '../node/index.ts'

/**
 * Returns the shared options of `BullModule` for queues in the cluster, together with any further `options`, such as `defaultJobOptions`.
 * Write `BullModule.forRootAsync({ inject: [NITROSTATE], useFactory: bullmqOptions })`, and Nest makes no queue before the node is ready.
 *
 * Exactly those queues use the cluster that get the returned `connection`. A queue with a `connection` or a `configKey` of its own stays
 * on Redis. Needs BullMQ 6. Throws `InvalidArgument`.
 */
export async function bullmqOptions<Options extends object = object>(
  node: Pick<Node, 'store' | 'programs'>,
  options?: Options,
): Promise<Options & { connection: object }> {
  if (options && 'connection' in options)
    throw new NitroError('InvalidArgument', 'bullmqOptions takes no connection, because its queues use the node')
  const { bullmqBackend } = await loadOnDemand('BullMQ', () => import('../bullmq/factory.ts'))
  const backend = bullmqBackend(node)
  const { getDefaultBackendFactory, setDefaultBackendFactory } = await import('bullmq')
  const connection = {
    // Only a client of Redis reads this. Without an address, it would silently try localhost.
    get host(): never {
      const message =
        'a queue with the connection of bullmqOptions was about to use Redis: install only one copy of bullmq, and do not replace its default backend'
      throw new NitroError('InvalidArgument', message)
    },
  }
  const otherBackend = getDefaultBackendFactory()
  setDefaultBackendFactory((name, settings, kind) =>
    (settings.connection === connection ? backend : otherBackend)(name, settings, kind),
  )
  return { ...(options as Options), connection }
}
