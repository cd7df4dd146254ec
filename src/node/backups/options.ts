/** The option `backup` of `openNode`, and its validation. */
import { NitroError, OptionRules, bindContext, checkList, checkObject, loadOnDemand } from '../../../base/index.ts'
import type { FoundingArchive, ReplicaPorts } from '../../replica/index.ts'
import { checkPublicKeys } from '../../disk/index.ts'
import { cronOf } from '../../sync/cron.ts'
import type { fetchedArchive } from './archive/fetch.ts'
import type { ContinuousSchedule } from './continuous.ts'

/** Scheduled backups. Of all members that have this option, one makes each backup. */
export interface BackupOptions {
  /** The folder for the files. Members may share one, or have one each. */
  readonly dir: string
  /** The interval in milliseconds, from 1,000 on. Default: one hour. */
  readonly everyMs?: number | undefined
  /** A cron expression in UTC, in place of `everyMs`. */
  readonly cron?: string | undefined
  /** How many backups of this cluster stay in the folder. Default 24. */
  readonly keep?: number | undefined
  /** Public keys of age. With them the files are encrypted, and hold the cluster secret. */
  readonly encryptTo?: readonly string[] | undefined
  /** A shell command that ships each verified file elsewhere. It gets the path as `$1` and `$NITROSTATE_BACKUP_FILE`. */
  readonly command?: string | undefined
  /** Ships each verified file, in place of `command`. It gets the path, and resolves once the file is stored elsewhere. */
  readonly ship?: ((file: string, signal: AbortSignal) => Promise<unknown>) | undefined
  /** Switches continuous backup on: the changes since each backup are saved and shipped at this interval, from 1,000 on. */
  readonly continuousMs?: number | undefined
  /** A name for this installation, such as `production`. Archives with different names are never mixed. Default: `default`. */
  readonly environment?: string | undefined
  /**
   * Lets replicas with `discover` come back after the loss of all disks: before they found a cluster, one of them restores the
   * archive. This shell command copies all shipped files into the folder `$1`. It must fail if it cannot. A cluster is then
   * founded only after a small file with its first revision is shipped, and a second look at the archive has shown nothing else that is new.
   */
  readonly fetchCommand?: string | undefined
  /** Copies all shipped files into the folder, in place of `fetchCommand`. It must reject if it cannot. */
  readonly fetch?: ((folder: string, signal: AbortSignal, names?: readonly string[]) => Promise<unknown>) | undefined
  /**
   * A shell command that prints the names of all shipped files, one on each line. It must fail if it cannot. A restore then fetches
   * only the files that it needs: `fetchCommand` finds their names in the file `$2`, and `fetch` gets them as `names`. The running
   * cluster also lists the archive regularly, and reports a gap or another cluster's files as a failed backup.
   */
  readonly listCommand?: string | undefined
  /** Returns the names of all shipped files, in place of `listCommand`. */
  readonly list?: ((signal: AbortSignal) => Promise<readonly string[]>) | undefined
  /** If the archive has no backup, empty replicas wait with `true`, and begin without data with `false`. Default: `foundUntil` decides. */
  readonly mustExist?: boolean | undefined
  /** The file with the private key that opens a fetched archive. */
  readonly keyFile?: string | undefined
  /** The time limit for one backup, including the command, and for one fetch. Default: one hour. */
  readonly timeoutMs?: number | undefined
}

/** Checked options with their defaults. */
export interface BackupPlan extends Pick<BackupOptions, 'dir' | 'encryptTo' | 'command' | 'ship'> {
  /** The first scheduled time after `afterMs`, in milliseconds since 1970; `Infinity` after the last one. */
  readonly next: (afterMs: number) => number
  readonly keep: number
  readonly timeoutMs: number
  readonly continuous?: ContinuousPlan | undefined
}

export interface ContinuousPlan extends Pick<BackupOptions, 'list' | 'listCommand'> {
  readonly intervalMs: number
  readonly environment: string
  readonly Schedule: typeof ContinuousSchedule
}

/** Kept, so that only the first node of a process waits for an import. Virtual time would not wait with it. */
let Schedule: typeof ContinuousSchedule | undefined
let openArchive: typeof fetchedArchive | undefined

const hourMs = 3_600_000
const backupTimeoutMsMax = 7 * 24 * hourMs

const rules = new OptionRules<BackupOptions>(
  {
    dir: 'string',
    everyMs: 'number',
    cron: 'string',
    keep: 'number',
    encryptTo: 'any',
    command: 'string',
    ship: 'function',
    continuousMs: 'number',
    environment: 'string',
    fetchCommand: 'string',
    fetch: 'function',
    listCommand: 'string',
    list: 'function',
    mustExist: 'boolean',
    keyFile: 'string',
    timeoutMs: 'number',
  },
  { strict: true },
)

/** Throws `InvalidArgument`. */
export async function backupPlanOf(options: BackupOptions, nowMs: number): Promise<BackupPlan> {
  checkObject(options, 'backup', "{ dir: 'backups' }")
  rules.check(options, 'backup')
  const { dir, command, ship, keep = 24, timeoutMs = hourMs } = options
  let { encryptTo } = options
  if (!dir) throw invalid('dir is missing, the folder for the files')
  if (command?.trim() === '') throw invalid('command is empty; leave it out to keep the files only in dir')
  if (command !== undefined && ship !== undefined) throw invalid('give command or ship, not both')
  checkWhole('keep', keep, 1)
  checkWhole('timeoutMs', timeoutMs, 1000, backupTimeoutMsMax)
  if (encryptTo !== undefined) {
    checkList(encryptTo, 'backup.encryptTo', "['age1...']")
    encryptTo = await checkPublicKeys(encryptTo, 'backup.encryptTo (--backup-encrypt-to)')
  }
  const next = scheduleOf(options, nowMs)
  return {
    dir,
    encryptTo,
    command,
    ship: ship && bindContext(ship),
    keep,
    timeoutMs,
    next,
    continuous: await continuousPlanOf(options),
  }
}

/** The archive that empty replicas restore, if they do. `mayRestore`: the node has `discover` and `dataDir`. Throws `InvalidArgument`. */
export async function foundingArchiveOf(
  options: BackupOptions,
  { command, continuous, encryptTo, ship, timeoutMs }: BackupPlan,
  ports: ReplicaPorts,
  mayRestore: boolean,
): Promise<FoundingArchive | undefined> {
  const { dir, fetch, fetchCommand, keyFile, list, listCommand, mustExist } = options
  checkListing(options)
  if (fetch === undefined && fetchCommand === undefined) {
    if (keyFile !== undefined || mustExist === true)
      throw invalid(
        `${mustExist ? 'mustExist' : 'keyFile'} has no use without fetch or fetchCommand (--backup-fetch-command)`,
      )
    return undefined
  }
  if (fetch !== undefined && fetchCommand !== undefined) throw invalid('give fetchCommand or fetch, not both')
  // A command that copies to another place would succeed, and the archive would seem empty.
  if (fetchCommand !== undefined && !/\$\{?(?:[1@]|NITROSTATE_BACKUP_FILE)/.test(fetchCommand))
    throw invalid(
      'fetchCommand (--backup-fetch-command) must copy the archive into "$1"; in a shell, put it in single quotes',
    )
  if (continuous === undefined) throw invalid('fetching the archive needs continuousMs (--backup-continuous)')
  if (!mayRestore) throw invalid('only replicas with discover and dataDir fetch the archive')
  if (ship === undefined && command === undefined)
    ports.logger.warn({ dir }, 'backups are fetched but not shipped, so they are lost if this folder is lost')
  openArchive ??= (await loadOnDemand('archives', () => import('./archive/fetch.ts'))).fetchedArchive
  const { environment, intervalMs } = continuous
  const access = { command, ship, fetch, fetchCommand, list, listCommand }
  return openArchive({ ...access, dir, encryptTo, keyFile, mustExist, environment, intervalMs, timeoutMs }, ports)
}

function checkListing({ fetch, fetchCommand = '', list, listCommand }: BackupOptions): void {
  if (list !== undefined && listCommand !== undefined) throw invalid('give listCommand or list, not both')
  // With each of these mistakes, the archive could seem empty.
  if (listCommand?.trim() === '') throw invalid('listCommand is empty; leave it out to fetch the whole archive')
  const isListed = (list ?? listCommand) !== undefined
  if (fetch === undefined && (isListed ? !/\$\{?[2@]/.test(fetchCommand) : fetchCommand.includes('"$2"')))
    throw invalid(
      'listCommand (--backup-list-command) goes together with a fetchCommand that copies the files named in "$2", which is a file with one name on each line; give both, or neither listCommand nor "$2" to fetch the whole archive',
    )
}

async function continuousPlanOf({
  continuousMs,
  environment = 'default',
  list,
  listCommand,
}: BackupOptions): Promise<ContinuousPlan | undefined> {
  if (!/^[\w.-]{1,64}$/.test(environment))
    throw invalid('environment must have 1 to 64 letters, digits, dots, hyphens or underscores')
  if (continuousMs === undefined) return undefined
  checkWhole('continuousMs', continuousMs, 1000, hourMs)
  Schedule ??= (await loadOnDemand('continuous backup', () => import('./continuous.ts'))).ContinuousSchedule
  return { intervalMs: continuousMs, environment, list, listCommand, Schedule }
}

function scheduleOf({ everyMs, cron }: BackupOptions, nowMs: number): BackupPlan['next'] {
  if (cron === undefined) {
    const intervalMs = everyMs ?? hourMs
    checkWhole('everyMs', intervalMs, 1000)
    return (afterMs) => (Math.floor(afterMs / intervalMs) + 1) * intervalMs
  }
  if (everyMs !== undefined) throw invalid('give everyMs or cron, not both')
  const next = cronOf({ name: 'backup', cron })
  if (next(nowMs) === undefined) throw invalid(`the schedule ${JSON.stringify(cron)} has no time in the future`)
  return (afterMs) => next(afterMs) ?? Infinity
}

function checkWhole(name: string, value: number, min: number, max = Number.MAX_SAFE_INTEGER): void {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return
  const range = max === Number.MAX_SAFE_INTEGER ? `from ${min} on` : `from ${min} to ${max}`
  throw invalid(`${name} is ${value}; it must be a whole number ${range}`)
}

function invalid(why: string): NitroError {
  return new NitroError('InvalidArgument', `backup: ${why}`)
}
