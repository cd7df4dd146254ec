/** What a client tells its application when changes of a document are at risk, and no receipt or `refused` event says so. */
import type { DocumentValues } from './documents.ts'

/** The argument of the option `onWarning` of `connect`. */
export interface DocumentWarning {
  /** The key of the document, which need not be open. */
  readonly key: string
  /**
   * - `clock`: this device's clock is ahead, so its changes get a corrected time.
   * - `dropped`: changes of other writers were removed from the local copy, because the cluster cannot take them.
   * - `restored`: the cluster was restored from a backup, and cannot take back the newer changes that this device has.
   * - `unsent`: changes cannot be sent or received until the application acts; the error says why.
   * - `storage`: this device could not write changes to its storage, or cannot read them any more.
   */
  readonly reason: 'clock' | 'dropped' | 'restored' | 'unsent' | 'storage'
  readonly error: Error
  /** With `dropped` and `restored`, and for a document that was closed unsaved: the document as it was with those changes. */
  readonly copy?: DocumentValues | undefined
}
