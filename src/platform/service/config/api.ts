/** Configurations as users see them. */
import type { Schema } from '../definition/contract.ts'
import type { ConfigSource } from './source.ts'

/** Options of `app.config`. */
export interface ConfigOptions<T> {
  /** What the merged values must be. Without it they are taken as they come, and variables and keys are texts. */
  readonly schema?: Schema<unknown, T> | undefined
  /** Merged field by field; later ones count before earlier ones. Default: the app's settings, then `env()`. */
  readonly sources?: readonly ConfigSource[] | undefined
}

/**
 * A configuration that follows its sources. Iterating gives the present value, then always the latest one: a slow reader skips what is
 * outdated. The iteration ends when the configuration or its app is closed.
 */
export interface Config<T> extends AsyncIterable<T>, AsyncDisposable {
  /** The last value that the schema has accepted. */
  readonly value: T
  /** Follows the sources no longer. The app does this at its end. */
  close(): Promise<void>
}
