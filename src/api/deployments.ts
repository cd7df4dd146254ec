/** Deployed programs: state code as WebAssembly, which comes into a running cluster through the log. */
import type { RequestOptions } from './engine.ts'

/** What a module is found to be. */
export interface ModuleFacts {
  /** Its size without custom sections, which are not stored. */
  readonly bytes: number
  /** In the order of its exports. */
  readonly methods: readonly string[]
}

/** The version of a deployed program that is in force. */
export interface DeployedProgram extends ModuleFacts {
  readonly name: string
  /** From 1; each deploy and each rollback takes the next. */
  readonly version: number
  /** The version that has brought the module: another one than `version` after a rollback. */
  readonly origin: number
}

/**
 * The part of `admin` that is about deployed programs. A change needs write permission on the program, and read and write permission on
 * all keys that begin with `NAME/`. All throw `UnknownProgram` while a member lacks flag 8, and `ProtocolMismatch` on BFT.
 */
export interface Deployments {
  /**
   * Makes the bytes of a `.wasm` file the next version of a program, and resolves once that is in force. The deadline is 60,000 ms unless
   * another is given. Throws `InvalidModule`; `InvalidArgument` for a bad name or that of a program in code; `LimitExceeded`.
   */
  deployProgram(name: string, module: Uint8Array, options?: RequestOptions): Promise<DeployedProgram>
  /** As {@link deployProgram}, but ends before the log. */
  checkProgram(name: string, module: Uint8Array, options?: RequestOptions): Promise<ModuleFacts>
  /** Goes back to the previous module, as a new version. Throws `UnknownProgram`; `NotFound` if there is no earlier one. */
  rollbackProgram(name: string, options?: RequestOptions): Promise<DeployedProgram>
  /** Removes a program with its modules. Its keys stay. Throws `UnknownProgram`. */
  removeProgram(name: string, options?: RequestOptions): Promise<void>
  /** In the order of names. Any user may ask. */
  listPrograms(options?: RequestOptions): Promise<readonly DeployedProgram[]>
}
