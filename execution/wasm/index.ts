/** What runs deployed programs: `nitrostate/execution/wasm`. A node loads it with the first module. */
export { hostFailed } from './instance.ts'
export { checked, moduleMaker, started } from './preparing.ts'
export type { CheckedModule } from './preparing.ts'
export type { Sliced } from './rewrite.ts'
export type { Runnable } from '../modules/runnable.ts'
