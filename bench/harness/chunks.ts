/** Finds the sources in a file of the bundled package, where a comment with its path precedes the code of each. */
import { readFileSync } from 'node:fs'

export interface BundledSource {
  /** Relative to the project. */
  readonly path: string
  /** Where its code begins, counted from 0. */
  readonly line: number
}

export function sourcesIn(chunk: string | URL): BundledSource[] {
  return readFileSync(chunk, 'utf8')
    .split('\n')
    .flatMap((text, line) => (/^\/\/ \S+\.ts$/.test(text) ? [{ path: text.slice('// '.length), line }] : []))
}
