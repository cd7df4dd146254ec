/** Settings as users see them. */
import type { RequestOptions } from '../../../api/index.ts'
import type { ConfigSource } from '../config/source.ts'

/** A version of the settings, as it is listed. */
export interface SettingsVersion {
  readonly version: number
  /** Wall time of whoever made the change, in milliseconds since 1970. */
  readonly atMs: number
  /** What differs from the version before, as in `db.url`. */
  readonly paths: readonly string[]
}

/** The version that a change has made, or the present one if nothing has changed. */
export interface SettingsChange {
  readonly version: number
}

/**
 * Settings of an app that lie in the cluster. They are a source for `app.config`, which follows them. Values are those of JSON, and bytes.
 * All calls throw what the store throws, for example `PermissionDenied`.
 */
export interface Settings extends ConfigSource {
  /** The value at a path such as `db.url`, or all settings; undefined if there is none. */
  get<T = unknown>(path?: string, options?: RequestOptions): Promise<T | undefined>
  /**
   * Writes a value. With `secret`, it is encrypted before it leaves this process, and only who may read the settings of the namespace can
   * read it. Throws `EncryptionRequired` for a secret on a cluster without an authority, `LimitExceeded` beyond 512 KiB in all.
   */
  set(path: string, value: unknown, options?: SetOptions): Promise<SettingsChange>
  /** Deletes the value at a path, with all below it. */
  delete(path: string, options?: RequestOptions): Promise<SettingsChange>
  /** The last 100 versions, newest first. */
  versions(options?: RequestOptions): Promise<readonly SettingsVersion[]>
  /** Writes the settings as they were at a version, as a new version. Throws `NotFound` if it is not kept any more. */
  rollback(version: number, options?: RequestOptions): Promise<SettingsChange>
}

/** Options of {@link Settings.set}. */
export interface SetOptions extends RequestOptions {
  readonly secret?: boolean | undefined
}
