/** Applies the `.gitignore` files of a folder and of its subfolders, while the folder is walked from the top down. */
import ignore from 'ignore'
import type { Ignore } from 'ignore'

/** The rules of one `.gitignore`. */
export interface IgnoreFile {
  /** The file's directory with a trailing slash; empty for the top. */
  readonly base: string
  readonly matcher: Ignore
}

const newMatcher = (): Ignore => ignore({ ignorecase: false })

/** Returns the rules within a directory that is not ignored: those from above, and `text`, its own `.gitignore`. */
export function rulesWithin(above: readonly IgnoreFile[], directory: string, text: string): readonly IgnoreFile[] {
  const inherited = above.map((file) => including(file, directory))
  // Where lines end with a line feed, a carriage return can be part of a name, as in the icon files of macOS.
  const rules = text.includes('\n') ? text : text.split('\r')
  return text === '' ? inherited : [...inherited, { base: directory, matcher: newMatcher().add(rules) }]
}

/**
 * A matcher ignores everything below a directory that it ignores. If a deeper `.gitignore` has included that directory
 * again, the matcher needs an exception for it. The result is used only within it, so wildcards can stand for its path.
 */
function including(file: IgnoreFile, directory: string): IgnoreFile {
  const path = directory.slice(file.base.length)
  if (!file.matcher.ignores(path)) return file
  const exception = `!/${path.replaceAll(/[^/]+/g, '*')}`
  return { base: file.base, matcher: newMatcher().add(file.matcher).add(exception) }
}

/** The deepest file with a matching rule decides. `path` is relative to the top, with forward slashes. */
export function isIgnored(files: readonly IgnoreFile[], path: string, isDirectory: boolean): boolean {
  for (const { base, matcher } of files.toReversed()) {
    const { ignored, unignored } = matcher.test(path.slice(base.length) + (isDirectory ? '/' : ''))
    if (ignored || unignored) return ignored
  }
  return false
}
