/** Tells from revisions whether a cluster may have lost committed changes. */

/** A restored cluster continues at least 10^9 revisions after its backup, and a device may have been ahead of the backup. */
export const restoreGap = 500_000_000

/** Whether the cluster may have been restored from a backup between two revisions. */
export function spansRestore(earlier: number, later: number): boolean {
  return later - earlier >= restoreGap
}

/** Whether a cluster that was at `known` and is now at `revision` may have been restored, or replaced by a new one. */
export function mayHaveLost(known: number, revision: number): boolean {
  return revision < known || spansRestore(known, revision)
}
