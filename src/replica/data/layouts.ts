/**
 * Prepares the folder of a worker, which is a replica without `listen`. It has its files in `dataDir/PORT`, and any other node in
 * `dataDir` itself. Workers take over a backup or a single node in `dataDir` itself.
 */
import { NitroError, isNitroError } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import type { WorkerLayout } from '../ports/discovery-options.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { memberFileNames } from './member-files.ts'
import { checkNotAwaitingRestore, seedName } from './seed.ts'
import { holdsMember, isMoving, obstacleIn, resumeMove } from './single-node.ts'

/** The identity is the last, since it shows that all have been moved. */
const restoredNames = memberFileNames(({ madeBy }) => madeBy === 'restore').toReversed()

const holdsBackup = (names: readonly string[]): boolean =>
  names.includes('identity') && names.includes(seedName) && !names.includes('log')

/**
 * Prepares the folder of the worker that listens on `port`, one of the `listed` ports. The first worker takes over a
 * backup that was restored into `root`. Throws `InvalidArgument`, `DirectoryLocked`.
 */
export async function workerLayout(
  ports: ReplicaPorts,
  root: string,
  port: number,
  listed: readonly number[],
): Promise<WorkerLayout> {
  const { files } = ports
  const own = `${root}/${port}`
  const folders = listed.map((one) => `${root}/${one}`)
  await resumeMove(ports, root, own)
  const inFolders = (await Promise.all(folders.map((folder) => files.list(folder)))).flat()
  const names = await files.list(root)
  const haveRun = ['log', 'set-aside'].some((name) => inFolders.includes(name))
  const mayTakeOver = !haveRun && holdsMember(names) && (await obstacleIn(ports, root)) === undefined
  const layout = { root, own, folders, mayTakeOver }
  if (!haveRun && !inFolders.includes(seedName)) {
    if (holdsBackup(names)) await claimSeed(files, root, own)
    else if (!inFolders.includes('identity')) await checkFirstWorker(files, layout, names)
  } else if (holdsBackup(names)) {
    const advice = 'To use it, stop all replicas and move their folders aside'
    const reason = `the backup that was restored into ${root} is not used, because its replicas have data. ${advice}`
    ports.logger.warn({ reason }, 'found data that this node does not use')
  }
  await followSeed(files, root, own)
  return layout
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

async function checkFirstWorker(files: Files, layout: WorkerLayout, names: readonly string[]): Promise<void> {
  const { folders, own, root } = layout
  if (!names.includes('identity')) await checkNotAwaitingRestore(files, root, names)
  const unlisted = names.filter((name) => !folders.includes(`${root}/${name}`))
  for (const name of unlisted) {
    if (!(await isMoving(files, root, `${root}/${name}`))) continue
    const message = `the move of the node in ${root} to ${root}/${name} has not finished: rename that folder to ${own}`
    throw new NitroError('InvalidArgument', message)
  }
}

/** Throws `InvalidArgument` if a worker has crashed while it moved the node in `root`, whose log would otherwise seem damaged. */
export async function checkNotMoving(files: Files, root: string): Promise<void> {
  const names = await files.list(root)
  if (names.includes('log')) return
  for (const name of names.filter((one) => /^\d+$/.test(one))) {
    if (!(await isMoving(files, root, `${root}/${name}`))) continue
    const message = `the move of the node in ${root} to ${root}/${name} has not finished: start the replicas again, which complete it`
    throw new NitroError('InvalidArgument', message)
  }
}
