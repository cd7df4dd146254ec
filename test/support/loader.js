/**
 * With `node --import` of this file, sources run as Node's own modules, and are compiled once for all processes. Vite's runner reaches
 * every import through a getter, and tsx names every closure when it is made: either makes the clusters of the tests slower.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import module from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { threadId } from 'node:worker_threads'
import { transformSync, version } from 'esbuild'

/** @type {import('esbuild').TransformOptions} */
const settings = {
  format: 'esm',
  target: 'node26',
  sourcemap: 'inline',
  sourcesContent: false,
  jsx: 'automatic',
  jsxImportSource: 'preact',
  tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
}
const recipe = JSON.stringify([version, settings])

const cache = fileURLToPath(new URL('../../node_modules/.cache/nitrostate-tests', import.meta.url))
mkdirSync(cache, { recursive: true })

const mutant = process.env['NITROSTATE_MUTANT']
/**
 * The sources that a mutant replaces, by their paths (`test/sim/mutants/test-judge.ts`).
 * @type {unknown}
 */
const replaced = mutant === undefined ? {} : JSON.parse(readFileSync(mutant, 'utf8'))

/** @param {string} path */
function compiled(path) {
  const text = String(Reflect.get(Object(replaced), path) ?? readFileSync(path, 'utf8'))
  const kept = join(cache, createHash('sha1').update(`${recipe}\0${path}\0${text}`).digest('hex'))
  if (existsSync(kept)) return readFileSync(kept, 'utf8')
  const { code } = transformSync(text, { ...settings, loader: path.endsWith('.tsx') ? 'tsx' : 'ts', sourcefile: path })
  // Other processes read the cache meanwhile.
  const part = `${kept}.${process.pid}.${threadId}`
  writeFileSync(part, code)
  try {
    renameSync(part, kept)
  } catch (error) {
    // Windows does not replace a file that another process has written first and is reading.
    if (!existsSync(kept)) throw error
  }
  return code
}

/** @type {import('node:module').LoadHookSync} */
const load = (url, context, next) => {
  if (!/^file:[^?]*\.tsx?(?:\?|$)/.test(url)) return next(url, context)
  return { format: 'module', source: compiled(fileURLToPath(url)), shortCircuit: true }
}

module.registerHooks({ load })
