/** Finds broken references in an installed package: links in Markdown pages, source maps, and export conditions. */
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

/** The targets of `exports` and `bin` in the manifest that are not there. */
export function missingTargets(installed: string, files: readonly string[]): string[] {
  const { exports, bin } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))
  const targetsOf = (value: string | object): string[] =>
    typeof value === 'string' ? [value] : Object.values(value).flatMap(targetsOf)
  return targetsOf([exports, bin]).filter((target) => !files.includes(join(target)))
}
