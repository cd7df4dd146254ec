/** The public API for managing a cluster's invites, certificates and encryption. */
import type { RequestOptions } from './engine.ts'

/** Options of {@link Trust.invite}: the identity that the invite grants, and how long it is valid. */
export interface InviteOptions extends RequestOptions {
  /** Invites a person, who receives a certificate valid for one year. The user is created if it does not exist. */
  readonly user?: string
  /** Invites a service, given as `NAMESPACE/NAME`. By default the invite is reusable until it is revoked. */
  readonly service?: string
  /** A role to grant to the user. */
  readonly role?: string | undefined
  /**
   * An invite without `user` and `service` is for a new cluster member. If true, that member is a non-voting learner.
   */
  readonly learner?: boolean | undefined
  /** How many times the invite can be used. Default: once, or unlimited for services. */
  readonly uses?: number | undefined
  /** How long the invite is valid, in milliseconds. Default: one hour, or unlimited for services. */
  readonly ttlMs?: number | undefined
}

/** An entry in the list of invites. The secret of an invite can't be retrieved again. */
export interface InviteInfo {
  readonly number: number
  readonly kind: 'member' | 'user' | 'service'
  /** The user or service; empty for a member. */
  readonly name: string
  readonly uses: number
  readonly used: number
  readonly state: 'open' | 'used up' | 'expired' | 'revoked'
}

/** One device of a person. */
export interface DeviceInfo {
  /** The argument of {@link Trust.revokeDevice}. */
  readonly id: string
  /** `identity` has an identity file, as from `nitrostate login`. `key` uses the option `device`, as web pages do. */
  readonly kind: 'identity' | 'key'
  /** The number of the invite by which the device came; 0 if that is unknown. */
  readonly invite: number
  /** When the device was first listed, in milliseconds since 1970; 0 if that is unknown. */
  readonly addedMs: number
  readonly isRevoked: boolean
}

/** The encryption status of one member. */
export interface TrustedMember {
  readonly name: string
  /** Whether it has its copy of the cluster secret. */
  readonly hasSecret: boolean
  /** Whether the answering node's connection to this member is unencrypted. */
  readonly isPlain: boolean
}

/** The encryption status of the cluster, as seen by the answering node. */
export interface TrustStatus {
  /**
   * The fingerprint of the certificate authority's key, as 32 hexadecimal digits. Empty until the cluster has an
   * authority.
   */
  readonly trust: string
  /** Whether members reject unencrypted connections. */
  readonly isRequired: boolean
  /** The number of unencrypted connections to the answering node. */
  readonly plainConnections: number
  readonly members: readonly TrustedMember[]
}

/**
 * Issues invites, revokes credentials and controls encryption. While authentication is enabled, all methods except
 * `status` require root.
 */
export interface Trust {
  /** Returns the encryption status as seen by the answering node. */
  status(options?: RequestOptions): Promise<TrustStatus>
  /** Creates an invite. Pass its text on to the invitee: it is returned only this once. */
  invite(options: InviteOptions): Promise<{ readonly invite: string; readonly number: number }>
  invites(options?: RequestOptions): Promise<readonly InviteInfo[]>
  /**
   * Revokes the credentials and keys of a user or service (by name), or one invite (by number). Open connections of a
   * revoked user or service close within a second. The password ends too, and OIDC tokens and certificates of other
   * authorities are refused until the user is invited again; while an upgrade is not finished, these three still log in. Throws `NotFound` for an unknown invite.
   */
  revoke(what: string | number, options?: RequestOptions): Promise<void>
  /** Lists the devices of a person. Throws `NotFound` for an unknown user, and `UnsupportedVersion` until the cluster is upgraded. */
  devices(user: string, options?: RequestOptions): Promise<readonly DeviceInfo[]>
  /**
   * Revokes the certificates and keys of one device, and the user's login tokens. The user's other devices go on working.
   * Throws as {@link devices}, and `NotFound` for an unknown device.
   */
  revokeDevice(user: string, device: string, options?: RequestOptions): Promise<void>
  /**
   * Replaces the certificate authority and the cluster secret. All certificates and invites become invalid immediately,
   * and everyone except the members must be invited again. Use it if a member's data directory may have leaked, after
   * removing that member. On BFT, signing keys stay valid, and so do invites while signatures are required.
   */
  replaceAuthority(options?: RequestOptions): Promise<void>
  /**
   * Requires encryption on all members, or allows unencrypted connections again. Throws `Conflict` while a member is
   * connected without encryption.
   */
  require(isRequired: boolean, options?: RequestOptions): Promise<void>
}
