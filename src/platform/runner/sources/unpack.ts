/**
 * Safely extracts an untrusted, compressed tar archive of a service's source. Nothing is written outside the directory:
 * paths with `..` are refused, and links are created last, so that no path leads through one.
 */
import { createReadStream } from 'node:fs'
import { mkdir, realpath, rm, symlink, writeFile } from 'node:fs/promises'
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path'
import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import { runLimits } from '../state/values.ts'
import { TarReader } from './tar-reader.ts'
import type { TarEntry } from './tar.ts'

export interface UnpackOptions {
  /** The number of leading path components to remove. */
  readonly strip?: number | undefined
  readonly signal?: AbortSignal | undefined
  readonly limits?: { readonly unpackedBytesMax: number; readonly filesMax: number } | undefined
}

/** Whether a path is that of a directory or of something in it, going by the names alone. */
export function isWithin(directory: string, path: string): boolean {
  const [first] = relative(directory, path).split(sep)
  return first !== '..'
}

/** `into` must be empty or missing. Throws `BuildFailed`, or the reason of the signal. */
export async function unpack(archive: string, into: string, options: UnpackOptions = {}): Promise<void> {
  const chunks = pipeline(createReadStream(archive), createGunzip(), () => {})
  try {
    await mkdir(into, { recursive: true })
    const root = await realpath(into)
    await makeLinks(root, await writeFiles(root, new TarReader(chunks), options))
  } catch (error) {
    options.signal?.throwIfAborted()
    throw isNitroError(error) ? error : refused(messageOf(error))
  } finally {
    chunks.destroy()
  }
}

/** Writes files and directories, and returns the links that remain to be created. */
async function writeFiles(
  root: string,
  reader: TarReader,
  { strip = 0, signal, limits = runLimits }: UnpackOptions,
): Promise<readonly TarEntry[]> {
  const links: TarEntry[] = []
  const written = new Set<string>()
  let count = 0
  let bytes = 0
  for (let entry = await reader.next(); entry !== undefined; entry = await reader.next()) {
    signal?.throwIfAborted()
    if (++count > limits.filesMax) throw refused(`it has more than ${limits.filesMax} files`)
    bytes += entry.bytes
    if (bytes > limits.unpackedBytesMax) throw refused(`it has more than ${limits.unpackedBytesMax} bytes`)
    const parts = entry.path.split('/').filter((part) => part !== '' && part !== '.')
    if (isAbsolute(entry.path) || parts.includes('..')) throw refused(`${entry.path} lies outside of it`)
    const path = join(root, ...parts.slice(strip))
    if (path === root && entry.type !== 'directory') throw refused(`"${entry.path}" is no name of a file in it`)
    await mkdir(entry.type === 'directory' ? path : dirname(path), { recursive: true })
    if (entry.type === 'link') links.push({ ...entry, path })
    if (entry.type !== 'file') continue
    // Some published packages have a file twice. The last one counts, as with npm and tar.
    if (written.has(path)) await rm(path)
    written.add(path)
    await writeFile(path, reader.content(entry.bytes), { flag: 'wx', mode: entry.isExecutable ? 0o755 : 0o644 })
  }
  return links
}

async function makeLinks(root: string, links: readonly TarEntry[]): Promise<void> {
  const leaving = (path: string): NitroError => refused(`the link ${relative(root, path)} leads out of it`)
  for (const { path, target } of links) {
    if (isAbsolute(target) || !isWithin(root, resolve(dirname(path), target))) throw leaving(path)
    await symlink(target, path)
  }
  // A chain of links can escape even if each link alone stays inside.
  for (const { path } of links) if (!isWithin(root, await realpath(path).catch(() => root))) throw leaving(path)
}

function refused(why: string): NitroError {
  return new NitroError('BuildFailed', `the archive can't be unpacked: ${why}`)
}
