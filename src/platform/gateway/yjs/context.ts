/** The limits and state that all connections, logins, rooms and editors of a Yjs gateway share. */
import type { Clock, Logger, Metrics, Scheduler } from '../../../../base/index.ts'
import type { SharedClient } from '../../../client/shared/shared-client.ts'
import type { Rate } from '../http/index.ts'
import type { Copy } from './copy.ts'
import type { GcChoice } from './gc-choice.ts'
import type { RefusalLog } from './refusal-log.ts'
import type { Threads } from './threads.ts'

export interface Limits {
  readonly connectionsMax: number
  /** The documents that one connection of Hocuspocus may have open. */
  readonly documentsPerConnectionMax: number
  /** A larger document is opened, changed and folded in a worker thread. */
  readonly smallBytesMax: number
  /** Once the small open documents take this much together, no further one is opened. */
  readonly documentsBytesMax: number
  /** The same for large documents. */
  readonly largeDocumentsBytesMax: number
  readonly messageBytesMax: number
  /** A longer document is sent to an editor in several messages. */
  readonly partBytes: number
  /** A connection is ended if it leaves this much more unread than the size of its documents, each counted once. */
  readonly unsentBytesMax: number
}

export interface GatewayContext {
  readonly cluster: SharedClient
  /** If the gateway has an identity, editors without a token act as the user `public`. */
  readonly hasIdentity: boolean
  readonly gcChoice: GcChoice
  /** The rate at which the requests and edits of one connection are handled. */
  readonly editorRate: Rate | undefined
  /** The open documents, by name. */
  readonly copies: Map<string, Copy>
  /** By caller, the last message that took longer than a provider waits; see `long-messages.ts`. */
  readonly overdue: Map<number, { readonly bytes: number; readonly untilMs: number }>
  /** Folds have threads of their own, so that a document takes edits while it is folded. */
  readonly threads: { readonly documents: Threads; readonly folds: Threads }
  readonly limits: Limits
  readonly clock: Clock
  readonly logger: Logger
  readonly refusals: RefusalLog
  readonly metrics: Metrics
  readonly scheduler: Scheduler
}
