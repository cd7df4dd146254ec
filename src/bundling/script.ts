/** The script of the dashboard: one file, as small as it can safely be made. */
import { isAbsolute, join, relative } from 'node:path'
import { rolldown } from 'rolldown'
import { minifySync } from 'rolldown/utils'
import { innerNames, platformNames, quotedNames, withNumberedPrivates } from './names.ts'
import { shaken } from './shake.ts'
import { unreached, without } from './unreached.ts'

export interface Script {
  readonly code: string
  /** All that was read for it, relative to the root. */
  readonly sources: readonly string[]
  /** Those of which something is in it. */
  readonly held: readonly string[]
}

/** What the pages never load: they keep no documents on the device. */
const neverLoaded = /\/upkeep\.ts$/
/** Modules that exchange bytes with the world, and no names. */
const sealed = /^crdt\//

export async function scriptOf(root: string, entry: string): Promise<Script> {
  const sources: string[] = []
  const quoted = quotedNames(['base', 'crdt', 'execution', 'net', 'src'].map((folder) => join(root, folder)))
  const transform = (code: string, path: string): string => {
    if (isAbsolute(path)) sources.push(relative(root, path))
    if (!/\.tsx?$/.test(path)) return code
    const names = unreached[relative(root, path)]
    const rest = names === undefined ? code : without(names, path, code)
    return withAllLoaded(rest.includes('private ') ? withNumberedPrivates(path, rest, quoted) : rest)
  }
  const bundle = await rolldown({
    cwd: root,
    input: entry,
    platform: 'browser',
    external: neverLoaded,
    // The JSX that the compiler checks would write out the word `children` for each element.
    transform: {
      target: 'es2022',
      jsx: { runtime: 'classic', pragma: 'h', pragmaFrag: 'Fragment' },
      inject: { h: ['preact', 'h'], Fragment: ['preact', 'Fragment'] },
    },
    tsconfig: false,
    optimization: { inlineConst: true },
    plugins: [{ name: 'dashboard', transform }],
    onLog: (level, log, usual) => usual(level === 'warn' && log.code !== 'PLUGIN_TIMINGS' ? 'error' : level, log),
  })
  const { output } = await bundle.generate({ format: 'esm', codeSplitting: false, comments: false })
  await bundle.close()
  const modules = Object.entries(output[0].modules).map(([path, { code }]) => ({ path: relative(root, path), code }))
  const open = modules.flatMap(({ path, code }) => (sealed.test(path) ? [] : (code ?? []))).join('\n')
  const outside = platformNames()
  const code = shaken(output[0].code, outside)
  const names = innerNames(code, open, outside)
  const include = new RegExp(`^(?:${names.join('|').replaceAll('$', String.raw`\$`)})$`)
  const small = minifySync('app.js', code, { module: true, compress: { target: 'es2022' }, mangleProps: { include } })
  if (small.errors[0] !== undefined) throw new Error(small.errors[0].message)
  return { code: small.code, sources, held: modules.flatMap(({ path, code }) => (code ? [path] : [])) }
}

/** Imports at once what a module would load later. In one file that saves nothing, and would wrap each module in a function. */
function withAllLoaded(code: string): string {
  const imports: string[] = []
  const rest = code.replaceAll(/(?<!typeof )\bimport\(('\.[^']+\.ts')\)/g, (call, quoted: string) => {
    if (neverLoaded.test(quoted.slice(1, -1))) return call
    imports.push(`import * as $loaded${imports.length} from ${quoted}`)
    return `Promise.resolve($loaded${imports.length - 1})`
  })
  return [rest, ...imports].join('\n')
}
