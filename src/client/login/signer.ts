/** The interface by which a client that verifies gets its user's key, and keeps what it has learned about the cluster. */

/** Signs the commands of one user. */
export interface Signer {
  readonly user: string
  /** 64 bytes: the coordinates x and y of a P-256 point. */
  readonly publicKey: Uint8Array
  /** Signs with ES256 (RFC 7518). Returns 64 bytes: r and s. */
  sign(message: Uint8Array): Promise<Uint8Array>
  /** The id of the cluster that knows the key, if it was stored with the key. */
  readonly clusterId?: Uint8Array | undefined
  /** The newest epoch of that cluster's members that is known. */
  readonly epoch?: number | undefined
  /** Stores a newer epoch, and the addresses of its members, for the next process. */
  remember?(known: { readonly epoch: number; readonly endpoints?: readonly string[] | undefined }): Promise<void>
  /** The key is that of an invite, so it can do nothing but redeem it. */
  readonly isInvite?: boolean | undefined
}
