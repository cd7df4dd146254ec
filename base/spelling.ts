/** Detects misspelt names by edit distance, for "did you mean" suggestions. */

/** Returns the closest of `names`, for a suggestion in a message; undefined if none is close. */
export function nearestName(wanted: string, names: Iterable<string>): string | undefined {
  let best: { readonly name: string; readonly steps: number } | undefined
  const stepsMax = Math.max(1, Math.floor(wanted.length / 3))
  for (const name of names) {
    const steps = editDistance(wanted, name)
    if (steps <= stepsMax && (best === undefined || steps < best.steps)) best = { name, steps }
  }
  return best?.name
}

/** The number of insertions, deletions and substitutions that turn one string into the other (V. Levenshtein, 1966). */
function editDistance(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, at) => at)
  for (let i = 1; i <= from.length; i++) {
    const next = [i]
    for (let j = 1; j <= to.length; j++) {
      const changed = (row[j - 1] as number) + (from[i - 1] === to[j - 1] ? 0 : 1)
      next.push(Math.min(changed, (row[j] as number) + 1, (next[j - 1] as number) + 1))
    }
    row = next
  }
  return row[to.length] as number
}

/**
 * Whether `typed` is `name` with one letter added, left out or replaced, or with two neighbours swapped. This is stricter than
 * {@link nearestName}, because a match can refuse a call: `env` is no typo of `end`, nor `port` of `sort`, nor `uid` of `id`.
 * The state machine uses it too, so its results must not change without a flag.
 */
export function isTypoOf(typed: string, name: string): boolean {
  if (typed.length === name.length) {
    const at = typed.split('').findIndex((letter, index) => letter !== name[index])
    if (at >= 0 && typed.slice(at) === name.charAt(at + 1) + name.charAt(at) + name.slice(at + 2)) return true
    if (name.length <= 4) return false
  }
  const isComparable = Math.abs(typed.length - name.length) <= 1 && (typed[0] === name[0] || name.length > 5)
  return name.length > 2 && isComparable && editDistance(typed, name) === 1
}
