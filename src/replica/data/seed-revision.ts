/**
 * The revision at which a restored cluster continues. It is far above that of its backup. Another cluster may have been made
 * from the same data before, so a file beside the seed names a revision that follows the clock.
 *
 * Revisions that began from the time in microseconds stay behind the clock, so the time is above all of them. The usual gap would take
 * such a cluster ahead of the clock, where the next recovery could not pass it. So it continues exactly at the time.
 */
import { NitroError, fromLatin1, latin1, replaceFile } from '../../../base/index.ts'
import type { Files, Logger } from '../../../base/index.ts'

/** The name of the file that holds the least revision, in decimal digits, until the cluster has formed. An exact one follows `=`. */
export const minRevisionName = 'seed-revision'

export const revisionGap = 1_000_000_000

/** The revision of a backup, and the wall time of its last entry. */
export interface BackupEnd {
  readonly revision: number
  readonly lastWriteMs: number
}

/** The revision is 0 if there is none. Throws `DataCorrupt`. */
export async function readMinRevision(
  files: Files,
  directory: string,
): Promise<{ readonly minRevision: number; readonly isExact: boolean }> {
  const path = `${directory}/${minRevisionName}`
  const bytes = await files.readFile(path)
  const match = /^(=?)(\d{1,16})$/.exec(bytes === undefined ? '0' : latin1(bytes))
  if (match !== null) return { minRevision: Number(match[2]), isExact: match[1] === '=' }
  throw new NitroError('DataCorrupt', `${path} is damaged: restore into an empty directory again`)
}

/** Without a revision, it removes the one that an interrupted restore has left. It reads no clock, so all founders write the same. */
export function saveMinRevision(
  files: Files,
  directory: string,
  revision: number | undefined,
  backup?: BackupEnd,
): Promise<void> {
  if (revision === undefined) return files.remove(`${directory}/${minRevisionName}`)
  const isLaterTime = backup !== undefined && !isAheadOfClock(backup) && revision > backup.lastWriteMs * 1000
  const isExact = isLaterTime && revision < backup.revision + revisionGap
  return replaceFile(files, directory, minRevisionName, fromLatin1(`${isExact ? '=' : ''}${revision}`))
}

/** By how much the revision of a backup is raised. */
export async function revisionGapOf(files: Files, directory: string, revision: number): Promise<number> {
  const { minRevision, isExact } = await readMinRevision(files, directory)
  return isExact ? minRevision - revision : Math.max(revisionGap, minRevision - revision)
}

/**
 * The least revision of a recovery at this time. A cluster that a restore has taken ahead of the clock keeps the gap, which then grows
 * at half the speed of the clock: a later recovery begins higher, and the clock still catches up.
 */
export function recoveryRevision(backup: BackupEnd, wallMs: number): number {
  const nowMs = Math.max(Math.floor(wallMs), 1)
  if (!isAheadOfClock(backup) || backup.lastWriteMs === 0) return nowMs * 1000
  return Math.max(nowMs * 1000, backup.revision + revisionGap + (nowMs - backup.lastWriteMs) * 500)
}

/** The gap of a restore can pass the time. Nothing in older data tells a later recovery of that, so the operator must know. */
export function warnIfAheadOfClock(logger: Logger, revision: number, wallMs: number): void {
  if (!isAheadOfClock({ revision, lastWriteMs: wallMs })) return
  const minutes = Math.ceil((revision / 1000 - wallMs) / 60_000)
  const advice = `if you replace this cluster from older data within that time, restore with --min-revision ${revision + revisionGap}`
  logger.warn({ revision }, `revisions and fencing tokens are ${minutes} min ahead of the clock: ${advice}`)
}

function isAheadOfClock({ revision, lastWriteMs }: BackupEnd): boolean {
  return revision > lastWriteMs * 1000
}
