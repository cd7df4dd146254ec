/** The interface by which a client that verifies gets its user's key, and keeps what it has learned about the cluster. */
import { NitroError, isBytes } from '../../../base/index.ts'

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

/** Returns what {@link Signer.sign} has returned. Throws `InvalidArgument` if it has another form, such as the DER of a key service. */
export function checkSignature(signature: unknown): Uint8Array {
  if (!isBytes(signature)) throw new NitroError('InvalidArgument', 'sign must return a Uint8Array')
  if (signature.length === 64) return signature
  const message = `sign returned ${signature.length} bytes; it must return r and s in 64 bytes (IEEE P1363, not DER)`
  throw new NitroError('InvalidArgument', message)
}
