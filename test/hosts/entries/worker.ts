/** The proof in a worker, which runs it for each request. */
import { prove } from '../proof.ts'
import { modules } from './given.ts'

export const proving = { fetch: (): Response => Response.json(prove(modules)) }
