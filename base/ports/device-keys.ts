/** The port for the key with which a device logs in. The private key can sign but cannot be exported. */

/** A P-256 key pair whose private key cannot be exported. */
export interface DeviceKey {
  /** 64 bytes: the coordinates x and y of the public point. */
  readonly publicKey: Uint8Array
  /** Signs with ES256 (RFC 7518). Returns 64 bytes: r and s. */
  sign(message: Uint8Array): Promise<Uint8Array>
}

/** The store of a device's key. */
export interface DeviceKeys {
  /** Returns the device's key, and generates it on first use. All callers get the same key. */
  key(): Promise<DeviceKey>
  /**
   * Returns the text that {@link saveEnrolment} has stored, if any. A client that verifies keeps its user, its cluster's
   * id and the newest epoch there. Without these two methods it needs `verify.clusterId`, or its invite, each time.
   */
  loadEnrolment?(): Promise<string | undefined>
  saveEnrolment?(text: string): Promise<void>
}
