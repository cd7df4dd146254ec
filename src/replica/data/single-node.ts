/**
 * Moves the files of a single node from the root of a data directory into the folder of a worker.
 *
 * Renaming the log decides the move. From then on the root has an identity but no log, so no node starts from it, and the
 * worker completes the move at its next start. The identity leaves the root last.
 */
import { equalBytes, hex, isNitroError, messageOf, replaceFile } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import { lastIndexOfLog, lockDirectory, readIdentity } from '../../disk/index.ts'
import { readMembership } from '../members/membership-file.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { journalName } from './call-journal.ts'
import { memberFileNames, memberFiles, trialName } from './member-files.ts'
import type { Origin } from './origin.ts'
import { protocolOf } from './protocol.ts'

/** Why a member's directory is not taken over. */
export interface Obstacle {
  readonly why: string
  /** Set if the directory does not make a cluster of replicas by itself. */
  readonly needs?: 'other members' | 'recovery'
  /** Set if the replicas have the data of the archive instead, so that they do not start empty. */
  readonly prefersArchive?: boolean
}

const leftNames: readonly string[] = ['lock', 'reserve', 'set-aside']
const movedNames = (Object.keys(memberFiles) as readonly string[]).filter((name) => !leftNames.includes(name))
/** All others are small, and are copied, because a power loss may cut the rename of a file in half. */
const renamedNames = [journalName, ...memberFileNames(({ scrub }) => scrub === 'verify' || scrub === 'gone')]

export const holdsMember = (names: readonly string[]): boolean => names.includes('identity') && names.includes('log')

/** Checks the member in `root`. With `archived`, it must have all that the archive has up to that point. */
export async function obstacleIn(ports: ReplicaPorts, root: string, archived?: Origin): Promise<Obstacle | undefined> {
  const { crypto, files } = ports
  try {
    const identity = await readIdentity(files, root)
    const table = (await readMembership(files, root))?.configuration
    if (identity?.stage !== 'member' || table === undefined) return { why: 'its list of members is missing' }
    if ((await protocolOf(files, root, identity.bootstrap)) === 'bft') return { why: 'it runs BFT', needs: 'recovery' }
    if (table.members.some(({ incarnation }) => !equalBytes(incarnation, identity.incarnation)))
      return { why: `it is one of ${table.members.length} members of a cluster`, needs: 'other members' }
    if ((await files.list(root)).includes(trialName)) return { why: 'it is a trial restore' }
    if (archived === undefined) return undefined
    if (archived.clusterId !== hex(table.clusterId))
      return { why: 'the archive belongs to another cluster', prefersArchive: true }
    const isBehind = (await lastIndexOfLog(files, root, crypto, identity.incarnation)) < archived.index
    return isBehind ? { why: 'the archive has later writes', prefersArchive: true } : undefined
  } catch (error) {
    if (!isNitroError(error)) throw error
    return { why: `it cannot be read (${messageOf(error)})`, needs: 'recovery' }
  }
}

/**
 * Moves the member in `root`, whose lock the caller holds, to the folder of a worker that has no data. The folder loses its own identity.
 * Returns an obstacle if the member has stayed whole in `root`, as when the folder is on another file system.
 */
export async function moveMember(files: Files, root: string, own: string): Promise<Obstacle | undefined> {
  // Beside the identity of an empty node, the log would count as the leftover of an interrupted founding, and be deleted.
  await files.remove(`${own}/identity`)
  await files.syncDirectory(own)
  try {
    await files.rename(`${root}/log`, `${own}/log`)
  } catch (error) {
    if (!(await files.list(root)).includes('log')) throw error
    return { why: `its files cannot be moved (${messageOf(error)})` }
  }
  await moveRest(files, root, own)
  return undefined
}

/** Completes a move that a crash has interrupted, if there is one. Throws `DirectoryLocked`. */
export async function resumeMove({ files, kv }: ReplicaPorts, root: string, own: string): Promise<void> {
  if (!(await isMoving(files, root, own))) return
  const lock = await lockDirectory(files, kv, root)
  try {
    await moveRest(files, root, own)
  } finally {
    await lock.close()
  }
}

/** Whether `folder` has the log of the member whose identity is still in `root`. */
export async function isMoving(files: Files, root: string, folder: string): Promise<boolean> {
  if ((await files.list(root)).includes('log')) return false
  const names = await files.list(folder).catch((): string[] => [])
  const left = names.includes('log') ? await readIdentity(files, root).catch(() => undefined) : undefined
  if (left?.stage !== 'member') return false
  if (!names.includes('identity')) return true
  const arrived = await readIdentity(files, folder).catch(() => undefined)
  return arrived !== undefined && equalBytes(arrived.incarnation, left.incarnation)
}

/** A node that was refused in `root` meanwhile may have made files there, so nothing that has arrived whole is replaced. */
async function moveRest(files: Files, root: string, own: string): Promise<void> {
  await files.syncDirectory(own)
  await files.syncDirectory(root)
  // The reserve holds no data, and a nearly full disk needs its room for the copies.
  await files.remove(`${root}/reserve`)
  const [inRoot, arrived] = await Promise.all([files.list(root), files.list(own)])
  const names = movedNames.filter((name) => inRoot.includes(name)).toReversed()
  for (const name of arrived.includes('identity') ? [] : names) {
    const bytes = renamedNames.includes(name) ? undefined : await files.readFile(`${root}/${name}`)
    if (bytes !== undefined) await replaceFile(files, own, name, bytes)
    else if (!arrived.includes(name)) await files.rename(`${root}/${name}`, `${own}/${name}`)
    await files.syncDirectory(own)
  }
  for (const name of names) {
    await files.remove(`${root}/${name}`)
    await files.syncDirectory(root)
  }
}
