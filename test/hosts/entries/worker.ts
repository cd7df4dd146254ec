/** Runs the cross-runtime determinism check in a workerd worker, once per request. */
import { prove } from '../proof.ts'
import { modules } from './injected-modules.ts'

export const proving = { fetch: (): Response => Response.json(prove(modules)) }
