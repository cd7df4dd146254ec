/**
 * The port for compiling and running WebAssembly: the subset of the global `WebAssembly` that deployed programs need.
 * It only receives validated modules, so any exception other than a trap is a failure of the host, not of the module.
 */

/** A function that a module imports or exports. Arguments and results of 64 bits are bigints. */
export type WasmFunction = (...args: never[]) => unknown

/** A running module. Its exports are functions, and memories with their `buffer`. */
export interface WasmInstance {
  readonly exports: Readonly<Record<string, unknown>>
}

/** A compiled module is opaque. */
export interface Wasm {
  readonly Module: new (bytes: Uint8Array<ArrayBuffer>) => object
  readonly Instance: new (module: object, imports: Record<string, Record<string, WasmFunction>>) => WasmInstance
  readonly Memory: new (size: { initial: number; maximum: number }) => object
  /** The class of traps. */
  readonly RuntimeError: abstract new () => Error
  /** Compiles off the caller's thread. */
  compile(bytes: Uint8Array<ArrayBuffer>): Promise<object>
}
