/** Resolves the package's exports from its entry points to the files that declare them. */
import { dirname, join } from 'node:path'
import { exportedSources } from '../scripts/entries.ts'
import { readSource, root } from './sources.ts'

/** Where an exported symbol is declared. */
export interface Declared {
  readonly path: string
  readonly name: string
}

const declaration =
  /^export (?:declare )?(?:abstract )?(?:async )?(?:function\*?|class|const|let|interface|type|enum) (\w+)/gm
const passedOn = /^export (?:type )?(?:\*|\{([^}]*)\}) from '(\.[^']+)'/gm

/** The symbols that a file exports, by the names that it gives them. */
export function exportsOf(path: string): Map<string, Declared> {
  const { text } = readSource(path)
  const found = new Map([...text.matchAll(declaration)].map(([, name = '']) => [name, { path, name }]))
  for (const [, list, from = ''] of text.matchAll(passedOn)) {
    const others = exportsOf(join(dirname(path), from))
    if (list === undefined) for (const [name, declared] of others) found.set(name, declared)
    for (const item of list?.split(',') ?? []) {
      const [name, as = name] = item
        .trim()
        .replace(/^type /, '')
        .split(' as ')
      const declared = others.get(name ?? '')
      if (declared !== undefined && as !== undefined) found.set(as, declared)
    }
  }
  return found
}

/** The declarations of everything that users can import. */
export function exportedByPackage(): Declared[] {
  const entries = Object.values(exportedSources(root, 'node'))
  const all = entries.flatMap((entry) => [...exportsOf(join(entry)).values()])
  return [...new Map(all.map((one) => [`${one.path} ${one.name}`, one])).values()]
}
