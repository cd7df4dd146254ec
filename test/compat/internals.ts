/** Loads code that a packed release does not export, whether the release is bundled or not. */
import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

/** Loads the value that {@link moduleWith} finds. */
export async function loadInternal(folder: string, file: string, name: string) {
  return (await import(moduleWith(folder, file, name)))[name]
}

/**
 * The URL of a module that exports `name`, in the package in `folder`. Up to 0.3.0 that is `file`, below `dist`. In a bundled package it is
 * the file that declares the name, or a copy of it with one more export, so the release's own files stay as they were packed.
 */
export function moduleWith(folder: string, file: string, name: string): string {
  const dist = join(folder, 'dist')
  if (!existsSync(join(dist, 'chunks'))) return pathToFileURL(join(dist, file)).href
  const path = fileThatDeclares(dist, name)
  const code = readFileSync(path, 'utf8')
  if (new RegExp(`^export \\{.* ${name}(,| \\})`, 'm').test(code)) return pathToFileURL(path).href
  const copy = `${path}.${name}.mjs`
  // Another process may be loading the same copy.
  const partial = `${copy}.${randomUUID()}`
  writeFileSync(partial, `${code}\nexport { ${name} }\n`)
  renameSync(partial, copy)
  return pathToFileURL(copy).href
}

function fileThatDeclares(dist: string, name: string): string {
  const declaration = new RegExp(`^(const|var|function|async function) ${name}[ (]`, 'm')
  const paths = readdirSync(dist, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.js') && !file.startsWith('browser'))
    .map((file) => join(dist, file))
    .filter((path) => declaration.test(readFileSync(path, 'utf8')))
  if (paths.length !== 1) throw new Error(`${paths.length} files in ${dist} declare ${name}, instead of one`)
  return paths[0]
}
