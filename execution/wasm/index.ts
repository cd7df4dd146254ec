/** The runtime of WebAssembly programs, as other folders import it. Users get only what `public.ts` lists. */
export { hostFailed } from './instance.ts'
export { checked, moduleMaker, started } from './prepare.ts'
export type { CheckedModule } from './prepare.ts'
export type { Sliced } from './rewrite.ts'
export type { Runnable } from '../modules/runnable.ts'
