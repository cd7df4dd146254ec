/**
 * Recovers a cluster that has lost its majority for good. Each directory that is left is copied and read to the end of its
 * log. The best one becomes a backup, which is restored as any other.
 */
import {
  NitroError,
  isNitroError,
  latin1,
  silentLogger,
  silentMetrics,
  standardErrorLogger,
  systemClock,
  systemScheduler,
} from '../../../base/index.ts'
import type { Kv } from '../../../base/index.ts'
import {
  MemberKeys,
  defaultCallTimeoutMs,
  defaultSizes,
  isAhead,
  memberFileNames,
  openSurvivor,
  recoveryRevision,
  recoveryName,
} from '../../replica/index.ts'
import type { OpenSurvivor } from '../../replica/index.ts'
import {
  copyDirectory,
  holdDirectory,
  levelFactory,
  nodeCrypto,
  nodeFiles,
  saveSnapshotFile,
  temporaryFolder,
} from '../../disk/index.ts'
import { guardOf } from '../containment/index.ts'
import { minRevisionMax } from '../first-revision.ts'
import { interrupterOf } from '../node-ports.ts'
import { restoreSnapshot } from '../restore.ts'
import { checkBackupPath, checkDirectories, checkOneCluster, distinctDirectories } from './directories.ts'
import { checkRecoverOptions } from './options.ts'
import type { RecoverOptions, RecoverResult, Survivor, UnusableDirectory } from './options.ts'
import { removeCopies, savedCallsFolder } from './scratch.ts'
import { Target } from './target.ts'

const neededNames = memberFileNames(({ recovery }) => recovery)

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
  const { dataDir, save } = options
  const directories = await distinctDirectories(options.directories)
  await checkDirectories(
    directories,
    [dataDir, save].filter((path) => path !== undefined),
  )
  if (save !== undefined) await checkBackupPath(save, dataDir)
  const target = dataDir === undefined ? undefined : await Target.check(dataDir, options)
  const temporary = await temporaryFolder('nitrostate-recovery-')
  const recovery = new Recovery(options, target, temporary.path)
  try {
    await recovery.open(directories)
    for (const directory of directories) await recovery.read(directory)
    return await recovery.finish()
  } finally {
    try {
      await recovery.close()
    } finally {
      await temporary.remove()
    }
  }
}

class Recovery {
  private readonly options: RecoverOptions
  private readonly target: Target | undefined
  private readonly temporary: string
  /** Holds the copies. It lies on the disk of the result, which needs about as much room. */
  private readonly scratch: string
  private readonly locks: Kv[] = []
  private readonly survivors: Survivor[] = []
  private readonly unusable: UnusableDirectory[] = []
  private best: { readonly survivor: Survivor; readonly open: OpenSurvivor; readonly copy: string } | undefined
  /** By the public keys of their members. */
  private readonly directoryOfKeys = new Map<string, string>()
  private copies = 0
  private isComplete = false

  constructor(options: RecoverOptions, target: Target | undefined, temporary: string) {
    const { save } = options
    this.options = options
    this.target = target
    this.temporary = temporary
    this.scratch = target?.scratch ?? (save === undefined ? `${temporary}/copies` : `${save}.${recoveryName}`)
  }

  /** Takes the locks, and removes what an interrupted recovery has left. */
  async open(directories: readonly string[]): Promise<void> {
    for (const [at, directory] of directories.entries()) {
      const lock = await holdDirectory(directory, `${this.temporary}/lock-${at}`)
      if (lock !== undefined) this.locks.push(lock)
    }
    await (this.target?.open() ?? removeCopies(this.scratch))
  }

  async read(directory: string): Promise<void> {
    this.options.onReading?.(directory)
    // The keys count even if the state beside them is unusable.
    const publicKeys = (await MemberKeys.read(nodeFiles, directory))?.pair.publicKeys
    if (publicKeys !== undefined) this.directoryOfKeys.set(latin1(publicKeys), directory)
    const copy = `${this.scratch}/${++this.copies}`
    await copyDirectory(directory, neededNames, copy)
    let open: OpenSurvivor
    try {
      open = await this.openCopy(copy, await savedCallsFolder(this.scratch, directory), publicKeys)
    } catch (error) {
      if (!isNitroError(error)) throw error
      if (error.code !== 'StateDamaged') throw explained(error, directory)
      this.unusable.push({ directory, reason: error.message.replaceAll(copy, directory) })
      return nodeFiles.remove(copy)
    }
    const found = { survivor: { directory, ...open.data }, open, copy }
    this.survivors.push(found.survivor)
    const isBest = this.best === undefined || isAhead(found.survivor, this.best.survivor)
    const other = isBest ? this.best : found
    if (isBest) this.best = found
    await other?.open.close()
    if (other !== undefined) await nodeFiles.remove(other.copy)
  }

  private openCopy(copy: string, savedCalls: string, publicKeys: Uint8Array | undefined): Promise<OpenSurvivor> {
    const { limits = {}, checkPrograms = false, acceptChangedResults = false, upTo = Infinity } = this.options
    const { callTimeoutMs = defaultCallTimeoutMs, dataDir, save } = this.options
    const isKept = dataDir !== undefined || save !== undefined
    const restart = isKept ? 'run the same recovery again' : 'add --data-dir or --save, and run the recovery twice'
    const programs = (this.options.programs ?? []).filter((program) => program.isDeployed !== true)
    const calls = { programs, checkPrograms, callTimeoutMs }
    return openSurvivor(
      copy,
      { ...calls, limits, acceptChangedResults, upTo, publicKeys, sizes: defaultSizes },
      {
        clock: systemClock,
        scheduler: systemScheduler,
        files: nodeFiles,
        kv: levelFactory,
        crypto: nodeCrypto,
        logger: silentLogger,
        metrics: silentMetrics,
        guard: guardOf({ ...calls, dataDir: savedCalls }, standardErrorLogger, systemClock, restart),
        interrupter: interrupterOf(calls),
      },
    )
  }

  async finish(): Promise<RecoverResult> {
    const { best, scratch, survivors, unusable } = this
    const { dataDir, name, listen, save, loseSecrets } = this.options
    if (best === undefined) {
      const reasons = unusable.map(({ directory, reason }) => `${directory}: ${reason}`).join('; ')
      throw new NitroError('StateDamaged', `no directory has a usable state, so restore a backup. ${reasons}`)
    }
    checkOneCluster(survivors)
    const keys = [...this.directoryOfKeys].find(([publicKeys]) => best.open.sealedFor.has(publicKeys))?.[1]
    const minRevision = Math.min(recoveryRevision(best.survivor, systemClock.wallMs()), minRevisionMax)
    const result = { minRevision, survivors, unusable, best: best.survivor, keys, restored: undefined }
    if (dataDir === undefined && save === undefined) return result
    const file = save ?? `${scratch}/snapshot`
    await saveSnapshotFile(nodeFiles, file, best.open.chunks())
    await best.open.close()
    this.best = undefined
    await nodeFiles.remove(best.copy)
    if (dataDir === undefined) return result
    const restored = await restoreSnapshot({ file, dataDir, name, listen, keys, minRevision, loseSecrets })
    this.isComplete = true
    return { ...result, restored }
  }

  async close(): Promise<void> {
    try {
      await this.best?.open.close()
      if (this.target !== undefined) await this.target.close(this.isComplete)
      else if (this.copies > 0) await nodeFiles.remove(this.scratch)
    } finally {
      for (const lock of this.locks) await lock.close()
    }
  }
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
