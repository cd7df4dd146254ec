/** The file operations of an installation. */
import { link, mkdir, readFile, readdir, readlink, rm, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/** Replaces the contents of these files while `run` runs. If it fails, the caller must discard the directory. */
export async function withFiles(
  directory: string,
  files: Readonly<Record<string, string>>,
  run: () => Promise<unknown>,
): Promise<void> {
  const before = new Map<string, Buffer>()
  for (const [name, content] of Object.entries(files)) {
    const path = join(directory, name)
    before.set(path, await readFile(path))
    await replace(path, content)
  }
  await run()
  for (const [path, content] of before) await replace(path, content)
}

/** Never writes through a link. */
export async function replace(path: string, content: string | Buffer): Promise<void> {
  await rm(path, { force: true })
  await writeFile(path, content, { flag: 'wx' })
}

/** Copies a directory by hard links. */
export async function linkTree(from: string, to: string, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  await mkdir(to)
  for (const entry of await readdir(from, { withFileTypes: true })) {
    const source = join(from, entry.name)
    const copy = join(to, entry.name)
    if (entry.isDirectory()) await linkTree(source, copy, signal)
    else if (entry.isSymbolicLink()) await symlink(await readlink(source), copy)
    else await link(source, copy)
  }
}
