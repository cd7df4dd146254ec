/**
 * Chooses the declarations that are packed. The compiler writes one for each source, because the project's other folders
 * are checked against them, but a user's compiler loads only those that an entry point leads to.
 */
import { existsSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { exportedSources } from './entries.ts'

/** A comment may match too, which at worst packs a further file. */
const relativeImport = /\b(?:from |import |import\()['"](\.[^'"]*)\.[jt]s['"]/g

/** The text of an `.npmignore` for `dist/`. */
export function ignoreUnreachable(): string {
  const sources = [exportedSources('.', 'node'), exportedSources('.', 'browser')].flatMap((one) => Object.values(one))
  const reached = new Set(sources.map((source) => posix.normalize(source.replace(/ts$/, 'd.ts'))))
  for (const path of reached) {
    for (const [, target] of readFileSync(`dist/${path}`, 'utf8').matchAll(relativeImport)) {
      const imported = posix.join(posix.dirname(path), `${target}.d.ts`)
      if (existsSync(`dist/${imported}`)) reached.add(imported)
    }
  }
  return ['*.d.ts', ...Array.from(reached, (path) => `!/${path}`).toSorted(), ''].join('\n')
}
