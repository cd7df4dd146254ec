/**
 * With `node --import` of this file, sources run as Node's own modules. Vite's runner reaches every import through a getter, and tsx
 * names every closure when it is made: either makes the simulated clusters of the tests much slower than the product is.
 */
import module from 'node:module'
import { cache, load } from './compile.js'

module.enableCompileCache?.(cache)
process.setSourceMapsEnabled(true)
if (module.registerHooks === undefined) module.register('./compile.js', import.meta.url)
else module.registerHooks({ load })
