/**
 * What compiles and runs WebAssembly, as a port: the part of the global `WebAssembly` that deployed programs need. It only ever gets
 * modules that were checked before, so whatever it throws besides a trap is a failure of this machine and not of the module.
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
  /** Compiles apart from the caller's thread. */
  compile(bytes: Uint8Array<ArrayBuffer>): Promise<object>
}
