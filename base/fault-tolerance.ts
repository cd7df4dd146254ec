/** Returns f, the number of members that may be Byzantine or down: fewer than a third. */
export function faultyOf(members: number): number {
  return Math.floor((members - 1) / 3)
}
