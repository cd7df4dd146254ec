/** Reads the server's settings for scheduled backups. */
import type { BackupOptions } from '../node/index.ts'
import { homePath } from './config-file.ts'
import { invalid, readCount, readList, readMilliseconds, readText } from './setting-values.ts'
import type { GivenSettings, SettingValue } from './setting-values.ts'

const unitsMs: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }

/** Undefined if backups are not configured. Throws `InvalidArgument`. */
export function readBackupOptions(given: GivenSettings): BackupOptions | undefined {
  const dir = readText(given.backupDir)
  if (dir === undefined) {
    const stray =
      given.backupSchedule ?? given.backupKeep ?? given.backupEncryptTo ?? given.backupCommand ?? given.backupTimeoutMs
    if (stray !== undefined) throw invalid(stray, 'scheduled backups need --backup-dir, the folder for the files')
    return undefined
  }
  const keep = readCount(given.backupKeep, 1_000_000)
  if (keep === 0) throw invalid(given.backupKeep, 'at least one backup must be kept')
  return {
    dir: homePath(dir),
    ...readSchedule(given.backupSchedule),
    keep,
    encryptTo: readList(given.backupEncryptTo),
    command: readText(given.backupCommand),
    timeoutMs: readMilliseconds(given.backupTimeoutMs, 1000, 604_800_000),
  }
}

function readSchedule(given: SettingValue | undefined): Pick<BackupOptions, 'everyMs' | 'cron'> {
  const text = readText(given)
  if (text === undefined) return {}
  if (/^@|\s/.test(text)) return { cron: text }
  const [, count, unit = ''] = /^([1-9]\d{0,5})([smhd])$/.exec(text) ?? []
  if (count !== undefined) return { everyMs: Number(count) * (unitsMs[unit] as number) }
  throw invalid(
    given,
    `expected an interval such as 30m, 6h or 1d, or a cron expression such as "0 3 * * *", not "${text}"`,
  )
}
