/** The public interface of apps: options, calls, handlers. */
import type { Clock, Logger, Metrics, Random, Scheduler } from '../../../base/index.ts'
import type { Transport } from '../../../net/index.ts'
import type { RequestOptions, StoreTxn } from '../../api/index.ts'
import type { Client } from '../../client/index.ts'
import type { Node } from '../../node/index.ts'
import type { Topic } from './broadcast/topic.ts'
import type { Codec } from './codecs/codec.ts'
import type { Config, ConfigOptions } from './config/api.ts'
import type { Definition, Endpoints } from './definition/contract.ts'
import type { ClientOf, HandlersOf } from './definition/inference.ts'
import type { Description } from './definition/describe.ts'
import type { Discovery, Instance, Instances, ServiceSummary } from './discovery/discovery.ts'
import type { Host } from './host.ts'
import type { ForwardedAnswer, ForwardedCall } from './call/forward.ts'
import type { Records, RecordsOptions } from './records/api.ts'
import type { RecordStore } from './records/store.ts'
import type { Settings } from './settings/api.ts'
import type { Stream, StreamOptions } from './streams/api.ts'

/** Options of `createApp`. Where one is absent, the variable `NITROSTATE_APP_...` of its name counts, where there is one. */
export interface AppOptions {
  /** The name of the app's own service. Default `app`. */
  readonly name?: string | undefined
  /** Default `0.0.0`. */
  readonly version?: string | undefined
  /** Services of different namespaces do not see each other. Default: that of the identity, or `default`. */
  readonly namespace?: string | undefined
  /** The path of an identity file: it says who the app is, and where the cluster is. */
  readonly identity?: string | undefined
  /** A node or client, which stay yours to close, or addresses of nodes. Default: those of the identity; without one, a node in memory. */
  readonly cluster?: Node | Client | readonly string[] | undefined
  /**
   * A port, `host:port`, `host:first-last` for the first free port, `tcp:host:port` for frames alone, or `unix:path`.
   * Default `127.0.0.1:0`; an app with neither cluster nor discovery listens nowhere.
   */
  readonly listen?: number | string | undefined
  /** The address that others are told, if it differs from the one that is listened on. Its port 0 stands for the port of that. */
  readonly advertise?: string | undefined
  /** Where instances of other services are found. Default: in the cluster. */
  readonly discovery?: Discovery | undefined
  /** What callers can choose instances by. */
  readonly metadata?: Readonly<Record<string, string>> | undefined
  /** How long a call may take, in milliseconds, if neither the call nor the endpoint says it. Default 10,000. */
  readonly timeoutMs?: number | undefined
  /** How long calls under way may go on after `close()`, in milliseconds. Default 10,000. */
  readonly drainMs?: number | undefined
  /** Where records lie: `postgresRecords(pool)`. Default: in the cluster. */
  readonly records?: RecordStore | undefined
  /** Encodings in addition to JSON, MessagePack, text and bytes. */
  readonly codecs?: readonly Codec[] | undefined
  readonly plugins?: readonly Plugin[] | undefined
  /** Origins of web pages that may call the app, such as `https://app.example`. Default: none. */
  readonly allowOrigin?: readonly string[] | undefined
  readonly limits?: Partial<ServiceLimits> | undefined
  readonly logger?: Logger | undefined
  readonly metrics?: Metrics | undefined
  /** Replacements for clock, network and the like. The simulator and tests provide their own. */
  readonly ports?: Partial<ServicePorts> | undefined
}

/** Bounds of an app. */
export interface ServiceLimits {
  /** Calls that run at once; more are answered `Overloaded`. Default 1,000. */
  readonly callsMax: number
  /** The largest message, in bytes; a larger one is `RequestTooLarge`. Default 4 MiB. */
  readonly messageBytesMax: number
  /** Bytes that one side of a call may send before the other has taken them. Default 256 KiB. */
  readonly creditBytes: number
}

/** What an app has from its surroundings: time, randomness, links, the process. */
export interface ServicePorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  /** Links to other apps. Default: WebSocket and sockets. */
  readonly transport: Transport
  /** The process: its environment, and its signals. */
  readonly host: Host
}

/** Goes around each call of an app, and each that it answers. */
export type Around = (call: PassingCall, next: () => Promise<unknown>) => Promise<unknown>

/** A call as plugins see it. The value is decoded and, on the answering side, checked. */
export interface PassingCall {
  readonly service: string
  readonly endpoint: string
  readonly input: unknown
  /** On the calling side they can be added to. */
  readonly headers: Map<string, string>
}

/**
 * Additions to an app. Hooks run in the order of the list, those of the end in reverse. An error in `start` or `ready` ends the start.
 * Hooks may call `close()`, but not wait for it, because it waits for them.
 */
export interface Plugin {
  readonly name: string
  /** Before the app listens. */
  readonly start?: (app: App) => unknown
  /** When others can find the app. */
  readonly ready?: (app: App) => unknown
  /** Before calls under way are waited for. */
  readonly drain?: (app: App) => unknown
  /** When nothing runs any more. */
  readonly stop?: (app: App) => unknown
  readonly handle?: Around
  readonly call?: Around
}

/** What a handler is told of its call, as its last argument. */
export interface Context {
  /** Aborts when the caller has left, the deadline has passed, or the app's time to drain is over. */
  readonly signal: AbortSignal
  /** What is left of the caller's deadline, in milliseconds. */
  readonly remainingMs: number
  readonly service: string
  readonly endpoint: string
  /** Who calls; undefined for nobody who has shown who it is. */
  readonly user: string | undefined
  /** By names in small letters. */
  readonly headers: ReadonlyMap<string, string>
  /** Headers for the answer. */
  readonly replyHeaders: Map<string, string>
  /**
   * A transaction that also notes that this call is done, with `result` as its answer: if the call has an idempotency key, what the
   * transaction writes is written once, however often the handler runs. For an event of a stream, it moves the group behind it.
   */
  txn(result?: unknown): StoreTxn
}

/** A method, so that handlers may say the type of their input, which nothing else knows. */
interface Handling {
  handle(input: unknown, context: Context): unknown
}

/** A handler as people write it without a contract. */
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
  /** The encoding of input and answer. Default `application/msgpack`. */
  readonly contentType?: string | undefined
  /** The call may run twice, so it is repeated also when it may have run. */
  readonly idempotent?: boolean | undefined
  /** Calls with the same key run once, for an hour; all get the same answer. */
  readonly idempotencyKey?: string | undefined
  /** Waits for a first instance instead of failing with `ServiceNotFound`. */
  readonly wait?: boolean | undefined
  /** A call in a handler takes over its deadline, abort and trace, unless it is detached. */
  readonly detached?: boolean | undefined
  /** Calls this address, whatever instances there are. */
  readonly address?: string | undefined
  /** Leaves out instances. */
  readonly where?: ((instance: Instance) => boolean) | undefined
  /** Default `load`: of two at random, the one with less to do. */
  readonly balance?: 'load' | 'roundRobin' | 'random' | Balancer | undefined
}

/** How many subscriptions have taken a message, and how many have not. */
export interface Delivery {
  readonly delivered: number
  readonly failed: number
}

/** Options of a broadcast. */
export type BroadcastOptions = Pick<CallOptions, 'signal' | 'timeoutMs' | 'headers' | 'contentType' | 'detached'>

/** A process that calls services, answers calls, or both. */
export interface App extends AsyncDisposable {
  /** Names the app's own service. To be called before it starts. */
  name(name: string): this
  /** Answers the calls of the app's own service, or of a defined one. To be called before it starts. */
  handle(handlers: Handlers): this
  handle<E extends Endpoints>(definition: Definition<E>, handlers: HandlersOf<E>): this
  /**
   * Handles the messages of a topic, one after the other. All subscriptions with one `queue` share them, whatever apps they are in. To be
   * called before the app starts.
   */
  subscribe<In, Out = In>(
    topic: string | Topic<In, Out>,
    handler: (message: Out, context: Context) => unknown,
    options?: { readonly queue?: string | undefined },
  ): this
  /** Calls an endpoint, `method` or `group.method`, and returns its answer. */
  call<T>(service: string, endpoint: string, input?: unknown, options?: CallOptions): Promise<T>
  /** As `call`, for endpoints with many answers. Leaving the loop ends the call. */
  callMany<T>(service: string, endpoint: string, input?: unknown, options?: CallOptions): AsyncIterable<T>
  /** The endpoints of a defined service as functions. */
  client<E extends Endpoints>(definition: Definition<E>, options?: CallOptions): ClientOf<E>
  /**
   * Sends a message to all who have subscribed to a topic: to each subscription without a queue, and to one of each queue. At most once,
   * and nothing is kept for those who are away. Tells how many subscriptions have taken it, and how many have not: they are out of reach,
   * or have 1,000 messages waiting.
   */
  broadcast<In>(topic: string | Topic<In, unknown>, message: In, options?: BroadcastOptions): Promise<Delivery>
  /** Passes a call on as bytes, for gateways. */
  forward(call: ForwardedCall): Promise<ForwardedAnswer>
  /** Starts, and resolves when the app has ended: by SIGINT, SIGTERM, `signal` or `close()`, with `once` after its first call. */
  run(options?: { readonly once?: boolean | undefined; readonly signal?: AbortSignal | undefined }): Promise<void>
  /** Resolves when others can call the app. */
  start(): Promise<void>
  /** Takes no more calls, lets those under way end, and closes what the app has opened. */
  close(): Promise<void>
  /** Where the app listens; undefined while it does not. */
  readonly address: string | undefined
  /**
   * Follows a configuration, once all its sources have values. Throws `InvalidArgument` if the schema refuses them, or a source is broken.
   */
  config<T = unknown>(options?: ConfigOptions<T>): Promise<Config<T>>
  /** A table of records, which all apps of the namespace share. Throws `InvalidArgument` for a wrong name or option. */
  records<T = Uint8Array, In = T>(table: string, options?: RecordsOptions<T, In>): Records<T, In>
  /** Settings that lie in the cluster: those of the app, or of another name. Throws `InvalidArgument` for what is no name. */
  settings(name?: string): Settings
  /** A stream of the app's namespace. The first append or consumer makes it. Throws `InvalidArgument`. */
  stream<In = unknown, Out = In>(name: string, options?: StreamOptions<In, Out>): Stream<In, Out>
  /** The cluster's store, sync, leases, auth. */
  state(): Promise<Node | Client>
  services(): Promise<readonly ServiceSummary[]>
  /** The endpoints of a service, with JSON Schemas. */
  describe(service: string): Promise<Description>
  instances(service: string): Promise<Instances>
}
