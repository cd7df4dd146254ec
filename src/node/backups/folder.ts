/**
 * Names and prunes the files of scheduled backups. A name has the cluster's id and the time, such as
 * `backup-9492f26790219837-20260301T030000Z.snap.age`. Files with other names, also those of other clusters, are never touched.
 */
import type { Files } from '../../../base/index.ts'

export class BackupFolder {
  private readonly files: Files
  private readonly dir: string
  private readonly prefix: string
  private readonly pattern: RegExp

  constructor(files: Files, dir: string, clusterId: string) {
    this.files = files
    this.dir = dir
    this.prefix = `backup-${clusterId.slice(0, 16)}-`
    this.pattern = new RegExp(`^${this.prefix}\\d{8}T\\d{6}Z(-unshipped)?\\.snap(\\.age)?(\\.tmp)?$`)
  }

  nameFor(timeMs: number, isEncrypted: boolean): string {
    const time = new Date(timeMs).toISOString().replaceAll(/[-:]|\.\d+/g, '')
    return `${this.prefix}${time}.snap${isEncrypted ? '.age' : ''}`
  }

  pathOf(name: string): string {
    return `${this.dir}/${name}`
  }

  /** Makes the folder, and removes the partial files of members that ended while they wrote. */
  async prepare(): Promise<void> {
    await this.files.makeDirectory(this.dir)
    await this.remove((await this.ownNames()).filter((name) => name.endsWith('.tmp')))
  }

  /**
   * Renames a file whose command has failed, and removes the earlier ones of that kind. So retries neither fill the disk nor
   * take the place of good backups.
   */
  async markUnshipped(name: string): Promise<void> {
    const earlier = (await this.ownNames()).filter(isUnshipped)
    const marked = name.replace('.snap', '-unshipped.snap')
    await this.files.rename(this.pathOf(name), this.pathOf(marked))
    await this.remove(earlier.filter((one) => one !== marked))
  }

  /** Keeps the good backup `newest`, even if the clock has gone back, and the latest others up to `keep` in all. */
  async prune(newest: string, keep: number): Promise<void> {
    const others = (await this.ownNames()).filter((name) => name !== newest && !name.endsWith('.tmp'))
    const good = others.filter((name) => !isUnshipped(name)).toReversed()
    await this.remove([...others.filter(isUnshipped), ...good.slice(keep - 1)])
  }

  /** The latest good backup, with the time in its name. */
  async newest(): Promise<{ readonly file: string; readonly timeMs: number } | undefined> {
    const file = (await this.ownNames()).findLast((name) => !name.endsWith('.tmp') && !isUnshipped(name))
    if (file === undefined) return undefined
    const time = file.slice(this.prefix.length).replace(/^(....)(..)(..)T(..)(..)(..)Z.*/, '$1-$2-$3T$4:$5:$6Z')
    const timeMs = Date.parse(time)
    return Number.isNaN(timeMs) ? undefined : { file, timeMs }
  }

  /** Oldest first. */
  private async ownNames(): Promise<readonly string[]> {
    return (await this.files.list(this.dir)).filter((name) => this.pattern.test(name))
  }

  private async remove(names: readonly string[]): Promise<void> {
    for (const name of names) await this.files.remove(this.pathOf(name))
  }
}

function isUnshipped(name: string): boolean {
  return name.includes('-unshipped.')
}
