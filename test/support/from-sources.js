/**
 * With `node --import` of this file, the project's own imports of `nitrostate` get the sources, and need no build. An export
 * condition cannot do that, because the package has no sources for it to point to.
 */
import { readFileSync } from 'node:fs'
import module from 'node:module'

const root = new URL('../../', import.meta.url).href
/** @type {(text: string) => { exports: Record<string, { default?: string }> }} */
const parseManifest = JSON.parse
const { exports } = parseManifest(readFileSync(new URL('package.json', root), 'utf8'))

/** @type {import('node:module').ResolveHookSync} */
const resolve = (specifier, context, next) => {
  const isOwn = /^nitrostate(?:\/|$)/.test(specifier) && context.parentURL?.startsWith(root) === true
  const built = isOwn ? exports[specifier.replace('nitrostate', '.')]?.default : undefined
  return next(built === undefined ? specifier : built.replace(/^\.\/dist\/(.*)\.js$/, `${root}$1.ts`), context)
}

module.registerHooks({ resolve })
