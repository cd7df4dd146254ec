/** The settings of a continuous backup whose keys and archive are in one directory. */
import { readFileSync } from 'node:fs'
import { copyFile, mkdir, readdir, rename, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { BackupOptions } from 'nitrostate'
import { until } from '../0.2.0/engine/output.ts'
import { command } from '../0.3.0/command.ts'
import type { Context } from '../0.3.0/state/subject.ts'

export async function makeKey(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true })
  await writeFile(join(directory, 'public.key'), await command('snapshot key', join(directory, 'backup.key')))
}

/** An encrypted, continuous backup that is shipped to the folder `archive`. */
export function continuousBackup(directory: string): BackupOptions {
  const publicKey = readFileSync(join(directory, 'public.key'), 'utf8')
  const ship = async (file: string): Promise<void> => {
    const partial = join(directory, basename(file))
    await mkdir(join(directory, 'archive'), { recursive: true })
    await copyFile(file, partial)
    await rename(partial, join(directory, 'archive', basename(file)))
  }
  return { dir: join(directory, 'backups'), continuousMs: 1000, environment: 'shop', encryptTo: [publicKey], ship }
}

/** Waits until the archive has all writes so far. */
export function shipped({ node }: Context): Promise<void> {
  const nowMs = Date.now()
  return until('the writes are shipped', () => (node.status().backup?.shipped?.timeMs ?? 0) > nowMs)
}

/** The options of an empty replica that restores the archive by itself. */
export function restoringReplica(directory: string, listen: string) {
  const archive = join(directory, 'archive')
  const backup: BackupOptions = {
    ...continuousBackup(directory),
    dir: join(directory, 'new-backups'),
    keyFile: join(directory, 'backup.key'),
    list: () => readdir(archive),
    fetch: (folder, _signal, names = []) =>
      Promise.all(names.map((name) => copyFile(join(archive, name), join(folder, name)))),
  }
  return {
    listen,
    discover: [listen],
    voters: 1,
    joinSecret: '0123456789abcdef'.repeat(4),
    dataDir: join(directory, 'replica'),
    backup,
  }
}
