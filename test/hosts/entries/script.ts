/** Runs the cross-runtime determinism check as a script. */
import { prove } from '../proof.ts'
import { modules } from './given.ts'

process.stdout.write(JSON.stringify(prove(modules)))
