/**
 * The revision at which a restored cluster continues. It is far above that of its backup. If another cluster has been made
 * from the same data before, a file beside the seed names a higher one, so that neither cluster's revisions are used again.
 */
import { NitroError, fromLatin1, latin1, replaceFile } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'

/** The name of the file that holds the least revision, in decimal digits, until the cluster has formed. */
export const minRevisionName = 'seed-revision'

const revisionGap = 1_000_000_000

/** 0 if there is none. Throws `DataCorrupt`. */
export async function readMinRevision(files: Files, directory: string): Promise<number> {
  const path = `${directory}/${minRevisionName}`
  const bytes = await files.readFile(path)
  if (bytes === undefined) return 0
  if (/^\d{1,16}$/.test(latin1(bytes))) return Number(latin1(bytes))
  throw new NitroError('DataCorrupt', `${path} is damaged: restore into an empty directory again`)
}

/** Without a revision, it removes the one that an interrupted restore has left. */
export function saveMinRevision(files: Files, directory: string, revision: number | undefined): Promise<void> {
  if (revision === undefined) return files.remove(`${directory}/${minRevisionName}`)
  return replaceFile(files, directory, minRevisionName, fromLatin1(String(revision)))
}

/** By how much the revision of a backup is raised. */
export async function revisionGapOf(files: Files, directory: string, revision: number): Promise<number> {
  return Math.max(revisionGap, (await readMinRevision(files, directory)) - revision)
}
