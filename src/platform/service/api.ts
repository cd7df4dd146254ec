/** The public API of apps, which serve and call services: options, calls, handlers and plugins. */
import type { BasicLogger, Clock, Logger, Metrics, Random, Scheduler } from '../../../base/index.ts'
import type { Transport } from '../../../net/index.ts'
import type { RequestOptions } from '../../api/index.ts'
import type { Client } from '../../client/index.ts'
import type { Around, Context } from '../../messages/index.ts'
import type { Node } from '../../node/index.ts'
import type { Queue, QueueOptions } from '../../queues/index.ts'
import type { BroadcastAdapter } from './broadcast/adapter.ts'
import type { Topic } from './broadcast/topic.ts'
import type { ForwardedAnswer, ForwardedCall } from './call/forward.ts'
import type { Codec } from './codecs/codec.ts'
import type { Config, ConfigOptions } from './config/api.ts'
import type { Definition, Endpoints } from './definition/contract.ts'
import type { Description } from './definition/describe.ts'
import type { ClientOf, HandlersOf } from './definition/inference.ts'
import type { Discovery, Instance, Instances, ServiceSummary } from './discovery/discovery.ts'
import type { Host } from './host.ts'
import type { Records, RecordsOptions } from './records/api.ts'
import type { RecordStore } from './records/store.ts'
import type { Settings } from './settings/api.ts'
import type { StreamAdapter } from './streams/adapter.ts'
import type { Stream, StreamOptions } from './streams/api.ts'

/**
 * Options of `createApp`. An omitted option falls back to its `NITROSTATE_APP_...` environment variable, if it has one.
 * These are `name`, `version`, `namespace`, `identity`, `listen`, `advertise` and the four adapters. The variable for
 * `cluster` is `NITROSTATE_APP_ENDPOINTS`.
 */
export interface AppOptions<Log extends BasicLogger = Logger> {
  /** The name of the app's own service. Default `app`. */
  readonly name?: string | undefined
  /** The version of the app's services. Default `0.0.0`. */
  readonly version?: string | undefined
  /** Services of different namespaces do not see each other. Default: that of the identity, or `default`. */
  readonly namespace?: string | undefined
  /** The path of an identity file, which contains the app's credentials and the cluster's addresses. */
  readonly identity?: string | undefined
  /**
   * The cluster: a list of node addresses, or a node or client, which the app does not close. Default: the addresses in
   * the identity. An app without a cluster can serve and call. Its queues, settings, `state()` and `context.txn()` throw,
   * and so do streams and records that have no adapter. For tests, pass `await openNode()`.
   */
  readonly cluster?: Node | Client | readonly string[] | undefined
  /**
   * Where to listen: a port, `host:port`, `host:first-last` for the first free port of a range, `tcp:host:port` for the
   * native protocol only, or `unix:path`. Default `127.0.0.1:0`, except that an app with neither cluster nor discovery
   * does not listen. Workers of `node:cluster` share a single port or path, unless they subscribe to a topic without a
   * queue, which fails with `AddressInUse`.
   */
  readonly listen?: number | string | undefined
  /**
   * The address to publish to callers, if it differs from the listening address. Port 0 is replaced by the listening
   * port.
   */
  readonly advertise?: string | undefined
  /**
   * Where instances of other services are found: an adapter, or an address such as `consul://127.0.0.1:8500`. Default:
   * in the cluster.
   */
  readonly discovery?: Discovery | string | undefined
  /** Labels for this instance, which callers can use to select instances. */
  readonly metadata?: Readonly<Record<string, string>> | undefined
  /** The call timeout in milliseconds, if neither the call nor the endpoint sets one. Default 10,000. */
  readonly timeoutMs?: number | undefined
  /** How long in-flight calls may continue after `close()`, in milliseconds. Default 10,000. */
  readonly drainMs?: number | undefined
  /**
   * Where records are stored: an adapter such as `postgresRecords(pool)`, or an address such as `postgres://db/shop?tls=true`.
   * Default: in the cluster.
   */
  readonly records?: RecordStore | string | undefined
  /** What carries broadcasts: an adapter, or an address such as `nats://127.0.0.1`. Default: calls from app to app. */
  readonly broadcasts?: BroadcastAdapter | string | undefined
  /** Where streams are kept: an adapter, or an address such as `nats://127.0.0.1`. Default: in the cluster. */
  readonly streams?: StreamAdapter | string | undefined
  /** Encodings in addition to JSON, MessagePack, text and bytes. */
  readonly codecs?: readonly Codec[] | undefined
  /** Needs no setting: an integer in JSON always becomes a bigint if a number would change its digits. */
  readonly largeIntegers?: 'bigint' | undefined
  readonly plugins?: readonly Plugin[] | undefined
  /** Origins of web pages that may call the app, such as `https://app.example`. Default: none. */
  readonly allowOrigin?: readonly string[] | undefined
  readonly limits?: Partial<ServiceLimits> | undefined
  /** Default: that of `cluster`, if that is a node with the option `logger`. Otherwise warnings go to standard error. */
  readonly logger?: Log | undefined
  /** Default: those of `cluster`, if that is a node with `metrics: prometheusMetrics()`. */
  readonly metrics?: Metrics | undefined
  /** Replacements for clock, network and the like. The simulator and tests provide their own. */
  readonly ports?: Partial<ServicePorts> | undefined
}

/** The resource limits of an app. */
export interface ServiceLimits {
  /** The maximum number of calls handled concurrently. Further calls fail with `Overloaded`. Default 1,000. */
  readonly callsMax: number
  /** The maximum message size in bytes. Larger messages fail with `RequestTooLarge`. Default 4 MiB. */
  readonly messageBytesMax: number
  /** The flow control window: how many bytes one side of a call may send ahead of the reader. Default 256 KiB. */
  readonly creditBytes: number
}

/** An app's replaceable dependencies: time, randomness, network and process. */
export interface ServicePorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  /** The transport for connections to other apps. Default: WebSocket and plain sockets. */
  readonly transport: Transport
  /** The process: its environment, and its signals. */
  readonly host: Host
}

/**
 * Extends an app with lifecycle hooks and interceptors. `start` and `ready` run in the order of the plugin list,
 * `drain` and `stop` in reverse. An error in `start` or `ready` aborts startup. A hook may call `close()` but must not
 * await it, because `close()` waits for the hooks.
 */
export interface Plugin {
  readonly name: string
  /** Runs before the app starts listening. It may call other services, but not the app's own. */
  readonly start?: (app: App) => unknown
  /** Runs once callers can discover the app. */
  readonly ready?: (app: App) => unknown
  /** Runs at shutdown, before the app waits for in-flight calls. */
  readonly drain?: (app: App) => unknown
  /** Runs at the end of shutdown, when everything else has stopped. */
  readonly stop?: (app: App) => unknown
  /** Wraps each incoming call. */
  readonly handle?: Around
  /** Wraps each outgoing call. */
  readonly call?: Around
}

/**
 * Declared as a method, whose parameters are bivariant, so that a handler can annotate its otherwise unknown input
 * type.
 */
interface Handling {
  handle(input: unknown, context: Context): unknown
}

/** A handler for an endpoint that has no service definition. */
export type Handler = Handling['handle']

/** Handlers by the names of their methods, or by groups of methods. */
export interface Handlers {
  readonly [name: string]: Handler | Readonly<Record<string, Handler>>
}

/** Chooses one of the instances that a call may go to. */
export type Balancer = (instances: readonly Instance[]) => Instance

/** Options of a call. */
export interface CallOptions extends RequestOptions {
  readonly headers?: Readonly<Record<string, string>> | undefined
  /** The encoding of the request and response. Default `application/msgpack`. */
  readonly contentType?: string | undefined
  /** Marks the call as safe to run twice, so it is retried even if an earlier attempt may have run. */
  readonly idempotent?: boolean | undefined
  /** Calls with the same key run once and all get the same response. The key is remembered for an hour. */
  readonly idempotencyKey?: string | undefined
  /** Waits for a first instance instead of failing with `ServiceNotFound`. */
  readonly wait?: boolean | undefined
  /** If true, a call made inside a handler does not inherit the handler's deadline, abort signal and trace context. */
  readonly detached?: boolean | undefined
  /** Calls this address directly, bypassing discovery. */
  readonly address?: string | undefined
  /** Restricts the call to the instances for which this function returns true. */
  readonly where?: ((instance: Instance) => boolean) | undefined
  /** The load balancing strategy. The default, `load`, picks the less loaded of two random instances. */
  readonly balance?: 'load' | 'roundRobin' | 'random' | Balancer | undefined
}

/**
 * The result of a broadcast: how many subscriptions accepted the message, and how many did not. NATS does not count them,
 * so there `delivered` is 1 if the topic has any subscriber.
 */
export interface Delivery {
  readonly delivered: number
  readonly failed: number
}

/** Options of a broadcast. */
export type BroadcastOptions = Pick<CallOptions, 'signal' | 'timeoutMs' | 'headers' | 'contentType' | 'detached'>

/** A process that calls services, serves them, or both. */
export interface App extends AsyncDisposable {
  /** Sets the name of the app's own service. Must be called before the app starts. */
  name(name: string): this
  /**
   * Registers handlers for the app's own service, or for a service definition. Must be called before the app starts.
   */
  handle(handlers: Handlers): this
  handle<E extends Endpoints>(definition: Definition<E>, handlers: HandlersOf<E>): this
  /**
   * Subscribes to a topic. Messages are handled one at a time. Subscriptions with the same `queue` divide the messages
   * among themselves, across apps. Must be called before the app starts.
   */
  subscribe<In, Out = In>(
    topic: string | Topic<In, Out>,
    handler: (message: Out, context: Context) => unknown,
    options?: { readonly queue?: string | undefined },
  ): this
  /** Calls an endpoint, given as `method` or `group.method`, and returns its response. */
  call<T>(service: string, endpoint: string, input?: unknown, options?: CallOptions): Promise<T>
  /** Like `call`, for endpoints that stream their responses. Leaving the loop cancels the call. */
  callMany<T>(service: string, endpoint: string, input?: unknown, options?: CallOptions): AsyncIterable<T>
  /** Returns a typed client with one function for each endpoint of a service definition. */
  client<E extends Endpoints>(definition: Definition<E>, options?: CallOptions): ClientOf<E>
  /**
   * Sends a message to the subscribers of a topic: to every subscription without a queue, and to one member of each
   * queue. Delivery is at most once, and nothing is stored for offline subscribers. Resolves with the number of
   * subscriptions that accepted the message and the number that did not, for example because they are unreachable or
   * have 16 MiB or 100,000 messages pending. Such a failure is also logged, at most once a minute.
   */
  broadcast<In>(topic: string | Topic<In, unknown>, message: In, options?: BroadcastOptions): Promise<Delivery>
  /** Forwards a call without decoding its messages. Meant for gateways. */
  forward(call: ForwardedCall): Promise<ForwardedAnswer>
  /**
   * Starts the app and resolves after it has shut down. It shuts down on SIGINT, SIGTERM, `signal` or `close()`, or
   * after its first call if `once` is set.
   */
  run(options?: { readonly once?: boolean | undefined; readonly signal?: AbortSignal | undefined }): Promise<void>
  /** Starts the app and resolves when it can be called. */
  start(): Promise<void>
  /**
   * Shuts down gracefully: stops accepting calls, waits for in-flight calls, and closes everything that the app opened.
   */
  close(): Promise<void>
  /** The listening address, or undefined while the app is not listening. */
  readonly address: string | undefined
  /**
   * Loads a configuration and keeps it up to date. Resolves once all sources have loaded. Throws `InvalidArgument` if
   * the values don't match the schema or a source is malformed.
   */
  config<T = unknown>(options?: ConfigOptions<T>): Promise<Config<T>>
  /**
   * Returns a table of records, shared by all apps in the namespace. Throws `InvalidArgument` for an invalid name or
   * option.
   */
  records<T = Uint8Array, In = T>(table: string, options?: RecordsOptions<T, In>): Records<T, In>
  /** Lists the names of the namespace's tables. Throws `InvalidArgument` if the adapter for records can't list them. */
  tables(): Promise<readonly string[]>
  /**
   * Deletes a table with its records and indexes, and returns whether it existed. If it is interrupted, some records are
   * left until it is called again. Throws `InvalidArgument`.
   */
  removeTable(table: string): Promise<boolean>
  /**
   * Removes the index of a field, and returns whether the table had it. Records keep their values and versions. An app
   * that still declares the index adds it again. If this is interrupted, call it again to free the rest of the index's
   * room. Throws `InvalidArgument`.
   */
  removeIndex(table: string, field: string): Promise<boolean>
  /**
   * Returns the settings stored in the cluster under `name`, by default the app's name. Throws `InvalidArgument` for an
   * invalid name.
   */
  settings(name?: string): Settings
  /**
   * Returns a stream in the app's namespace. It is created by the first append or consumer. Throws `InvalidArgument`.
   */
  stream<In = unknown, Out = In>(name: string, options?: StreamOptions<In, Out>): Stream<In, Out>
  /** Returns a job queue in the app's namespace. It is created by its first job. Throws `InvalidArgument`. */
  queue<In = unknown, Out = In>(name: string, options?: QueueOptions<In, Out>): Queue<In, Out>
  /** Lists the names of the queues in the app's namespace, in order. */
  queues(): Promise<readonly string[]>
  /** Returns the app's node or client, for direct access to `store`, `sync`, `leases` and `auth`. Throws `InvalidArgument` without a cluster. */
  state(): Promise<Node | Client>
  /** Lists the services that this app can discover. */
  services(): Promise<readonly ServiceSummary[]>
  /** Returns the endpoints of a service, with their JSON Schemas. */
  describe(service: string): Promise<Description>
  /** Returns the known instances of a service. */
  instances(service: string): Promise<Instances>
}
