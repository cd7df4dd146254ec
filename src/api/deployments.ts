/**
 * The public API for deployed programs: state machine code in WebAssembly, installed in a running cluster through the
 * log.
 */
import type { RequestOptions } from './engine.ts'

/** The result of validating a WebAssembly module. */
export interface ModuleFacts {
  /** Its size without custom sections, which are not stored. */
  readonly bytes: number
  /** The names of the module's methods, in export order. */
  readonly methods: readonly string[]
  /** What may make the module misbehave, with the remedy. Only a deploy or a check that found something has it. */
  readonly warnings?: readonly string[]
}

/** The active version of a deployed program. */
export interface DeployedProgram extends ModuleFacts {
  readonly name: string
  /** Starts at 1 and increases with each deploy and each rollback. */
  readonly version: number
  /** The version at which the module was deployed. Differs from `version` after a rollback. */
  readonly origin: number
}

/**
 * The methods of `admin` that manage deployed programs. A change requires write permission on the program, and read and
 * write permission on the key prefix `NAME/`. All methods throw `UnknownProgram` unless every member runs WebAssembly.
 */
export interface Deployments {
  /**
   * Deploys the contents of a `.wasm` file as the next version of a program, and resolves once that version is active.
   * The default timeout is 60,000 ms. Throws `InvalidModule`, `LimitExceeded`, and `InvalidArgument` if the name is
   * invalid or belongs to a program registered in code.
   */
  deployProgram(name: string, module: Uint8Array, options?: RequestOptions): Promise<DeployedProgram>
  /** A dry run of {@link deployProgram}: validates the module, but writes nothing to the log. */
  checkProgram(name: string, module: Uint8Array, options?: RequestOptions): Promise<ModuleFacts>
  /**
   * Restores the previous module as a new version. Throws `UnknownProgram`, and `NotFound` if there is no previous
   * module.
   */
  rollbackProgram(name: string, options?: RequestOptions): Promise<DeployedProgram>
  /** Removes a program and its modules, but keeps its keys. Throws `UnknownProgram`. */
  removeProgram(name: string, options?: RequestOptions): Promise<void>
  /** Lists the deployed programs, sorted by name. Available to every user. */
  listPrograms(options?: RequestOptions): Promise<readonly DeployedProgram[]>
}
