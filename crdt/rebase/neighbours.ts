/** Places rebased items of a text or list beside their old neighbours. */

/**
 * Finds the target position for items, beside the nearest neighbour that `find` can locate, preferring the left one.
 * `left` and `right` yield the neighbours, nearest first. `after` is true if the items come after that neighbour.
 */
export function placeBeside<T>(
  left: Iterator<T, void>,
  right: Iterator<T, void>,
  find: (neighbour: T, after: boolean) => number | undefined,
): number | undefined {
  for (;;) {
    const before = left.next()
    const afterLeft = before.done === true ? undefined : find(before.value, true)
    if (afterLeft !== undefined) return afterLeft
    const behind = right.next()
    const beforeRight = behind.done === true ? undefined : find(behind.value, false)
    if (beforeRight !== undefined || (before.done === true && behind.done === true)) return beforeRight
  }
}
