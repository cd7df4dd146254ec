/** The entry to the code that keeps users' programs deterministic, and keeps their loops and errors away from the process. */
export { guardModuleExports } from './guards/module-exports.ts'
export { withOutputRepair } from './interrupter/output-repair.ts'
export { processInterrupter } from './interrupter/process-interrupter.ts'
export { guardOf } from './method-guard.ts'
export { LazyInterrupter } from './interrupter/lazy-interrupter.ts'
