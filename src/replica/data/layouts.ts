/**
 * Finds the data that a node was meant to have before it starts empty. A worker, which is a replica without `listen`,
 * has its files in `dataDir/PORT`, and any other node in `dataDir` itself.
 *
 * Data in another folder only causes a warning: it may be a trial restore or another node's, and a replica
 * that changes its layout in a rolling deploy gets its data from the others.
 */
import { isNitroError, silentLogger, systemWarn } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { memberFileNames, memberFiles } from './member-files.ts'
import { checkNotAwaitingRestore, seedName } from './seed.ts'

type Ports = Pick<ReplicaPorts, 'files' | 'logger'>

/** The identity is the last, since it shows that all have been moved. */
const restoredNames = memberFileNames(({ madeBy }) => madeBy === 'restore').toReversed()

const holdsMember = (names: readonly string[]): boolean => names.includes('identity') && names.includes('log')
const holdsBackup = (names: readonly string[]): boolean =>
  names.includes('identity') && names.includes(seedName) && !names.includes('log')

/**
 * Returns the directory of the worker that listens on `port`, one of the `listed` ports. The first worker takes over a
 * backup that was restored into `root`. Throws `InvalidArgument`.
 */
export async function workerDirectory(
  ports: Ports,
  root: string,
  port: number,
  listed: readonly number[],
): Promise<string> {
  const { files } = ports
  const own = `${root}/${port}`
  const inFolders = (await Promise.all(listed.map((one) => files.list(`${root}/${one}`)))).flat()
  const names = await files.list(root)
  if (!['log', 'set-aside', seedName].some((name) => inFolders.includes(name))) {
    if (holdsBackup(names)) await claimSeed(files, root, own)
    else if (!inFolders.includes('identity')) await checkFirstWorker(ports, root, names, own, listed)
  } else if (holdsBackup(names)) {
    const advice = 'To use it, stop all replicas and move their folders aside'
    warn(ports, `the backup that was restored into ${root} is not used, because its replicas have data. ${advice}`)
  }
  await followSeed(files, root, own)
  return own
}

/** Of workers that start together, only one succeeds in renaming the seed. */
async function claimSeed(files: Files, root: string, own: string): Promise<void> {
  await files.makeDirectory(own)
  await files.rename(`${root}/${seedName}`, `${own}/${seedName}`).catch((error: unknown) => {
    if (!isNitroError(error, 'NotFound')) throw error
  })
}

/** Moves the other files of a restore to the folder that has its seed, also after a crash. */
async function followSeed(files: Files, root: string, own: string): Promise<void> {
  const ownNames = await files.list(own)
  if (!ownNames.includes(seedName) || ownNames.includes('log')) return
  const names = await files.list(root)
  if (!names.includes('identity') || holdsBackup(names) || holdsMember(names)) return
  for (const name of restoredNames.filter((one) => names.includes(one))) {
    await files.rename(`${root}/${name}`, `${own}/${name}`)
    await files.syncDirectory(own)
    await files.syncDirectory(root)
  }
}

async function checkFirstWorker(
  ports: Ports,
  root: string,
  names: readonly string[],
  own: string,
  listed: readonly number[],
): Promise<void> {
  if (holdsMember(names)) warn(ports, unusedData(own, root, `stop the node and put those files in the place of ${own}`))
  if (!names.includes('identity')) await checkNotAwaitingRestore(ports.files, root, names)
  const unlisted = names.filter((name) => !listed.includes(Number(name)))
  for (const path of await dataBelow(ports.files, root, unlisted))
    warn(ports, unusedData(own, path, `stop the node and put that folder in the place of ${own}`))
}

/** Call before an identity is made in `directory`, which has the entries `names`. */
export async function checkEmptyStart(ports: Ports, directory: string, names: readonly string[]): Promise<void> {
  if (names.includes(seedName) || names.includes('set-aside')) return
  const advice = 'give that as the data directory'
  for (const path of await dataBelow(ports.files, directory, names)) warn(ports, unusedData(directory, path, advice))
  const parent = /^(.+)[/\\][^/\\]+[/\\]*$/.exec(directory)?.[1]
  if (parent !== undefined && holdsBackup(await namesIn(ports.files, parent)))
    warn(ports, unusedData(directory, parent, advice))
}

async function dataBelow(files: Files, directory: string, names: readonly string[]): Promise<readonly string[]> {
  const found: string[] = []
  for (const name of names.filter((one) => !Object.hasOwn(memberFiles, one.replace(/\.tmp$/, '')))) {
    const path = `${directory}/${name}`
    const inside = await namesIn(files, path)
    if (holdsBackup(inside) || holdsMember(inside)) found.push(path)
  }
  return found
}

/** A file, or a folder of another user, counts as empty. */
function namesIn(files: Files, path: string): Promise<readonly string[]> {
  return files.list(path).catch(() => [])
}

function unusedData(directory: string, path: string, advice: string): string {
  return `dataDir: this node has no data in ${directory}, but ${path} holds some. To use it, ${advice}; otherwise move it elsewhere`
}

function warn({ logger }: Ports, reason: string): void {
  if (logger === silentLogger) systemWarn(reason)
  else logger.warn({ reason }, 'found data that this node does not use')
}
