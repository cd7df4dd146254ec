/** Computes differences between two texts, for the dashboard's version history and editors. */
import { type ArrayChange, diffArrays } from 'diff'

export interface DiffLine {
  /** `gap` stands for equal lines that are left out. */
  readonly kind: 'same' | 'removed' | 'added' | 'gap'
  readonly text: string
}

/** The single range that must be replaced to turn `before` into `after`. */
export interface Splice {
  readonly at: number
  readonly removed: number
  readonly added: number
}

export function spliceOf<T>(before: ArrayLike<T>, after: ArrayLike<T>): Splice {
  const most = Math.min(before.length, after.length)
  let at = 0
  let rest = 0
  while (at < most && before[at] === after[at]) at++
  while (rest < most - at && before[before.length - 1 - rest] === after[after.length - 1 - rest]) rest++
  return { at, removed: before.length - at - rest, added: after.length - at - rest }
}

/** Like {@link spliceOf}, but never splits a surrogate pair. */
export function textSpliceOf(before: string, after: string): Splice {
  const { at, removed, added } = spliceOf(before, after)
  const left = /[\ud800-\udbff]/.test(before[at - 1] ?? '') ? 1 : 0
  const right = /[\udc00-\udfff]/.test(before[at + removed] ?? '') ? 1 : 0
  return { at: at - left, removed: removed + left + right, added: added + left + right }
}

const marked = (kind: DiffLine['kind'], lines: readonly string[]): DiffLine[] => lines.map((text) => ({ kind, text }))

/**
 * Returns a line diff. The search blocks the page, so it ends after `timeoutMs`. Everything between the common prefix
 * and suffix is then reported as replaced.
 */
export function diffLines(before: string, after: string, timeoutMs = 200): readonly DiffLine[] {
  const [old = [], fresh = []] = [before, after].map((text) => (text === '' ? [] : text.split('\n')))
  const { at, removed, added } = spliceOf(old, fresh)
  const from = old.slice(at, at + removed)
  const to = fresh.slice(at, at + added)
  const changes = diffArrays(from, to, { timeout: timeoutMs })
  const between = changes?.flatMap(linesOf) ?? [...marked('removed', from), ...marked('added', to)]
  return [...marked('same', old.slice(0, at)), ...between, ...marked('same', old.slice(at + removed))]
}

function linesOf({ added, removed, value }: ArrayChange<string>): DiffLine[] {
  return marked(added ? 'added' : removed ? 'removed' : 'same', value)
}

/** Leaves out equal lines that are further than `near` from a change. */
export function withContext(lines: readonly DiffLine[], near = 3): readonly DiffLine[] {
  const kept: DiffLine[] = []
  lines.forEach((line, at) => {
    if (lines.slice(Math.max(0, at - near), at + near + 1).some(({ kind }) => kind !== 'same')) kept.push(line)
    else if (kept.at(-1)?.kind !== 'gap') kept.push({ kind: 'gap', text: '' })
  })
  return kept
}
