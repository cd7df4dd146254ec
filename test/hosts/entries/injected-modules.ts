/** The WebAssembly modules that the bundler injects into each entry point of the cross-runtime check. */
import type { Modules } from '../proof.ts'

declare const MODULES: Modules

export const modules: Modules = MODULES
