/**
 * Decides which programs of a backup a restored cluster deactivates. A backup has no log to replay, so it needs no old
 * code. The cluster then activates the newer versions that its members offer, as a new cluster does.
 */
import { NitroError, fromLatin1, latin1, replaceFile } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import { includedVersion } from '../../../execution/index.ts'
import type { ProgramSet } from '../../../execution/index.ts'

type Versions = ProgramSet['programs']

/** The name of the file that lists the deactivated programs until the cluster has formed. */
export const deactivatedName = 'seed-deactivated'

/**
 * The versions of the backup that this node lacks. Throws `UnsupportedVersion` if it has such a program, but in no newer
 * version: that code may not understand the data.
 */
export function versionsToDeactivate(inBackup: Versions, offered: Versions): Versions {
  const lacking = inBackup.filter(
    ({ name, hash }) => includedVersion(name) === undefined && !offered.some((one) => one.hash === hash),
  )
  for (const { name, version } of lacking) {
    const newest = offered.findLast((one) => one.name === name)?.version
    if (newest === undefined || newest > version) continue
    const has = newest === version ? 'other methods under that version' : `only version ${newest}`
    const message = `the backup has ${name} ${version}, and this node has ${has}: start it with the backup's version or a higher one`
    throw new NitroError('UnsupportedVersion', message, { details: { missing: `${name} ${version}` } })
  }
  return lacking
}

export async function readDeactivated(files: Files, directory: string): Promise<readonly string[]> {
  const bytes = await files.readFile(`${directory}/${deactivatedName}`)
  return bytes === undefined || bytes.length === 0 ? [] : latin1(bytes).split(' ')
}

export function saveDeactivated(files: Files, directory: string, names: readonly string[]): Promise<void> {
  return replaceFile(files, directory, deactivatedName, fromLatin1(names.join(' ')))
}
