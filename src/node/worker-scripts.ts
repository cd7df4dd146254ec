/**
 * Finds the scripts of worker threads. Sources find them beside this file. A bundle, the package's own or a user's, takes
 * them from the installed package.
 *
 * Bundlers rewrite `new URL(path, import.meta.url)`, and follow the paths that are given to imported functions of Node.
 * This file uses neither.
 */
import { version } from '../../base/index.ts'

/** The URL or path of this file, or of the bundle that holds it. A CommonJS bundle has an empty `import.meta`. */
const commonJsFile = typeof __filename === 'string' ? __filename : ''
const location = (import.meta.url as string | undefined) ?? commonJsFile
const ownName = /(?<=\/src\/)node\/worker-scripts(\.[jt]s)(?:\?.*)?$/

/** Whether the package runs from its TypeScript sources. */
export const isSource: boolean = ownName.exec(location)?.[1] === '.ts'

/** `path` is relative to `src/`, without an extension. Throws an error that says what to configure. */
export function findScript(path: string): URL {
  const exists = (file: URL | undefined): file is URL =>
    file !== undefined && process.getBuiltinModule('node:fs').existsSync(file)
  const own = ownName.test(location) ? new URL(location.replace(ownName, `${path}$1`), 'file:') : undefined
  if (exists(own)) return own
  // webpack fixes `import.meta.url` when it builds, and the application may have moved since.
  const installed = [location, commonJsFile].map((from) => installedScript(path, from)).find(exists)
  if (installed !== undefined) return installed
  throw new Error(
    `its script is missing; install nitrostate ${version} beside the bundle, or mark the package nitrostate as external`,
  )
}

/** Another version does not count, because the messages between threads may differ. */
function installedScript(path: string, from: string): URL | undefined {
  try {
    const load = process.getBuiltinModule('node:module').createRequire(from)
    const manifest = load.resolve('nitrostate/package.json')
    if ((load(manifest) as { readonly version?: unknown }).version !== version) return undefined
    return new URL(`dist/src/${path}.js`, process.getBuiltinModule('node:url').pathToFileURL(manifest))
  } catch {
    return undefined
  }
}
