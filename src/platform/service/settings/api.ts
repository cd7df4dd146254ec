/** The public types of `app.settings()`: versioned settings and secrets stored in the cluster. */
import type { RequestOptions } from '../../../api/index.ts'
import type { ConfigSource } from '../config/source.ts'

/** A version of the settings, as it is listed. */
export interface SettingsVersion {
  readonly version: number
  /** When the change was made, by the writer's clock, in milliseconds since 1970. */
  readonly atMs: number
  /** The paths that changed in this version, such as `db.url`. */
  readonly paths: readonly string[]
}

/** The new version after a change, or the current version if nothing changed. */
export interface SettingsChange {
  readonly version: number
}

/**
 * An app's settings, stored in the cluster. They can also be used as a source for `app.config`. Values are JSON values
 * or bytes. Every method can throw the errors of the store, such as `PermissionDenied`.
 */
export interface Settings extends ConfigSource {
  /**
   * Returns the value at a path such as `db.url`, or all settings without a path. Returns undefined if there is no
   * value.
   */
  get<T = unknown>(path?: string, options?: RequestOptions): Promise<T | undefined>
  /**
   * Writes a value. With `secret`, the value is encrypted before it leaves this process, and only users with read
   * access to the namespace can decrypt it. Throws `EncryptionRequired` for a secret if the cluster has no certificate
   * authority, and `LimitExceeded` if all settings together exceed 512 KiB. Secrets survive a rotation of the
   * authority, but must be set again after its replacement.
   */
  set(path: string, value: unknown, options?: SetOptions): Promise<SettingsChange>
  /** Deletes the value at a path, with all below it. */
  delete(path: string, options?: RequestOptions): Promise<SettingsChange>
  /** The last 100 versions, newest first. */
  versions(options?: RequestOptions): Promise<readonly SettingsVersion[]>
  /** Restores an earlier version as a new version. Throws `NotFound` if that version is no longer retained. */
  rollback(version: number, options?: RequestOptions): Promise<SettingsChange>
}

/** Options of {@link Settings.set}. */
export interface SetOptions extends RequestOptions {
  /** Whether to encrypt the value. If this is left out, a value that would replace a secret throws `InvalidArgument`. */
  readonly secret?: boolean | undefined
}
