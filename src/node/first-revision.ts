/**
 * Chooses the least revision of a cluster that is made from a backup. Other clusters may have been made from the same data, and nothing in
 * the backup tells of them. So the revision follows the clock in microseconds, which no cluster overtakes by writing.
 */
import { NitroError } from '../../base/index.ts'
import { revisionGap } from '../replica/index.ts'

/** A revision that a cluster may have reached, and the time by its clock. */
export interface KnownRevision {
  readonly revision: number
  readonly timeMs: number
}

/** What a restore by hand knows. A revision that it lacks is 0. */
export interface RevisionFacts {
  /** The end of the backup, if its time is known. */
  readonly known: readonly KnownRevision[]
  /** The least revision that a merge has written into the file. */
  readonly ofFile: number
  /** The option `minRevision`. */
  readonly given: number
  /** Whether several members each restore the file, so that no clock may decide. */
  readonly isShared: boolean
}

/** Leaves room for 10^15 further revisions below the greatest safe integer. */
export const minRevisionMax = 8e15
/** These bounds, about 220 years and one year, keep a wrong clock from using up the revisions. */
const clockMsMax = 7e12
const elapsedMsMax = 3e10
/** A number that lies further behind the clock was not chosen for this restore. */
const givenAgeMsMax = 86_400_000

/**
 * The first revision of a new cluster. The gap covers the writes that were not shipped. The clock can only add to it, which takes
 * a restore by hand above an earlier one. It adds at half its speed, so that it catches up with revisions that are ahead of it.
 */
export function revisionAbove(known: readonly KnownRevision[], wallMs: number): number {
  const nowMs = boundedTime(wallMs)
  let least = nowMs * 1000
  for (const { revision, timeMs } of known)
    least = Math.max(least, revision + revisionGap + clamp(nowMs - timeMs, elapsedMsMax) * 500)
  return Math.min(least, minRevisionMax)
}

/** The least revision of a restore by hand. Throws `InvalidArgument` if several members have no recent number to share. */
export function restoredRevision({ known, ofFile, given, isShared }: RevisionFacts, wallMs: number): number {
  const isRecent = given >= Math.max(1, ofFile, revisionAbove([], wallMs - givenAgeMsMax))
  if (isRecent && isShared) return given
  // A recovery gives a recent number, and has already decided whether it needs the gap.
  const least = Math.max(given, ofFile, revisionAbove(isRecent ? [] : known, wallMs))
  if (!isShared) return least
  const why =
    given === 0 ? 'members that each restore the file need one first revision' : `revision ${given} is too low`
  const advice = `restore all of them with --min-revision ${least} (minRevision), and take a new number for each new cluster`
  throw new NitroError('InvalidArgument', `${why}, or fencing tokens could repeat: ${advice}`)
}

export function boundedTime(wallMs: number): number {
  return clamp(wallMs, clockMsMax)
}

function clamp(ms: number, max: number): number {
  return Math.min(Math.max(Math.floor(ms), 0), max)
}
