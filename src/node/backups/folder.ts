/**
 * Prunes the folder of scheduled backups. Files with other names, also those of other clusters, are never touched.
 *
 * Backups are removed in the order in which they were made. That is the order of their names, unless a clock was wrong. For as long
 * as the two differ, a hidden file lists the names in the true order.
 */
import { fromLatin1, latin1, replaceFile } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import { backupName, parseNames } from './names.ts'
import type { BackupName } from './names.ts'
import type { BackupPlan } from './options.ts'

type Retention = Pick<BackupPlan, 'keep' | 'next'>

/** Of the chains of one scheduled time, the first and this many of the latest stay. So a member that keeps restarting fills no disk. */
const laterChainsMax = 8

export class BackupFolder {
  private readonly files: Files
  private readonly dir: string
  private readonly cluster: string
  private readonly orderName: string

  constructor(files: Files, dir: string, clusterId: string) {
    this.files = files
    this.dir = dir
    this.cluster = clusterId.slice(0, 16)
    this.orderName = `.order-${this.cluster}`
  }

  nameFor(timeMs: number, isEncrypted: boolean, chain?: string): string {
    return backupName(this.cluster, timeMs, isEncrypted, chain)
  }

  pathOf(name: string): string {
    return `${this.dir}/${name}`
  }

  /** Makes the folder, and removes the partial backups of members that ended while they wrote. */
  async prepare(): Promise<void> {
    await this.files.makeDirectory(this.dir)
    await this.remove((await this.ownFiles()).filter((one) => one.isPartial && isBackup(one)))
  }

  /**
   * Renames a file whose command has failed, and removes the earlier ones of that kind. So retries neither fill the disk nor
   * take the place of good backups.
   */
  async markUnshipped(name: string): Promise<void> {
    const earlier = (await this.ownFiles()).filter(({ isUnshipped }) => isUnshipped)
    const marked = name.replace('.snap', '-unshipped.snap')
    await this.files.rename(this.pathOf(name), this.pathOf(marked))
    await this.remove(earlier.filter((one) => one.name !== marked))
  }

  /** Keeps the good backup `newest`, and the latest others up to `keep` in all. The chains of one scheduled time count as one. */
  async prune(newest: string, retention: Retention): Promise<void> {
    const own = await this.ownFiles()
    const others = (await this.goodBackups(own)).filter(({ name }) => name !== newest)
    const kept = retained([...others, ...parseNames([newest])], retention)
    const names = kept.map(({ name }) => name)
    const isSorted = names.join() === names.toSorted().join()
    if (!isSorted) await replaceFile(this.files, this.dir, this.orderName, fromLatin1(names.join('\n')))
    const chains = new Set([...kept, ...own.filter((one) => one.isPartial && isBackup(one))].map(({ chain }) => chain))
    await this.remove(own.filter((one) => !isBackup(one) && !chains.has(one.chain)))
    await this.remove(own.filter((one) => isBackup(one) && !one.isPartial && !names.includes(one.name)))
    if (isSorted) await this.files.remove(this.pathOf(this.orderName))
  }

  /** Removes the changes of the chosen chains, but not their bases. */
  async removeChanges(isChosen: (chain: string | undefined) => boolean): Promise<void> {
    await this.remove((await this.ownFiles()).filter((one) => !isBackup(one) && isChosen(one.chain)))
  }

  /** The latest good backup, with the time in its name. */
  async newest(): Promise<{ readonly file: string; readonly timeMs: number } | undefined> {
    const last = (await this.goodBackups(await this.ownFiles())).at(-1)
    return last === undefined || Number.isNaN(last.timeMs) ? undefined : { file: last.name, timeMs: last.timeMs }
  }

  /** Oldest first. */
  private async goodBackups(own: readonly BackupName[]): Promise<readonly BackupName[]> {
    const order = await this.files.readFile(this.pathOf(this.orderName))
    const places = new Map((order ? latin1(order).split('\n') : []).map((name, place) => [name, place]))
    const placeOf = ({ name }: BackupName): number => places.get(name) ?? places.size
    return own
      .filter((one) => isBackup(one) && !one.isPartial && !one.isUnshipped)
      .toSorted((a, b) => placeOf(a) - placeOf(b))
  }

  private async ownFiles(): Promise<readonly BackupName[]> {
    return parseNames(await this.files.list(this.dir)).filter(({ cluster }) => cluster === this.cluster)
  }

  /** The last changes go first, so an interruption leaves no gap. */
  private async remove(files: readonly BackupName[]): Promise<void> {
    for (const { name } of files.toReversed()) await this.files.remove(this.pathOf(name))
  }
}

function isBackup({ number }: BackupName): boolean {
  return number === undefined
}

/** The latest `keep` always stay. The times in the names can only keep more. */
function retained(backups: readonly BackupName[], { keep, next }: Retention): readonly BackupName[] {
  const groups: BackupName[][] = []
  let previousMs: number | undefined
  for (const backup of backups) {
    const nextMs = backup.chain === undefined || Number.isNaN(backup.timeMs) ? undefined : next(backup.timeMs)
    if (nextMs !== undefined && nextMs === previousMs) groups.at(-1)?.push(backup)
    else groups.push([backup])
    previousMs = nextMs
  }
  const scheduled = groups
    .slice(-keep)
    .flatMap((group) => group.filter((_, at) => at === 0 || at >= group.length - laterChainsMax))
  const kept = new Set([...scheduled, ...backups.slice(-keep)])
  return backups.filter((one) => kept.has(one))
}
