/**
 * The entry point `nitrostate/execution/wasm`, which validates, instruments and runs deployed WebAssembly programs. A
 * node loads it when it meets its first module.
 */
export { checked, hostFailed, moduleMaker, started } from './index.ts'
export type { CheckedModule, Runnable, Sliced } from './index.ts'
