/** Runs the cross-runtime determinism check in a web page. */
import { prove } from '../proof.ts'
import { modules } from './injected-modules.ts'

await fetch('/result', { method: 'POST', body: JSON.stringify(prove(modules)) })
