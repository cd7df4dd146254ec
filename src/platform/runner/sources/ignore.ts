/** What a `.gitignore` names, by the rules of gitignore(5). */

/** One line of such a file. */
export interface IgnoreRule {
  /** The directory of the file, with a slash at its end; empty for the top. */
  readonly base: string
  readonly pattern: RegExp
  readonly isNegated: boolean
  readonly isForDirectories: boolean
}

export function ignoreRules(text: string, base: string): readonly IgnoreRule[] {
  const lines = text.replace(/^\uFEFF/, '').split(/\r?\n/)
  return lines.flatMap((line) => {
    const [, not, glob = '', slash] = /^(!?)(.*?)(\/?)(?<!\\) *$/.exec(line) ?? []
    if (glob === '' || line.startsWith('#')) return []
    const anywhere = glob.includes('/') ? '' : '(?:.*/)?'
    try {
      const pattern = new RegExp(`^${anywhere}${sourceOf(glob.replace(/^\//, ''))}$`, 's')
      return [{ base, pattern, isNegated: not === '!', isForDirectories: slash === '/' }]
    } catch {
      // Such as [z-a], which names nothing.
      return []
    }
  })
}

/** The last rule that names a path decides. Paths have slashes, and begin at the top. */
export function isIgnored(rules: readonly IgnoreRule[], path: string, isDirectory: boolean): boolean {
  const last = rules.findLast(
    ({ base, pattern, isForDirectories }) =>
      (isDirectory || !isForDirectories) && pattern.test(path.slice(base.length)),
  )
  return last !== undefined && !last.isNegated
}

const parts = /(?<=^|\/)\*{2,}(?:\/|$)|\*+|\?|\[[!^]?\]?[^\]]*\]|\\.|./gs

function sourceOf(glob: string): string {
  return glob.replaceAll(parts, (part, at: number) => {
    const isWhole = part.startsWith('**') && (at === 0 || glob[at - 1] === '/')
    if (isWhole && part.endsWith('/')) return '(?:.*/)?'
    if (isWhole && at + part.length === glob.length) return '.+'
    if (part.startsWith('*')) return '[^/]*'
    if (part === '?') return '[^/]'
    if (part.startsWith('[') && part.length > 2)
      return `(?!/)${part.replace(/^\[[!^]/, '[^').replace(/^(\[\^?)\]/, '$1\\]')}`
    return part.slice(-1).replace(/[$()*+.?[\\\]^{|}]/, String.raw`\$&`)
  })
}
