/** The limits and state that all logins, rooms and editors of a Yjs gateway share. */
import type { Logger, Scheduler } from '../../../../base/index.ts'
import type { SharedClient } from '../../../client/shared/shared-client.ts'
import type { Copy } from './copy.ts'

export interface Limits {
  readonly connectionsMax: number
  /** Once the open documents take this much together, no further document is opened. */
  readonly documentsBytesMax: number
  readonly messageBytesMax: number
  /** An editor that leaves more than this unread is disconnected. */
  readonly unsentBytesMax: number
}

export interface GatewayContext {
  readonly cluster: SharedClient
  /** If the gateway has an identity, editors without a token act as the user `public`. */
  readonly hasIdentity: boolean
  /** The open documents, by name. */
  readonly copies: Map<string, Copy>
  readonly limits: Limits
  readonly logger: Logger
  readonly scheduler: Scheduler
}
