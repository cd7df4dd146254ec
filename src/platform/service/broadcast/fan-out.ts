/**
 * The fan-out of a broadcast: sends one message to every subscription of a topic that has no queue, and to one member
 * of each queue.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { ErrorCode } from '../../../../base/index.ts'
import type { Delivery } from '../api.ts'
import type { Instance } from '../discovery/discovery.ts'
import { queuesOf } from './topic.ts'

/** An instance that can receive messages. */
interface Recipient {
  readonly instance: Instance
}

export interface FanOut<R extends Recipient> {
  /** All instances that subscribe to any topic. */
  readonly to: readonly R[]
  readonly topic: string
  /**
   * Delivers the message to one queue of an instance, or to its subscriptions without a queue. Called at most once per
   * pair.
   */
  readonly deliver: (to: R, queue: string) => Promise<Delivery>
  /** Returns a random integer in [0, bound). */
  readonly randomBelow: (bound: number) => number
}

const lost: Delivery = { delivered: 0, failed: 1 }

/** Errors that concern the sender, not a single subscription. */
const senderErrors: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  ...([
    'PermissionDenied',
    'UserEmpty',
    'InvalidAuthToken',
    'CertificateInvalid',
    'CertificateRevoked',
    'Closed',
  ] as const),
])

/**
 * Resolves when all recipients have responded. Rejects if nothing was delivered and the sender is not allowed to
 * broadcast.
 */
export async function sendToAll<R extends Recipient>(fanOut: FanOut<R>): Promise<Delivery> {
  const { to, topic, deliver, randomBelow } = fanOut
  let refusal: unknown
  /** Returns undefined if the message was definitely not delivered. */
  const attempt = async (one: R, queue: string): Promise<Delivery | undefined> => {
    try {
      const delivery = await deliver(one, queue)
      return delivery.delivered > 0 || queue === '' ? delivery : undefined
    } catch (error) {
      if (!isNitroError(error)) throw error
      if (senderErrors.has(error.code)) refusal ??= error
      return error.executed === 'no' ? undefined : lost
    }
  }
  /** Tries the members in random order until one may have accepted the message. */
  const toOne = async (members: R[], queue: string): Promise<Delivery> => {
    while (members.length > 0) {
      const [member] = members.splice(randomBelow(members.length), 1)
      const delivery = await attempt(member as R, queue)
      if (delivery !== undefined) return delivery
    }
    return lost
  }
  const queues = new Map<string, R[]>()
  const results: Promise<Delivery>[] = []
  for (const one of to) {
    for (const queue of queuesOf(one.instance, topic)) {
      const members = queues.get(queue)
      if (queue === '') results.push(toOne([one], queue))
      else if (members === undefined) queues.set(queue, [one])
      else members.push(one)
    }
  }
  for (const [queue, members] of queues) results.push(toOne(members, queue))
  let delivered = 0
  let failed = 0
  for (const result of await Promise.all(results)) {
    delivered += result.delivered
    failed += result.failed
  }
  if (delivered === 0 && refusal !== undefined) throw refusal
  return { delivered, failed }
}
