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
}
