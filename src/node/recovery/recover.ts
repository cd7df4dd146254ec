/**
 * Recovers a cluster that has lost its majority for good. Each directory that is left is copied and read to the end of its
 * log. The best one becomes a backup, which is restored as any other.
 */
import { tmpdir } from 'node:os'
import { basename, dirname } from 'node:path'
import {
  NitroError,
  hex,
  isNitroError,
  silentLogger,
  silentMetrics,
  systemClock,
  systemRandom,
  systemScheduler,
} from '../../../base/index.ts'
import type { Kv } from '../../../base/index.ts'
import { defaultCallTimeoutMs, defaultSizes, isAhead, openSurvivor, recoveryName } from '../../replica/index.ts'
import type { OpenSurvivor } from '../../replica/index.ts'
import {
  copyDirectory,
  holdDirectory,
  levelFactory,
  nodeCrypto,
  nodeFiles,
  saveSnapshotFile,
} from '../../storage/index.ts'
import { guardOf } from '../method-guard.ts'
import { interrupterOf } from '../node-ports.ts'
import { checkRestoreTarget, minRevisionMax, restoreSnapshot } from '../restore.ts'
import { checkDirectories, checkOneCluster } from './directories.ts'
import { checkRecoverOptions } from './options.ts'
import type { RecoverOptions, RecoverResult, Survivor, UnusableDirectory } from './options.ts'

/** The files and folders of a data directory that recovery reads. */
const neededNames = [
  'identity',
  'keys',
  'log',
  'state',
  'votes',
  'epochs',
  'calls',
  'interrupted-calls',
  'saved-calls',
  'divergence',
]

/**
 * Reads the data directories that are left of a cluster, with their logs to the end, and makes the first member of a new
 * cluster from the best one. As after `restoreSnapshot`, the cluster id is new, and revisions keep rising.
 * Identities and secrets stay valid. Writes that only the lost members had are gone.
 *
 * Throws `DirectoryLocked` if a node runs on a directory, `WrongCluster` if they belong to several clusters, `StateDamaged`
 * if none is usable, `UnsupportedVersion` or `ReplayRefused` if `programs` are not those of the members, `NotFound`,
 * `InvalidArgument`, `DiskFull`.
 */
export async function recoverCluster(options: RecoverOptions): Promise<RecoverResult> {
  checkRecoverOptions(options)
  const { dataDir, name, listen, save } = options
  const directories = [...new Set(options.directories)]
  await checkDirectories(
    directories,
    [dataDir, save].filter((target) => target !== undefined),
  )
  if (dataDir !== undefined) await checkRestoreTarget({ dataDir, name, listen }, nodeFiles)
  const isNew = dataDir !== undefined && !(await nodeFiles.list(dirname(dataDir))).includes(basename(dataDir))
  const recovery = new Recovery(options)
  try {
    await recovery.lock(directories)
    for (const directory of directories) await recovery.read(directory)
    return await recovery.finish()
  } finally {
    await recovery.close()
    if (isNew && (await nodeFiles.list(dataDir)).length === 0) await nodeFiles.remove(dataDir)
  }
}

class Recovery {
  private readonly options: RecoverOptions
  private readonly lockFolder = temporaryFolder()
  /** Holds the copies. It lies on the disk of the result, which needs about as much room. */
  private readonly scratch: string
  private readonly locks: Kv[] = []
  private readonly survivors: Survivor[] = []
  private readonly unusable: UnusableDirectory[] = []
  private best: { readonly survivor: Survivor; readonly open: OpenSurvivor; readonly copy: string } | undefined
  /** By the public keys of their members. */
  private readonly directoryOfKeys = new Map<string, string>()
  private copies = 0

  constructor(options: RecoverOptions) {
    const { dataDir, save } = options
    this.options = options
    if (dataDir !== undefined) this.scratch = `${dataDir}/${recoveryName}`
    else this.scratch = save === undefined ? temporaryFolder() : `${save}.${recoveryName}`
  }

  async lock(directories: readonly string[]): Promise<void> {
    for (const [at, directory] of directories.entries()) {
      const lock = await holdDirectory(directory, `${this.lockFolder}/${at}`)
      if (lock !== undefined) this.locks.push(lock)
    }
  }

  async read(directory: string): Promise<void> {
    this.options.onReading?.(directory)
    // An interrupted recovery has left its copies.
    if (this.copies === 0) await nodeFiles.remove(this.scratch)
    const copy = `${this.scratch}/${++this.copies}`
    await copyDirectory(directory, neededNames, copy)
    let open: OpenSurvivor
    try {
      open = await this.open(copy)
    } catch (error) {
      if (!isNitroError(error)) throw error
      if (error.code !== 'StateDamaged') throw explained(error, directory)
      this.unusable.push({ directory, reason: error.message.replaceAll(copy, directory) })
      return nodeFiles.remove(copy)
    }
    const found = { survivor: { directory, ...open.data }, open, copy }
    this.survivors.push(found.survivor)
    if (open.publicKeys !== undefined) this.directoryOfKeys.set(open.publicKeys, directory)
    const isBest = this.best === undefined || isAhead(found.survivor, this.best.survivor)
    const other = isBest ? this.best : found
    if (isBest) this.best = found
    await other?.open.close()
    if (other !== undefined) await nodeFiles.remove(other.copy)
  }

  private open(copy: string): Promise<OpenSurvivor> {
    const { limits = {}, checkPrograms = false, acceptChangedResults = false, upTo = Infinity } = this.options
    const { callTimeoutMs = defaultCallTimeoutMs } = this.options
    const programs = (this.options.programs ?? []).filter((program) => program.isDeployed !== true)
    const calls = { programs, checkPrograms, callTimeoutMs }
    return openSurvivor(
      copy,
      { ...calls, limits, acceptChangedResults, upTo, sizes: defaultSizes },
      {
        clock: systemClock,
        scheduler: systemScheduler,
        files: nodeFiles,
        kv: levelFactory,
        crypto: nodeCrypto,
        logger: silentLogger,
        metrics: silentMetrics,
        guard: guardOf({ ...calls, dataDir: copy }, silentLogger, systemClock),
        interrupter: interrupterOf(calls),
      },
    )
  }

  async finish(): Promise<RecoverResult> {
    const { best, scratch, survivors, unusable } = this
    const { dataDir, name, listen, save } = this.options
    if (best === undefined) {
      const reasons = unusable.map(({ directory, reason }) => `${directory}: ${reason}`).join('; ')
      throw new NitroError('StateDamaged', `no directory has a usable state, so restore a backup. ${reasons}`)
    }
    checkOneCluster(survivors)
    const keys = [...this.directoryOfKeys].find(([publicKeys]) => best.open.sealedFor.has(publicKeys))?.[1]
    const minRevision = Math.min(Math.max(Math.floor(systemClock.wallMs()), 1) * 1000, minRevisionMax)
    const result = { minRevision, survivors, unusable, best: best.survivor, keys, restored: undefined }
    if (dataDir === undefined && save === undefined) return result
    const file = save ?? `${scratch}/snapshot`
    await saveSnapshotFile(nodeFiles, file, best.open.chunks())
    await best.open.close()
    this.best = undefined
    await nodeFiles.remove(best.copy)
    if (dataDir === undefined) return result
    return { ...result, restored: await restoreSnapshot({ file, dataDir, name, listen, keys, minRevision }) }
  }

  async close(): Promise<void> {
    await this.best?.open.close()
    if (this.copies > 0) await nodeFiles.remove(this.scratch)
    for (const lock of this.locks) await lock.close()
    await nodeFiles.remove(this.lockFolder)
  }
}

function temporaryFolder(): string {
  return `${tmpdir()}/nitrostate-recovery-${hex(systemRandom.bytes(8))}`
}

/** The usual advice of these errors is for a node that starts. */
function explained(error: NitroError, directory: string): NitroError {
  const { code, details } = error
  const missing = typeof details['missing'] === 'string' ? details['missing'] : undefined
  const what =
    missing === undefined
      ? error.message
      : `the cluster ran ${missing}; recover with the members' release, and give their programs (--programs)`
  return new NitroError(code, `${directory}: ${what}`, { details, cause: error })
}
