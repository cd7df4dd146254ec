/**
 * With `node --import` of this file, sources run as Node's own modules. Vite's runner reaches every import through a getter, and tsx
 * names every closure when it is made: either makes the simulated clusters of the tests slower than the product is.
 */
import module from 'node:module'
import { load } from './compile.js'

/**
 * Node 20 has no `registerHooks`, and runs hooks in a thread of their own.
 * @type {typeof module & { registerHooks?: (hooks: { load: typeof load }) => unknown }}
 */
const { register, registerHooks } = module
if (registerHooks === undefined) register('./compile.js', import.meta.url)
else registerHooks({ load })
