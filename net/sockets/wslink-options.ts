/**
 * Options and constants of links over Node sockets. They have their own file so that the published types do not depend
 * on those of `ws`, which are not installed with the package.
 */
import type { Scheduler } from '../../base/index.ts'
import type { Arena } from './outbox.ts'
import type { LinkSecurity } from '../link/encryption.ts'
import type { Passed } from '../link/proxied-link.ts'
import type { LinkLimits, Provisional } from '../link/transport.ts'

/** The status for a plaintext request to a port that requires TLS: 426 Upgrade Required. */
export const plainRefused = 426

/** Time for the closing handshake before the socket is destroyed. */
export const closeTimeoutMs = 1_000

/** What a link needs from its transport. */
export interface WsLinkOptions {
  readonly limits: LinkLimits
  readonly scheduler: Scheduler
  readonly arena: Arena
  /** After this long without a received byte a ping is sent; after three times this long the link counts as dead. */
  readonly keepaliveMs: number
  /** A longer time until the link counts as dead. Pings are sent as often as without it. */
  readonly silenceMs?: number | undefined
  /** Whether this end masks its frames, as the dialing side must. */
  readonly masked: boolean
  readonly remote: string
  readonly security: LinkSecurity | undefined
  readonly page?: string | undefined
  readonly passed?: Passed | undefined
  readonly provisional?: Provisional | undefined
}

/** The settings that all links of a transport share. */
export type LinkSettings = Omit<WsLinkOptions, 'masked' | 'remote' | 'security' | 'page' | 'passed' | 'provisional'>
