/** Finds the user docs of a release, and the names that they show. Only those names are promised to programs and scripts. */
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'

/** The README, the guides and the hand-written reference pages. Their code counts, also within sentences. */
const userPage = /^(?:README\.md|docs\/(?:coding|concepts|deploy|operating)\/.*\.md|docs\/reference\/[^/]*\.md)$/
const codeBlock = /^ *```[^]*?^ *```/gm
const codeSpan = /`[^`]+`/g
/** A flag of the command line, or an identifier. */
const name = /--[a-z][\w-]*|[A-Za-z_$][\w$]*/g

/** The paths of the user docs of the package in `folder`, and of its other READMEs. */
export function userPages(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(
    (path) => !path.startsWith('node_modules') && (userPage.test(path) || path.endsWith('/README.md')),
  )
}

/** The identifiers, metrics and flags in the user docs of the package in `folder`, and in the examples of its other READMEs. */
export function shownNames(folder: string): Set<string> {
  const code = userPages(folder).flatMap((path) => {
    const text = readFileSync(join(folder, path), 'utf8')
    const spans = userPage.test(path) ? text.replaceAll(codeBlock, '').match(codeSpan) : null
    return [...(text.match(codeBlock) ?? []), ...(spans ?? [])]
  })
  return new Set(code.join('\n').match(name))
}
