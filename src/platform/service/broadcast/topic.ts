/**
 * Defines broadcast topics, and the registry metadata in which apps publish their subscriptions.
 *
 * For the registry and for permissions, all topics of a namespace form one service, `topics`, with one endpoint per
 * topic. The permission to broadcast is thus an ordinary call permission, such as `shop/topics/orders`. An instance's
 * metadata lists its topics and their queues.
 */
import { NitroError, OptionRules, checkObject } from '../../../../base/index.ts'
import type { Schema } from '../definition/contract.ts'
import { endpointName, serviceName } from '../definition/names.ts'
import type { Instance } from '../discovery/discovery.ts'

const topicRules = new OptionRules<{ schema: Schema }>({ schema: 'any' })

/** The service whose endpoints are topics. */
export const topicsService = 'topics'
/**
 * The header that names the target queue. An empty value targets the subscriptions without a queue. Without the header,
 * all subscriptions of the app are targeted.
 */
export const queueHeader = 'nitrostate-queue'
/** In metadata, the queue name of subscriptions without a queue. */
const everyone = '*'

/**
 * A broadcast topic. `In` is the type that senders pass, and `Out` is the schema's output, which subscribers receive.
 */
export interface Topic<In = unknown, Out = In> {
  /** The canonical name. */
  readonly name: string
  readonly schema: Schema<In, Out> | undefined
}

/**
 * Defines a typed topic: `topic('orders', { schema: Order })` validates messages, and `topic<{ id: string }>('orders')`
 * only types them. The name may contain one dot. Case, `-` and `_` are ignored in it. Throws `InvalidArgument`.
 */
export function topic<In, Out = In>(
  name: string,
  options: { readonly schema?: Schema<In, Out> | undefined } = {},
): Topic<In, Out> {
  topicRules.check(options, 'topic()')
  checkObject(options, 'the second argument of topic()', '{ schema: z.string() }')
  return { name: topicName(name), schema: options.schema }
}

/** Converts a name or topic to a topic with a canonical name. Throws `InvalidArgument`. */
export function topicOf(given: string | Topic): Topic {
  if (typeof given === 'string') return { name: topicName(given), schema: undefined }
  const { name, schema } = Object(given) as Partial<Topic>
  return { name: topicName(name), schema }
}

function topicName(typed: unknown): string {
  try {
    return endpointName(topicsService, typed)
  } catch {
    const message = `"${String(typed)}" is no topic: it begins with a letter, and may have one dot, as in order.created`
    throw new NitroError('InvalidArgument', message)
  }
}

/** The canonical name of a queue, empty for none. Throws `InvalidArgument`. */
export function queueName(typed: unknown): string {
  if (typed === undefined) return ''
  try {
    return serviceName(typed)
  } catch {
    const message = `"${String(typed)}" is no queue: it has up to 63 letters, digits and dashes, and begins with a letter`
    throw new NitroError('InvalidArgument', message)
  }
}

/** The metadata of an instance with these subscriptions: the queues of each topic. */
export function subscriptionMetadata(
  subscriptions: Iterable<{ readonly topic: string; readonly queue: string }>,
): Readonly<Record<string, string>> {
  const queues = new Map<string, Set<string>>()
  for (const { topic, queue } of subscriptions) {
    const known = queues.get(topic) ?? new Set()
    queues.set(topic, known.add(queue === '' ? everyone : queue))
  }
  return Object.fromEntries([...queues].map(([topic, names]) => [topic, [...names].join(' ')]))
}

/** The queues by which an instance has subscribed to a topic; an empty name stands for subscriptions without one. */
export function queuesOf({ metadata }: Pick<Instance, 'metadata'>, topic: string): readonly string[] {
  const queues = Object.hasOwn(metadata, topic) ? metadata[topic] : undefined
  return (queues ?? '').split(' ').flatMap((name) => (name === '' ? [] : [name === everyone ? '' : name]))
}
