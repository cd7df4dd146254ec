/** What the bundler puts into each entry. */
import type { Modules } from '../proof.ts'

declare const MODULES: Modules

export const modules: Modules = MODULES
