/** Calls services: from a name to an answer. */
import type { Clock, Logger, Metrics, Random, Scheduler } from '../../../../base/index.ts'
import type { Around, BroadcastOptions, CallOptions, Delivery, ServiceLimits } from '../api.ts'
import type { Codec } from '../codecs/codec.ts'
import type { Definition, Endpoints } from '../definition/contract.ts'
import type { ClientOf } from '../definition/inference.ts'
import type { Description } from '../definition/describe.ts'
import type { Instance, Instances, ServiceSummary, Source } from '../discovery/discovery.ts'
import type { Line } from '../wire/line.ts'
import type { ForwardedAnswer, ForwardedCall } from './forward.ts'

export interface CallingOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly limits: ServiceLimits
  readonly timeoutMs: number
  /** In addition to those that every app has. */
  readonly codecs: readonly Codec[]
  readonly around: readonly Around[]
  readonly logger: Logger
  readonly metrics: Metrics | undefined
  /** The source of instances, from the first call on. */
  readonly source: () => Promise<Source>
  /** A new line to an instance, which must show the certificate of `user` if that is given. */
  readonly dial: (to: Pick<Instance, 'address' | 'user'>, options: DialingOptions) => Promise<Line>
}

export interface DialingOptions {
  readonly timeoutMs: number
  readonly signal?: AbortSignal | undefined
}

/** The calls of one app. */
export interface Calling {
  call(service: string, endpoint: string, input: unknown, options: CallOptions): Promise<unknown>
  callMany(service: string, endpoint: string, input: unknown, options: CallOptions): AsyncIterable<unknown>
  client<E extends Endpoints>(definition: Definition<E>, options: CallOptions): ClientOf<E>
  forward(call: ForwardedCall): Promise<ForwardedAnswer>
  /** Sends a message to all who have subscribed to a topic, by its canonical name. */
  broadcast(topic: string, message: unknown, options: BroadcastOptions): Promise<Delivery>
  instances(service: string): Promise<Instances>
  services(): Promise<readonly ServiceSummary[]>
  describe(service: string): Promise<Description>
  /** The app has another certificate: later calls go over new lines, which show it. */
  renewed(): void
  /** Fails calls under way with `Closed`, and closes all lines. */
  close(): Promise<void>
}
