/** The flags that all members of one restored cluster must share. Call it once for each cluster. */
export function firstRevisionFlags(least = 0): string[] {
  return ['--min-revision', String(Math.max(least, Date.now() * 1000))]
}
