/**
 * Generates the API reference from the doc comments, after building the package:
 *
 *   npm run docs:api [-- --check]
 *
 * With `--check` it changes no page, and fails if one is out of date.
 */
import { existsSync, readFileSync, readdirSync, rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { writeAtomically } from '../files.ts'
import { buildPackage } from '../package.ts'
import { renderPages } from './pages.ts'
import { readApi } from './read.ts'

const folder = 'docs/reference/api'

const option = process.argv.slice(2).join(' ')
if (option !== '' && option !== '--check') {
  process.stderr.write('usage: npm run docs:api [-- --check]\n')
  process.exit(option === '--help' ? 0 : 2)
}

process.chdir(fileURLToPath(new URL('../..', import.meta.url)))
await buildPackage()
const pages = renderPages(await readApi('.'))
const present = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith('.md')) : []

for (const name of new Set([...pages.keys(), ...present])) {
  const path = `${folder}/${name}`
  const text = pages.get(name)
  if (present.includes(name) && readFileSync(path, 'utf8') === text) continue
  if (option === '--check') {
    process.stderr.write(`${path} is out of date: run "npm run docs:api"\n`)
    process.exitCode = 1
  } else if (text === undefined) rmSync(path)
  else writeAtomically(path, Buffer.from(text))
}
