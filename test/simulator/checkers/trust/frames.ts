/**
 * Describes the frames that the checkers of encryption and certificates see: those that a node sends on inbound links,
 * and those that an intruder intercepts.
 */
import { frameKinds, handshakeFormat } from '../../../../net/index.ts'
import type { LinkSecurity } from '../../../../net/index.ts'

/** A frame that a node sends on a link that it has accepted. */
export interface SentFrame {
  /** What the node knows of the other end; undefined for a plain link. */
  readonly security: LinkSecurity | undefined
  /** The first two bytes of the frame. */
  readonly version: number
  readonly kind: number
  /** By the node's clock. */
  readonly wallMs: number
  /** True time, and when the node's process was last resumed after a pause. */
  readonly nowMs: number
  readonly awakeMs: number
}

/** A frame that the intruder has relayed or received. */
export interface InterceptedFrame {
  readonly from: string
  readonly to: string
  readonly frame: Uint8Array
  /** Whether the frame went to an impostor that claimed to be `to`. */
  readonly isPretended?: boolean
}

/** How long a node may keep using a link that it has to close. */
export const closeGraceMs = 1_000

/** Whether the frame accepts the peer: the node answers a hello with its own. */
export function isHello({ version, kind }: SentFrame): boolean {
  return version === handshakeFormat && kind === frameKinds.hello
}

/** Whether the frame only ends the link. */
export function isClosingFrame({ version, kind }: SentFrame): boolean {
  return version === handshakeFormat ? kind === frameKinds.refusal : kind === frameKinds.goodbye
}
