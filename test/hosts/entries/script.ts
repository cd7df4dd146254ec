/** The proof for hosts that run files. */
import { prove } from '../proof.ts'
import { modules } from './given.ts'

process.stdout.write(JSON.stringify(prove(modules)))
