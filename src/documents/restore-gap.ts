/**
 * Tells whether a cluster may have lost committed changes. A restored cluster has a new id. Where no id was stored, as by
 * releases before 0.4.0, only the revisions tell.
 */
import { checksum32 } from '../../base/index.ts'
import type { DocumentPorts } from './sender.ts'

/** A short form of the id of the client's cluster; 0 while it is unknown. */
export function clusterOf({ network }: DocumentPorts): number {
  const id = network?.clusterId?.()
  return id === undefined || id.length === 0 ? 0 : checksum32(id) || 1
}

/** Whether two results of {@link clusterOf} are known to differ. The revisions of such clusters cannot be compared. */
export function areOtherClusters(a: number, b: number): boolean {
  return a !== b && a !== 0 && b !== 0
}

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
