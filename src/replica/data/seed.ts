/**
 * Loads the seed, which is the backup from which a restored cluster starts.
 *
 * A restored data directory holds a new identity, and the snapshot file under the name `seed`. When the cluster forms,
 * every founder loads the seed, raises the revision and applies the founding configuration at the next index. All
 * founders must have the same seed, so they compare its digest before they form the cluster.
 */
import { NitroError, hex } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import { StoredPrograms, namesOf } from '../../../execution/index.ts'
import type { Machine, ProgramSet } from '../../../execution/index.ts'
import { SnapshotReceiver, readSnapshotFile } from '../../disk/index.ts'
import type { StateDirectory } from '../../disk/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { deactivatedName, readDeactivated, saveDeactivated, versionsToDeactivate } from './seed-programs.ts'
import { minRevisionName, readMinRevision } from './seed-revision.ts'

/** Name of the seed in a data directory. */
export const seedName = 'seed'
/** The folder in which a recovery keeps its copies, until it has made the seed. */
export const recoveryName = 'recovery.tmp'
/** The folder into which a replica fetches the archive. While it exists, the seed beside it is a fetched one. */
export const fetchedName = 'fetched-archive'

export async function hasSeed(files: Files, directory: string): Promise<boolean> {
  return (await files.list(directory)).includes(seedName)
}

/** Throws `InvalidArgument` if a new, empty member in this directory would look like a loss of data to its operator. */
export async function checkNotAwaitingRestore(
  files: Files,
  directory: string,
  names: readonly string[],
): Promise<void> {
  if (names.includes(`${seedName}.tmp`) || (names.includes(minRevisionName) && !names.includes(seedName))) {
    throw new NitroError('InvalidArgument', `the restore into ${directory} has not finished: run it again`)
  }
  if (names.includes(recoveryName)) {
    throw new NitroError('InvalidArgument', `the recovery into ${directory} has not finished: run it again`)
  }
  if (!names.includes('member')) return
  if (!(await files.list(`${directory}/member/snap`).catch((): string[] => [])).includes('db')) return
  const advice = 'save it with "etcdctl snapshot save", and use "nitrostate snapshot restore" with another directory'
  throw new NitroError('InvalidArgument', `${directory} holds the data of etcd: ${advice}`)
}

/**
 * Decides which programs of the seed are deactivated, and returns the text that all founders must agree on; empty when
 * there is no seed. If `isAgreed`, other founders may have formed already, so the earlier decision holds whatever this
 * process offers. A fetched seed is discarded unless it `isFresh`. Throws `UnsupportedVersion`, `SnapshotInvalid`.
 */
export async function prepareSeed(
  { crypto, files, logger }: ReplicaPorts,
  directory: string,
  offer: ProgramSet,
  isAgreed: boolean,
  isFresh: boolean,
): Promise<string> {
  const entries = await files.list(directory)
  const isOutdated = entries.includes(fetchedName) && !isFresh
  if (isOutdated) await discardFetchedSeed(files, directory)
  if (isOutdated || !entries.includes(seedName)) return ''
  logger.info({}, 'checking and loading the restored backup')
  const sha = crypto.createSha256()
  const stored = new StoredPrograms()
  const receiver = new SnapshotReceiver(crypto, {
    records(batch) {
      for (const { key, value } of batch) if (value !== undefined) stored.add(key, value)
    },
  })
  for await (const chunk of readSnapshotFile(files, `${directory}/${seedName}`)) {
    sha.update(chunk)
    await receiver.accept(chunk)
  }
  const names = isAgreed
    ? await readDeactivated(files, directory)
    : versionsToDeactivate(stored.inCode, offer.programs).map(({ name }) => name)
  if (!isAgreed) await saveDeactivated(files, directory, names)
  const programs = stored.inCode.filter(({ name }) => names.includes(name))
  for (const { name: program, version } of programs) {
    if (offer.programs.some(({ name }) => name === program)) continue
    logger.warn({ program, version }, 'this node lacks a program of the backup: its keys stay, but it cannot be called')
  }
  const { minRevision, isExact } = await readMinRevision(files, directory)
  const backup = `${hex(sha.digest())}${minRevision === 0 ? '' : ` with --min-revision ${minRevision}`}${isExact ? ' exactly' : ''}`
  return [backup, ...namesOf({ programs, flags: [] })].join(' without ')
}

/** Loads a new machine and its database: from the seed if there is one, and otherwise as empty. Throws `SnapshotInvalid`. */
export async function loadSeed(
  ports: ReplicaPorts,
  directory: string,
  machine: Machine,
  state: StateDirectory,
): Promise<void> {
  if (!(await hasSeed(ports.files, directory))) return machine.finishLoad()
  const deactivated = await readDeactivated(ports.files, directory)
  const receiver = new SnapshotReceiver(ports.crypto, {
    records: (batch) => {
      for (const { key, value } of batch) if (value !== undefined) machine.load(key, value)
      return state.write(batch)
    },
  })
  for await (const chunk of readSnapshotFile(ports.files, `${directory}/${seedName}`)) {
    if ((await receiver.accept(chunk)) === 'done') return machine.finishLoad(deactivated)
  }
  throw new NitroError('SnapshotInvalid', `${directory}/${seedName} has no end`)
}

/** Removes the seed: the cluster has formed. */
export async function removeSeed(files: Files, directory: string): Promise<void> {
  if (!(await hasSeed(files, directory))) return
  await files.remove(`${directory}/${seedName}`)
  await files.remove(`${directory}/${deactivatedName}`)
  await files.remove(`${directory}/${minRevisionName}`)
  await files.remove(`${directory}/${fetchedName}`)
  await files.syncDirectory(directory)
}

/** Removes what restoring the archive has written to a directory that is no member's. The folder goes last, so a crash repeats this. */
export async function discardFetchedSeed(files: Files, directory: string): Promise<void> {
  if (!(await files.list(directory)).includes(fetchedName)) return
  for (const name of [
    seedName,
    `${seedName}.tmp`,
    deactivatedName,
    minRevisionName,
    'secret',
    'origin',
    'state',
    'log',
  ])
    await files.remove(`${directory}/${name}`)
  await files.syncDirectory(directory)
  await files.remove(`${directory}/${fetchedName}`)
  await files.syncDirectory(directory)
}
