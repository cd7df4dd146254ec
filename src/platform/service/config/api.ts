/** The public types of `app.config()`, which provides a validated configuration that updates while the app runs. */
import type { Schema } from '../definition/contract.ts'
import type { ConfigSource } from './source.ts'

/** Options of `app.config`. */
export interface ConfigOptions<T> {
  /**
   * Validates and converts the merged values. A string that the schema rejects is parsed as JSON. A boolean may also be
   * `1`, `yes` or `on`, and `0`, `no` or `off`.
   *
   * Without a schema, a string is converted to the type of its default, which is the field's value in the first source that has types.
   * A variable or key that does not fit that type is refused. One without a default stays a string, but is refused if it means false.
   */
  readonly schema?: Schema<unknown, T> | undefined
  /**
   * The sources, merged field by field. Later sources override earlier ones. Default: the app's settings if it has a
   * cluster, then `env()`. Lists are replaced as a whole.
   */
  readonly sources?: readonly ConfigSource[] | undefined
}

/**
 * A configuration that updates when its sources change. Iterating yields the current value and then each new one. A
 * slow reader skips to the latest value. The iteration ends when the configuration or its app is closed.
 */
export interface Config<T> extends AsyncIterable<T>, AsyncDisposable {
  /** The last value that the schema has accepted. */
  readonly value: T
  /** Stops watching the sources. The app does this automatically when it closes. */
  close(): Promise<void>
}
