/** The checks of the directories of a recovery, which refuse mistakes before anything is read or written. */
import { basename, dirname } from 'node:path'
import { NitroError, hex, isNitroError } from '../../../base/index.ts'
import { recoveryName } from '../../replica/index.ts'
import { isWithin, nodeFiles, readIdentity } from '../../disk/index.ts'

/** Leaves out each path that leads to the same directory as an earlier one. */
export async function distinctDirectories(paths: readonly string[]): Promise<readonly string[]> {
  const distinct: string[] = []
  for (const path of paths) {
    const same = distinct.map(async (one) => (await isWithin(path, one)) && isWithin(one, path))
    if (!(await Promise.all(same)).includes(true)) distinct.push(path)
  }
  return distinct
}

/** Throws `InvalidArgument`. An existing file may be the last backup, so it is never replaced. */
export async function checkBackupPath(save: string, dataDir: string | undefined): Promise<void> {
  if (save.endsWith('/') || (await nodeFiles.list(dirname(save))).includes(basename(save)))
    throw new NitroError('InvalidArgument', `cannot save to ${save}: name a file that does not exist yet`)
  if (dataDir !== undefined && ((await isWithin(save, dataDir)) || (await isWithin(dataDir, save))))
    throw new NitroError('InvalidArgument', `cannot save to ${save}: name a file outside of ${dataDir}`)
}

/** Throws `NotFound`, `InvalidArgument`, and `WrongCluster` if the directories belong to several clusters. */
export async function checkDirectories(directories: readonly string[], targets: readonly string[]): Promise<void> {
  const owners: { directory: string; clusterId: string }[] = []
  for (const directory of directories) {
    const isMember = await holdsMember(directory).catch((error: unknown) => {
      if (!isNitroError(error) || error.details['errno'] !== 'ENOTDIR') throw error
      throw new NitroError('InvalidArgument', `${directory} is not a directory; a backup takes "snapshot restore"`)
    })
    if (!isMember) throw await noMember(directory)
    for (const target of targets) {
      if (!(await isWithin(target, directory)) && !(await isWithin(directory, `${target}/${recoveryName}`))) continue
      const advice = `${directory} must stay as it is, so name a place outside of it, or move it aside first`
      throw new NitroError('InvalidArgument', `cannot recover into ${target}: ${advice}`)
    }
    // A damaged identity is reported when the directory is read.
    const clusterId = (await readIdentity(nodeFiles, directory).catch(() => undefined))?.clusterId
    if (clusterId !== undefined) owners.push({ directory, clusterId: hex(clusterId) })
  }
  checkOneCluster(owners)
}

/** Throws `WrongCluster`. */
export function checkOneCluster(owners: readonly { readonly directory: string; readonly clusterId: string }[]): void {
  if (new Set(owners.map(({ clusterId }) => clusterId)).size <= 1) return
  const list = owners.map(({ clusterId, directory }) => `${directory} to ${clusterId.slice(0, 8)}`).join(', ')
  throw new NitroError('WrongCluster', `the directories belong to different clusters: ${list}. Give those of one only`)
}

async function holdsMember(directory: string): Promise<boolean> {
  const names = await nodeFiles.list(directory)
  const hasAny = (...wanted: string[]): boolean => wanted.some((name) => names.includes(name))
  return hasAny('state', 'log') && hasAny('identity', 'membership')
}

/** Replicas keep their data in a folder named after their port, and the files of an earlier member in `set-aside`. */
async function noMember(directory: string): Promise<NitroError> {
  const names = await nodeFiles.list(directory)
  if (names.length === 0) return new NitroError('NotFound', `${directory} does not exist, or is empty`)
  const earlier = (await nodeFiles.list(`${directory}/set-aside`)).map((name) => `set-aside/${name}`)
  const found: string[] = []
  for (const name of [...names, ...earlier]) {
    if (await holdsMember(`${directory}/${name}`).catch(() => false)) found.push(`${directory}/${name}`)
  }
  const advice = found.length === 0 ? '' : `; name ${found.join(' and ')} instead`
  return new NitroError('InvalidArgument', `${directory} is not the data directory of a cluster's member${advice}`)
}
