/** Computes differences between two texts, for the dashboard's version history and editors. */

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
 * Returns a line diff. If it would compare more than `pairsMax` pairs of lines, everything between the common prefix
 * and suffix is reported as replaced.
 */
export function diffLines(before: string, after: string, pairsMax = 1 << 20): readonly DiffLine[] {
  const [old = [], fresh = []] = [before, after].map((text) => (text === '' ? [] : text.split('\n')))
  const { at, removed, added } = spliceOf(old, fresh)
  const from = old.slice(at, at + removed)
  const to = fresh.slice(at, at + added)
  const between = removed * added > pairsMax ? [...marked('removed', from), ...marked('added', to)] : aligned(from, to)
  return [...marked('same', old.slice(0, at)), ...between, ...marked('same', old.slice(at + removed))]
}

/** Aligns the lines by a longest common subsequence. */
function aligned(from: readonly string[], to: readonly string[]): DiffLine[] {
  const width = to.length + 1
  const lengths = new Uint16Array((from.length + 1) * width)
  const common = (i: number, j: number): number => lengths[i * width + j] as number
  for (let i = from.length - 1; i >= 0; i--) {
    for (let j = to.length - 1; j >= 0; j--) {
      lengths[i * width + j] =
        from[i] === to[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1))
    }
  }
  const lines: DiffLine[] = []
  let i = 0
  let j = 0
  while (i < from.length && j < to.length) {
    const kind = from[i] === to[j] ? 'same' : common(i + 1, j) >= common(i, j + 1) ? 'removed' : 'added'
    lines.push({ kind, text: (kind === 'added' ? to[j] : from[i]) as string })
    if (kind !== 'added') i++
    if (kind !== 'removed') j++
  }
  return [...lines, ...marked('removed', from.slice(i)), ...marked('added', to.slice(j))]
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
