/** Checks the small files that only a start reads, and writes damaged ones again, since a running member has their content. */
import { equalBytes, isNitroError, readFromDisk } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import { readIdentity, writeIdentity } from '../../storage/index.ts'
import type { DataDirectory } from '../data/data-directory.ts'
import { MemberKeys } from '../data/member-keys.ts'
import { readMembership } from '../members/membership-file.ts'
import type { MembershipCopy } from '../members/membership-file.ts'

/** `table` returns the member table that is in force. Calls `mended` with the name of each file that was written. */
export async function mendSmallFiles(
  { identity, keys, membership, options: { dataDir }, ports: { files } }: DataDirectory,
  table: () => MembershipCopy,
  mended: (file: string) => void,
): Promise<void> {
  const uncached: Files = { ...files, readFile: (path) => readFromDisk(files, path) }
  const stored = await readIdentity(uncached, dataDir).catch(ifDamaged)
  if (stored === undefined || !equalBytes(stored.incarnation, identity.incarnation)) {
    await writeIdentity(files, dataDir, identity)
    mended('identity')
  }
  if (!keys.equals(await MemberKeys.read(uncached, dataDir).catch(ifDamaged))) {
    await keys.save(files, dataDir)
    mended('keys')
  }
  if ((await readMembership(uncached, dataDir).catch(ifDamaged)) === undefined) {
    membership.remember(table())
    await membership.written()
    mended('membership')
  }
}

function ifDamaged(error: unknown): undefined {
  if (!isNitroError(error, 'IdentityLost') && !isNitroError(error, 'DataCorrupt')) throw error
  return undefined
}
