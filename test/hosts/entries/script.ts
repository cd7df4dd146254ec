/** Runs the cross-runtime determinism check as a script. */
import { prove } from '../proof.ts'
import { modules } from './injected-modules.ts'

process.stdout.write(JSON.stringify(prove(modules)))
