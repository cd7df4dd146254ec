/** The public API of channels: publish and subscribe between the processes of a cluster, outside the log. */
import type { NitroError } from '../../base/index.ts'
import type { RequestOptions } from './engine.ts'
import type { BytesLike } from './store.ts'

/** A message as a subscriber gets it. */
export interface ChannelMessage {
  /** The bytes, which belong to this subscription alone. They are copied when you first read this property. */
  readonly value: Uint8Array
  /** The value as text. */
  text(): string
  /** The value parsed as JSON. Throws SyntaxError. */
  json<T = unknown>(): T
}

/** Options of {@link Channels.subscribe}. Aborting `signal` also closes the subscription once it is open. */
export interface ChannelSubscribeOptions extends RequestOptions {
  /**
   * Called when messages may have been missed, and every ten seconds for as long as a member or the client's node is
   * unreachable. Empty your cache here, or read the state again. Default: a warning, at most once a minute.
   */
  readonly onGap?: (() => unknown) | undefined
}

/** An open subscription. It outlasts reconnects. */
export interface ChannelSubscription extends AsyncDisposable {
  /**
   * Resolves when the subscription has ended: with undefined if it, its node or its client was closed, and otherwise
   * with the reason, such as `PermissionDenied` or `CertificateRevoked`. If you never read this property, the reason is logged.
   */
  readonly ended: Promise<NitroError | undefined>
  /** Ends the subscription. The handler is not called again. */
  close(): void
}

/**
 * Publish and subscribe. Delivery is at most once and in each sender's order, and includes the sender's own
 * subscriptions. Nothing is stored, and no majority is needed.
 *
 * A name is exact, has 1 to 4,096 bytes, and has the permissions of the key with that name. Both methods reject with
 * `KeyTooLarge` for an empty or longer name, `InvalidArgument` for one that begins with a zero byte, `PermissionDenied`,
 * `Overloaded`, `Timeout` and `Closed`. If the nodes refuse a client for good, both reject at once with the reason, such as
 * `CertificateRevoked`, `AuthFailed`, `WrongCluster` or `UnsupportedVersion`.
 */
export interface Channels {
  /**
   * Sends a message of up to 2 MiB, and rejects with `ValueTooLarge` for a longer one. Needs permission to write.
   * Resolves when this process's node has accepted the message, without waiting for subscribers or other members.
   * If a valid message times out, is aborted or is refused, the channel's subscribers get a gap once this process can write to it.
   */
  publish(name: BytesLike, value: BytesLike, options?: RequestOptions): Promise<void>
  /**
   * Resolves when `handler` gets everything that a connected process publishes from then on. Needs permission to read, and
   * rejects with `LimitExceeded` if the node has too many subscriptions.
   *
   * If the handler returns a promise, the subscription's next message waits for it. When too many messages wait, they
   * are dropped, and `onGap` is called. An error of the handler is logged, and the subscription goes on.
   */
  subscribe(
    name: BytesLike,
    handler: (message: ChannelMessage) => unknown,
    options?: ChannelSubscribeOptions,
  ): Promise<ChannelSubscription>
}
