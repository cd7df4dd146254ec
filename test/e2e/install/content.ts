/** Finds broken references in an installed package: links in Markdown pages, source maps, and their sources. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Links of pages to files that are not there, as `PAGE: TARGET`. */
export function brokenLinks(installed: string, files: readonly string[]): string[] {
  const present = new Set(files)
  return files
    .filter((file) => file.endsWith('.md'))
    .flatMap((page) =>
      [...readFileSync(join(installed, page), 'utf8').matchAll(/\]\((?!https?:|#|mailto:)([^)#\s]+)/g)].flatMap(
        ([, target = '']) => (present.has(join(page, '..', target)) ? [] : [`${page}: ${target}`]),
      ),
    )
}

/** Files whose last line names a source map that is not there. */
export function danglingMaps(installed: string, files: readonly string[]): string[] {
  const present = new Set(files)
  return files.filter((file) => {
    if (!/\.(?:js|ts)$/.test(file)) return false
    const [, map] = /^\/\/# sourceMappingURL=(\S+)\s*$/m.exec(readFileSync(join(installed, file), 'utf8')) ?? []
    return map !== undefined && !present.has(join(file, '..', map))
  })
}

/** The files that a source map or declaration map leads to, relative to the package. */
export function sourcesOf(installed: string, map: string): string[] {
  const { sources } = JSON.parse(readFileSync(join(installed, map), 'utf8')) as { sources: string[] }
  return sources.map((source) => join(map, '..', source))
}

/** Sources that a map leads to and that are not there, as `MAP: SOURCE`. */
export function missingSources(installed: string, files: readonly string[]): string[] {
  const present = new Set(files)
  return files
    .filter((file) => file.endsWith('.map'))
    .flatMap((map) => sourcesOf(installed, map).flatMap((source) => (present.has(source) ? [] : [`${map}: ${source}`])))
}
