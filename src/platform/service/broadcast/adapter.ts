/** The interface through which broadcasts go over a message broker, in place of calls from app to app. */
import type { Delivery } from '../api.ts'

/** An encoded message of a topic. */
export interface BroadcastMessage {
  readonly payload: Uint8Array
  /** The media type of the payload, such as `application/msgpack`. */
  readonly contentType: string
  /** Names and values are any text, and the names are in lowercase. */
  readonly headers: ReadonlyMap<string, string>
}

/** The subscription of an app at the broker. */
export interface BrokerSubscription {
  /** Resolves when no further message arrives. */
  close(): Promise<void>
}

/**
 * Carries broadcasts. A topic is a namespace, a slash, and lowercase letters and digits with at most one dot. Messages
 * arrive at most once, and those of one sender in order. `testBroadcasts` of `nitrostate/service/conformance` checks an
 * implementation.
 *
 * After any error but a `NitroError` that is not `retryable`, the app repeats `connect` and `subscribe`. It repeats
 * `publish` only if that error also has `executed: 'no'`.
 */
export interface BroadcastAdapter {
  /** Called when the app starts. Rejects if the broker can't be reached, or refuses the login. */
  connect?(): Promise<void>
  /**
   * Resolves when the broker has the message. An adapter that can't count the subscriptions gives `delivered: 1` unless
   * it knows that there are none.
   */
  publish(topic: string, message: BroadcastMessage, signal: AbortSignal): Promise<Delivery>
  /**
   * Resolves once messages arrive, which they also do after a reconnect. Subscriptions with the same `queue` divide the
   * messages among themselves.
   */
  subscribe(
    topic: string,
    queue: string | undefined,
    receive: (message: BroadcastMessage) => void,
  ): Promise<BrokerSubscription>
}
