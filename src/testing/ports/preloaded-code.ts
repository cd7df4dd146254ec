/**
 * Preloads, for virtual clusters, the code that a node normally imports on demand. Virtual time would run on while an
 * `import()` takes real time.
 */
import type { CodeLoaders } from '../../replica/index.ts'
import * as modules from '../../replica/modules/index.ts'
import * as simplex from '../../replica/simplex/index.ts'

export const preloadedCode: CodeLoaders = {
  loadSimplex: () => Promise.resolve(simplex),
  loadModules: () => Promise.resolve(modules),
}
