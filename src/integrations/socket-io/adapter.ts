/** The adapter for Socket.IO, which connects its servers through channels. This file has the options, and `link.ts` joins the parts. */
import { NitroError, OptionRules, captureContext } from '../../../base/index.ts'
import type { BasicLogger, Clock } from '../../../base/index.ts'
import type { Channels, Store } from '../../api/index.ts'
import { timeOf } from '../../store/index.ts'
import { Reporter, guardedLogger } from '../../waiting/index.ts'
import { SocketIoLink } from './link.ts'
import type { LinkParts } from './link.ts'
import { namespaceAdapter } from './namespace.ts'
import type { Heartbeats } from './servers.ts'

/** Options of {@link socketIoAdapter}. */
export interface SocketIoAdapterOptions<Adapter> {
  /** The class `ClusterAdapterWithHeartbeat` of the package `socket.io-adapter`. */
  readonly base: { readonly prototype: Adapter }
  /** The beginning of the channels' names. A slash is added unless it ends with one. Default `socket.io/`. */
  readonly prefix?: string | undefined
  /**
   * Called with the name of a namespace that may have missed messages of other servers, or whose calls may have left a server out.
   * Default: a warning, at most once a minute.
   */
  readonly onGap?: ((namespace: string) => unknown) | undefined
  /**
   * For a process without pages, such as a worker. It can make every call, but gets no events, and no server waits for it.
   * If it ends without `io.close()`, or is silent for ten times `heartbeatTimeout`, the servers get a gap. Default false.
   */
  readonly emitOnly?: boolean | undefined
  /** Gets the errors of publishing and subscribing, which Socket.IO would ignore. Default: process warnings. */
  readonly logger?: BasicLogger | undefined
  /** The most milliseconds between the heartbeats of a server. It sends one at least every second, and three within `heartbeatTimeout`. */
  readonly heartbeatInterval?: number | undefined
  /** Milliseconds of silence after which calls no longer wait for a server, which is a gap. Default 3,000. */
  readonly heartbeatTimeout?: number | undefined
}

const rules = new OptionRules<SocketIoAdapterOptions<unknown>>(
  {
    base: 'any',
    prefix: 'string',
    onGap: 'function',
    emitOnly: 'boolean',
    logger: 'object',
    heartbeatInterval: 'number',
    heartbeatTimeout: 'number',
  },
  { strict: true },
)
const warnEveryMs = 60_000

/**
 * Connects the Socket.IO servers of a cluster: `io.adapter(socketIoAdapter(node, { base: ClusterAdapterWithHeartbeat }))`.
 * It supports rooms, acknowledgements, binary data, `fetchSockets` and `serverSideEmit`, but no connection state recovery.
 *
 * Calls wait only for the servers that live. `fetchSockets` never rejects: if a server has not answered in time, it gives the
 * sockets of the others, and `onGap` is called. `serverSideEmitWithAck` rejects if a live server has the namespace and does not answer.
 * A client needs permission to read and write the keys with the prefix. Throws `InvalidArgument`.
 */
export function socketIoAdapter<Adapter>(
  host: { readonly channels: Channels; readonly store?: Store; ready?(limit: { timeoutMs: number }): Promise<unknown> },
  options: SocketIoAdapterOptions<Adapter>,
): (namespace: unknown) => Adapter {
  rules.check(options, 'socketIoAdapter')
  const channels = host?.channels
  if (typeof channels?.publish !== 'function')
    throw new NitroError('InvalidArgument', 'socketIoAdapter takes a node or a client')
  if (!('scheduleHeartbeat' in Object(options?.base?.prototype)))
    throw new NitroError('InvalidArgument', 'base must be ClusterAdapterWithHeartbeat of socket.io-adapter')
  const { prefix = 'socket.io', emitOnly = false } = options
  const time = timeOf(host.store)
  const reporter = new Reporter(options.logger && guardedLogger(options.logger))
  const parts: LinkParts = {
    channels,
    prefix: prefix.endsWith('/') ? prefix : `${prefix}/`,
    time,
    reporter,
    inContext: captureContext(),
    heartbeats: heartbeatsOf(options),
    ready: async (timeoutMs) => host.ready?.({ timeoutMs }).catch(() => undefined),
    onGap: options.onGap ?? warnOfGaps(reporter, time.clock),
    emitOnly,
  }
  // An application may give one adapter to several servers, each of which has its own pages.
  const links = new WeakMap<object, SocketIoLink>()
  const linkOf = (server: object, id: string): SocketIoLink => {
    const link = links.get(server) ?? new SocketIoLink(parts, id)
    links.set(server, link)
    return link
  }
  const ChannelAdapter = namespaceAdapter(options.base, linkOf, parts)
  // Socket.IO calls it with `new`, which an arrow function does not allow.
  return function (namespace) {
    return new ChannelAdapter(namespace, {}) as Adapter
  }
}

function heartbeatsOf({ heartbeatInterval, heartbeatTimeout }: SocketIoAdapterOptions<unknown>): Heartbeats {
  const timeoutMs = heartbeatTimeout ?? 3_000
  const askedMs = Math.min(heartbeatInterval ?? Infinity, (heartbeatTimeout ?? Infinity) / 3)
  if (!(askedMs > 0)) throw new NitroError('InvalidArgument', 'heartbeatInterval and heartbeatTimeout must be positive')
  const intervalMs = Math.min(askedMs, 1_000)
  return {
    intervalMs,
    silentTicksMax: Math.round(timeoutMs / intervalMs),
    olderTicks: Math.floor(Math.min(askedMs, 4_000) / intervalMs),
  }
}

function warnOfGaps(reporter: Reporter, clock: Clock): (namespace: string) => void {
  let warnedMs = -Infinity
  return (namespace) => {
    if (clock.monotonicMs() < warnedMs + warnEveryMs) return
    warnedMs = clock.monotonicMs()
    reporter.warn(
      'pages of Socket.IO may have missed messages, as happens whenever a member starts or stops or a server is lost; ' +
        'the option onGap of socketIoAdapter replaces this warning',
      { namespace },
    )
  }
}
