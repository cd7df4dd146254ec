/** Whom the cluster trusts: invites, certificates and encryption. */
import type { RequestOptions } from './engine.ts'

/** What an invite lets in, and for how long. */
export interface InviteOptions extends RequestOptions {
  /** A person, who gets a certificate for a year. The user is made if there is none. */
  readonly user?: string | undefined
  /** A service, as `NAMESPACE/NAME`. Its invite counts any number of times until it is revoked. */
  readonly service?: string | undefined
  /** A role that the user gets. */
  readonly role?: string | undefined
  /** Without user and service: a machine that becomes a member. True: one without a vote. */
  readonly learner?: boolean | undefined
  /** How many may use it. Default: one; for services any number. */
  readonly uses?: number | undefined
  /** How long it counts, in milliseconds. Default: one hour; for services for ever. */
  readonly ttlMs?: number | undefined
  /** The same as `ttlMs`. */
  readonly ttl?: number | undefined
}

/** An invite, as it is listed. Nobody can read its secret again. */
export interface InviteInfo {
  readonly number: number
  readonly kind: 'member' | 'user' | 'service'
  /** The user or service; empty for a member. */
  readonly name: string
  readonly uses: number
  readonly used: number
  readonly state: 'open' | 'used up' | 'expired' | 'revoked'
}

/** A member, as far as trust is concerned. */
export interface TrustedMember {
  readonly name: string
  /** Whether it has its copy of the cluster secret. */
  readonly hasSecret: boolean
  /** Whether the answering node is linked with it in plain text. */
  readonly isPlain: boolean
}

/** What the answering node knows of trust. */
export interface TrustStatus {
  /** 32 hexadecimal digits that stand for the authority's key; empty before there is one. */
  readonly trust: string
  /** Whether the members refuse plain text. */
  readonly isRequired: boolean
  /** Connections to the answering node that are in plain text. */
  readonly plainConnections: number
  readonly members: readonly TrustedMember[]
}

/** Invites and revokes. All but `status` needs root while permissions are in force. */
export interface Trust {
  /** Facts of the node that answers. */
  status(options?: RequestOptions): Promise<TrustStatus>
  /** Makes an invite. Its text is to be pasted where it is used, and is told only once. */
  invite(options: InviteOptions): Promise<{ readonly invite: string; readonly number: number }>
  invites(options?: RequestOptions): Promise<readonly InviteInfo[]>
  /**
   * Makes void what was issued: to a user or service, whose open connections end within a second, or as one invite.
   * Throws `NotFound` for an unknown invite.
   */
  revoke(what: string | number, options?: RequestOptions): Promise<void>
  /**
   * Makes a new authority and a new cluster secret. Every certificate and invite is void at once, and all but the members must be invited
   * anew. For when somebody else may have a member's data directory: remove that member first.
   */
  replaceAuthority(options?: RequestOptions): Promise<void>
  /** Ends plain text on all members, or allows it again. Throws `Conflict` while a member is linked in plain text. */
  require(isRequired: boolean, options?: RequestOptions): Promise<void>
}
