/**
 * The port for a value that propagates through asynchronous calls, like Node's `AsyncLocalStorage`. It identifies on
 * whose behalf code runs. Only some runtimes support this.
 */

export interface AsyncContext {
  /** Runs `body`. Inside `body`, and in everything that it starts, `get` returns `value`. */
  run<T>(value: unknown, body: () => T): T
  /** The value of the innermost enclosing `run`; undefined outside of any, or if the platform can't tell. */
  get(): unknown
}
