/** The settings and services that a stream consumer hands to its partitions. */
import type { Around, Context, RoomPorts } from '../../../messages/index.ts'
import type { Pacer } from '../../../waiting/index.ts'
import type { Event } from './api.ts'
import type { ConsumerRetries, StreamPorts, StreamRequests } from './backend.ts'
import type { ConsumerSettings } from './input.ts'
import type { Isolation } from './isolation.ts'
import type { OffsetCommitter } from './offsets.ts'
import type { StreamSpec } from './reader.ts'

/** What the partitions of a consumer have in common. */
export interface ConsumerContext
  extends Pick<StreamPorts, 'clock' | 'scheduler' | 'logger' | 'metrics'>, StreamSpec, ConsumerSettings, RoomPorts {
  readonly order: 'partition' | 'key'
  readonly owner: object
  readonly handler: (event: Event<unknown>, context: Context) => unknown
  readonly interceptors: readonly Around[]
  readonly drainMs: number
  /** Aborts when the consumer leaves its group, to close or to start over. */
  readonly leaving: AbortSignal
  readonly pacer: Pacer
  readonly isolation: Isolation
  readonly retrier: ConsumerRetries
  readonly places: OffsetCommitter
  readonly streams: StreamRequests
  readonly stream: string
  readonly number: number
  readonly group: string
  readonly pageBytes: number
  /** Closes the consumer, because its handler asks for something that is not possible. */
  readonly stop: (why: unknown) => void
  /** Makes the consumer rejoin, because its view of its grants or offsets is no longer valid. */
  readonly rejoin: (why: unknown) => void
}
