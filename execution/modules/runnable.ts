/** A module that is ready to be called, as the machine knows it. `wasm/` makes them, and is loaded only where there are modules. */
import type { ViewBase, ViewTimes } from '../user-programs/transaction.ts'

/** A program within a machine. It stays the same object from call to call. */
export interface RunPlace {
  readonly name: string
  readonly base: ViewBase
  /** Gets what the module prints; must not throw. */
  readonly print: ((text: string) => void) | undefined
}

/** A compiled module with its instance. */
export interface Runnable {
  /** The fuel of the last call. */
  readonly spent: number
  /** The code with which the last call has failed. */
  readonly failure: string | undefined
  /**
   * Runs a method, commits it if it has succeeded, and gives its result; undefined for no such method.
   * Throws `HostFailed`, `StateDamaged`.
   */
  run(place: RunPlace, method: string, args: Uint8Array, times: ViewTimes, isQuery: boolean): Uint8Array | undefined
}
