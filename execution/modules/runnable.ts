/**
 * The interface through which the state machine calls a compiled WebAssembly module. `wasm/` implements it, and is
 * loaded only when modules are used.
 */
import type { ViewBase, ViewTimes } from '../user-programs/transaction.ts'

/** The environment of one deployed program in one machine. The same object is passed to every call. */
export interface RunContext {
  readonly name: string
  readonly base: ViewBase
  /** Receives the module's output. Must not throw. */
  readonly print: ((text: string) => void) | undefined
}

/** A compiled module with its instance. */
export interface Runnable {
  /** The fuel of the last call. */
  readonly spent: number
  /** The code with which the last call has failed. */
  readonly failure: string | undefined
  /**
   * Runs a method, commits it if it has succeeded, and returns its result; undefined for no such method. Throws
   * `HostFailed`, `StateDamaged`.
   */
  run(
    context: RunContext,
    method: string,
    args: Uint8Array,
    times: ViewTimes,
    isQuery: boolean,
    fuel?: number,
  ): Uint8Array | undefined
}
