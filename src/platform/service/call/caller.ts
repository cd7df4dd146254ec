/** The interface between an app and the component that makes its outgoing service calls. */
import type { Clock, Logger, Metrics, NitroError, Random, Scheduler } from '../../../../base/index.ts'
import type { Around } from '../../../messages/index.ts'
import type { BroadcastOptions, CallOptions, Delivery, ServiceLimits } from '../api.ts'
import type { Broker } from '../broadcast/broker.ts'
import type { Codec } from '../codecs/codec.ts'
import type { Definition, Endpoints } from '../definition/contract.ts'
import type { Description } from '../definition/describe.ts'
import type { ClientOf } from '../definition/inference.ts'
import type { Instance, Instances, ServiceSummary, Source } from '../discovery/discovery.ts'
import type { RpcConnection } from '../wire/connection.ts'
import type { ForwardedAnswer, ForwardedCall } from './forward.ts'

export interface CallerOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly limits: ServiceLimits
  readonly timeoutMs: number
  /** Codecs in addition to the built-in ones. */
  readonly codecs: readonly Codec[]
  readonly interceptors: readonly Around[]
  readonly logger: Logger
  readonly metrics: Metrics | undefined
  /** Carries the broadcasts, if they are not calls to the subscribers. */
  readonly broker?: Pick<Broker, 'publish'> | undefined
  /** Returns the discovery source. Not used before the first call. */
  readonly source: (service?: string) => Promise<Source>
  /** Connects to an instance. If `user` is set, the instance must present that user's certificate. */
  readonly dial: (to: Pick<Instance, 'address' | 'user'>, options: DialingOptions) => Promise<RpcConnection>
  /** Used for broadcasts in place of `dial`, if an address does not identify a subscriber. */
  readonly dialSubscriber?: ((to: Instance, options: DialingOptions) => Promise<RpcConnection>) | undefined
  /** Adds a remedy to the error of a call. */
  readonly explain?: ((error: NitroError, to: Instance | undefined) => NitroError) | undefined
}

export interface DialingOptions {
  readonly timeoutMs: number
  readonly signal?: AbortSignal | undefined
}

/** Makes the outgoing calls of one app. */
export interface Caller {
  call(service: string, endpoint: string, input: unknown, options: CallOptions): Promise<unknown>
  callMany(service: string, endpoint: string, input: unknown, options: CallOptions): AsyncIterable<unknown>
  client<E extends Endpoints>(definition: Definition<E>, options: CallOptions): ClientOf<E>
  forward(call: ForwardedCall): Promise<ForwardedAnswer>
  /** Sends a message to the subscribers of a topic, given by its canonical name. */
  broadcast(topic: string, message: unknown, options: BroadcastOptions): Promise<Delivery>
  instances(service: string): Promise<Instances>
  services(): Promise<readonly ServiceSummary[]>
  describe(service: string): Promise<Description>
  /** Called when the app's certificate has been renewed. Later calls use new connections, which present it. */
  renewed(): void
  /** Fails in-flight calls with `Closed`, and closes all connections. */
  close(): Promise<void>
}
