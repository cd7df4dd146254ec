/**
 * The entry point `nitrostate/execution/wasm`, which validates, instruments and runs deployed WebAssembly programs. A
 * node loads it when it meets its first module.
 */
export { hostFailed } from './instance.ts'
export { checked, moduleMaker, started } from './prepare.ts'
export type { CheckedModule } from './prepare.ts'
export type { Sliced } from './rewrite.ts'
export type { Runnable } from '../modules/runnable.ts'
