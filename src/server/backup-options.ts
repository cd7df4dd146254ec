/** Reads the server's settings for scheduled backups. */
import type { BackupOptions } from '../node/index.ts'
import { homePath } from './config-file.ts'
import { millisecondsOf } from './durations.ts'
import { invalid, readBoolean, readCount, readList, readMilliseconds, readText } from './setting-values.ts'
import type { GivenSettings, SettingValue } from './setting-values.ts'

type Schedule = Pick<BackupOptions, 'everyMs' | 'cron'>

/** The settings `--backup-...`. Without a folder there are no others. */
export interface ServerBackupOptions {
  readonly backupDir?: string | undefined
  readonly backupSchedule?: Schedule | undefined
  readonly backupContinuous?: number | undefined
  readonly backupEnvironment?: string | undefined
  readonly backupKeep?: number | undefined
  readonly backupEncryptTo?: readonly string[] | undefined
  readonly backupCommand?: string | undefined
  readonly backupFetchCommand?: string | undefined
  readonly backupListCommand?: string | undefined
  readonly backupMustExist?: boolean | undefined
  readonly backupKeyFile?: string | undefined
  readonly backupTimeoutMs?: number | undefined
}

/** Throws `InvalidArgument`. */
export function readBackupOptions(given: GivenSettings): ServerBackupOptions {
  const dir = readText(given.backupDir)
  if (dir === undefined) {
    const stray =
      given.backupSchedule ??
      given.backupContinuous ??
      given.backupEnvironment ??
      given.backupKeep ??
      given.backupEncryptTo ??
      given.backupCommand ??
      given.backupFetchCommand ??
      given.backupListCommand ??
      given.backupMustExist ??
      given.backupKeyFile ??
      given.backupTimeoutMs
    if (stray !== undefined) throw invalid(stray, 'scheduled backups need --backup-dir, the folder for the files')
    return {}
  }
  const keyFile = readText(given.backupKeyFile)
  const backupKeep = readCount(given.backupKeep, 1_000_000)
  if (backupKeep === 0) throw invalid(given.backupKeep, 'at least one backup must be kept')
  return {
    backupDir: homePath(dir),
    backupSchedule: readSchedule(given.backupSchedule),
    backupContinuous: readInterval(given.backupContinuous),
    backupEnvironment: readText(given.backupEnvironment),
    backupKeep,
    backupEncryptTo: readList(given.backupEncryptTo),
    backupCommand: readText(given.backupCommand),
    backupFetchCommand: readText(given.backupFetchCommand),
    backupListCommand: readText(given.backupListCommand),
    backupMustExist: readBoolean(given.backupMustExist),
    backupKeyFile: keyFile && homePath(keyFile),
    backupTimeoutMs: readMilliseconds(given.backupTimeoutMs, 1000, 604_800_000),
  }
}

/** The option `backup` of the node. */
export function backupOf(options: ServerBackupOptions): BackupOptions | undefined {
  const { backupDir: dir, backupKeep: keep, backupEncryptTo: encryptTo, backupCommand: command } = options
  if (dir === undefined) return undefined
  const continuous = {
    continuousMs: options.backupContinuous,
    environment: options.backupEnvironment,
    fetchCommand: options.backupFetchCommand,
    listCommand: options.backupListCommand,
    mustExist: options.backupMustExist,
    keyFile: options.backupKeyFile,
  }
  return { dir, ...continuous, ...options.backupSchedule, keep, encryptTo, command, timeoutMs: options.backupTimeoutMs }
}

function readInterval(given: SettingValue | undefined): number | undefined {
  const text = readText(given)
  if (text === undefined) return undefined
  const ms = millisecondsOf(text)
  if (ms >= 1000 && ms <= 3_600_000) return ms
  throw invalid(given, `expected an interval from 1s to 1h, such as 10s, not "${text}"`)
}

function readSchedule(given: SettingValue | undefined): Schedule | undefined {
  const text = readText(given)
  if (text === undefined) return undefined
  if (/^@|\s/.test(text)) return { cron: text }
  const everyMs = millisecondsOf(text)
  if (everyMs >= 1000) return { everyMs }
  throw invalid(
    given,
    `expected an interval such as 30m, 6h or 1d, or a cron expression such as "0 3 * * *", not "${text}"`,
  )
}
