/** Copies the data directory of a stopped node, and changes nothing in it. */
import { constants, existsSync } from 'node:fs'
import { access, cp, chmod, readdir, realpath, symlink } from 'node:fs/promises'
import { basename, dirname, join, sep } from 'node:path'
import { NitroError, equalBytes, isNitroError } from '../../../base/index.ts'
import type { Kv } from '../../../base/index.ts'
import { lockName } from '../lock.ts'
import { witnessName } from '../log/witness.ts'
import { absolutePath } from './absolute-path.ts'
import { isOpenHere, levelFactory } from './level.ts'
import { diskError } from './disk-error.ts'
import { nodeFiles } from './node-files.ts'

/** Every release holds this lock for as long as a node runs. */
const stateLock = `state/${lockName}`

/**
 * Takes the lock of a data directory until the result is closed; undefined if it has none that this process may take, as on
 * a read-only mount. Opening the lock's database would rewrite its files, so a new database at `scratch` gets a link to its lock
 * file. Throws `DirectoryLocked`.
 */
export async function holdDirectory(directory: string, scratch: string): Promise<Kv | undefined> {
  if (await isOpenHere(`${directory}/${stateLock}`)) throw inUse(directory)
  const file = join(absolutePath(directory), stateLock, 'LOCK')
  try {
    await access(file, constants.W_OK)
  } catch {
    return undefined
  }
  await nodeFiles.makeDirectory(scratch)
  try {
    await symlink(file, `${scratch}/LOCK`)
    return await levelFactory.open(scratch, { create: true })
  } catch (error) {
    throw isNitroError(error, 'DirectoryLocked') ? inUse(directory) : diskError(error, 'lock', scratch)
  }
}

/** Copies the named files and folders, as far as they exist. Throws `DirectoryLocked` if the log grows meanwhile. */
export async function copyDirectory(directory: string, names: readonly string[], copy: string): Promise<void> {
  const witness = async (): Promise<Uint8Array> =>
    (await nodeFiles.readFile(`${directory}/log/${witnessName}`).catch(() => undefined)) ?? new Uint8Array()
  const before = await witness()
  const [from, to] = [absolutePath(directory), absolutePath(copy)]
  // Closing any descriptor of the lock file would release this process's lock.
  const filter = (path: string): boolean => path !== join(from, stateLock)
  await nodeFiles.makeDirectory(copy)
  try {
    for (const name of names.filter((one) => existsSync(join(from, one)))) {
      const options = { recursive: true, dereference: true, mode: constants.COPYFILE_FICLONE, filter }
      await cp(join(from, name), join(to, name), options)
    }
    await makeWritable(to)
  } catch (error) {
    throw diskError(error, 'copy', `${directory} to ${copy}`)
  }
  if (!equalBytes(before, await witness())) throw inUse(directory)
}

/** A copy keeps the permissions of its original, which a careful operator may have made read-only. */
async function makeWritable(directory: string): Promise<void> {
  await chmod(directory, 0o700)
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name)
    await (entry.isDirectory() ? makeWritable(path) : chmod(path, 0o600))
  }
}

/** Whether a path, which need not exist, is a directory or lies within it. Links are followed. */
export async function isWithin(path: string, directory: string): Promise<boolean> {
  return `${await realPathOf(path)}${sep}`.startsWith(`${await realPathOf(directory)}${sep}`)
}

/** The path without links. It need not exist. */
export function realPathOf(path: string): Promise<string> {
  const absolute = absolutePath(path)
  // On Windows even a root can be missing.
  if (dirname(absolute) === absolute) return Promise.resolve(absolute)
  return realpath(absolute).catch(async () => join(await realPathOf(dirname(absolute)), basename(absolute)))
}

function inUse(directory: string): NitroError {
  const message = `a node is running on ${directory}: stop it first, and keep it from restarting`
  return new NitroError('DirectoryLocked', message, { details: { path: directory } })
}
