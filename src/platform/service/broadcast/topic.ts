/**
 * Topics, and how apps tell each other what they have subscribed to.
 *
 * To the registry and to permissions, all topics of a namespace are one service, `topics`, and each topic is an endpoint of it. So who
 * may broadcast is decided as who may call: `shop/topics/orders`. The metadata of an instance list its topics, each with its queues.
 */
import { NitroError, OptionRules, checkObject } from '../../../../base/index.ts'
import type { Schema } from '../definition/contract.ts'
import { endpointName, serviceName } from '../definition/names.ts'
import type { Instance } from '../discovery/discovery.ts'

const topicRules = new OptionRules<{ schema: Schema }>({ schema: 'any' })

/** The service whose endpoints are topics. */
export const topicsService = 'topics'
/** A header: the queue whose member is meant. Empty for subscriptions without one; absent for all subscriptions of the app. */
export const queueHeader = 'nitrostate-queue'
/** Stands for subscriptions without a queue. */
const everyone = '*'

/** What messages to many are about. `In` is what is sent, `Out` what the schema makes of it. */
export interface Topic<In = unknown, Out = In> {
  /** Canonical. */
  readonly name: string
  readonly schema: Schema<In, Out> | undefined
}

/**
 * A topic whose messages have a type, and are checked if there is a schema: `topic('orders', { schema: Order })`, or
 * `topic<{ id: string }>('orders')`. Case, `-` and `_` do not count in its name, and it may have one dot. Throws `InvalidArgument`.
 */
export function topic<In, Out = In>(
  name: string,
  options: { readonly schema?: Schema<In, Out> | undefined } = {},
): Topic<In, Out> {
  topicRules.check(options, 'topic()')
  checkObject(options, 'the second argument of topic()', '{ schema: z.string() }')
  return { name: topicName(name), schema: options.schema }
}

/** The topic that is meant by a name, or by a topic itself. Throws `InvalidArgument`. */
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
export function toldOf(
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
  const told = Object.hasOwn(metadata, topic) ? metadata[topic] : undefined
  return (told ?? '').split(' ').flatMap((name) => (name === '' ? [] : [name === everyone ? '' : name]))
}
