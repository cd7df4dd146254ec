/**
 * Packs a source folder into a reproducible archive for deployment. Equal contents give equal bytes, regardless of
 * timestamps and owners.
 */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { lstat, readdir, readlink, realpath } from 'node:fs/promises'
import { dirname, join, relative, resolve } from 'node:path'
import { Readable, pipeline } from 'node:stream'
import { createGzip } from 'node:zlib'
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import { sizeText } from '../deploy/sizes.ts'
import type { SourceArchive } from '../deploy/upload.ts'
import { runLimits } from '../state/values.ts'
import { isIgnored, rulesWithin } from './ignore.ts'
import type { IgnoreFile } from './ignore.ts'
import { readText } from './manifest.ts'
import { headerOf, paddingAfter, tarEnd } from './tar.ts'
import type { TarEntry } from './tar.ts'
import { isWithin } from './unpack.ts'

export type Limits = Readonly<Record<'folderBytesMax' | 'unpackedBytesMax' | 'filesMax', number>>

/** The entries to pack, sorted by name. */
export interface Listing {
  readonly root: string
  readonly entries: readonly TarEntry[]
  /** The paths of the `.env` files, which are not among the entries. */
  readonly envFiles: readonly string[]
}

/** Never packed: packages are installed on the host, and a folder `.env` has secrets or Python's packages. */
const leftOut = /^(?:node_modules|\.git|\.DS_Store|\.env(?:\..*)?)$/
/** Files of variables, which often hold secrets: `.env.local`, `.env-production`, `.envrc`, `prod.env` and the like. */
const envFile = /^\.env(?:rc$|[._-])|\.env$/i

/** Throws `InvalidArgument` for unreadable files and for links that leave the folder, and `RequestTooLarge`. */
export async function listFolder(folder: string, limits: Limits = runLimits): Promise<Listing> {
  const entries: TarEntry[] = []
  const envFiles: string[] = []
  let bytes = 0
  const walk = async (root: string, base: string, above: readonly IgnoreFile[]): Promise<void> => {
    const found = await readdir(join(root, base), { withFileTypes: true })
    const names = found.map(({ name }) => name).sort()
    if (base !== '' && isDataDirectory(names)) return
    const hasRules = found.some((one) => one.name === '.gitignore' && !one.isDirectory())
    const text = hasRules ? await readText(root, `${base}.gitignore`) : ''
    const rules = rulesWithin(above, base, text)
    const envNames = found.filter((one) => envFile.test(one.name) && !one.isDirectory()).map(({ name }) => name)
    envFiles.push(...envNames.map((name) => base + name))
    for (const name of names.filter((one) => !leftOut.test(one) && !envNames.includes(one))) {
      const entry = await entryOf(root, base + name, rules)
      if (entry === undefined) continue
      bytes += entry.bytes
      if (entries.push(entry) > limits.filesMax) throw tooLarge(`has more than ${limits.filesMax} files`, entries)
      if (bytes > limits.unpackedBytesMax) throw tooLarge(`has more than ${limits.unpackedBytesMax >> 20} MiB`, entries)
      if (entry.type === 'directory') await walk(root, `${entry.path}/`, rules)
    }
  }
  try {
    const root = await realpath(folder)
    await walk(root, '', [])
    return { root, entries, envFiles: envFiles.sort() }
  } catch (error) {
    throw unreadable(folder, error)
  }
}

/**
 * Recognizes the data directories of `server` and `dev` by their contents. They hold a cluster's keys and must not be
 * packed.
 */
function isDataDirectory(names: readonly string[]): boolean {
  return [
    ['identity', 'log', 'state'],
    ['dev.json', 'n1'],
  ].some((all) => all.every((name) => names.includes(name)))
}

/** Returns undefined for ignored paths and for special files such as sockets. */
async function entryOf(root: string, path: string, rules: readonly IgnoreFile[]): Promise<TarEntry | undefined> {
  const at = join(root, path)
  const facts = await lstat(at).catch((error: unknown) => {
    // An editor may have deleted one of its temporary files in the meantime.
    if (isIgnored(rules, path, false) || isIgnored(rules, path, true)) return undefined
    if (!path.includes('\uFFFD')) throw error
    throw new NitroError('InvalidArgument', `the name of ${path} is not UTF-8: rename it, or name it in .gitignore`)
  })
  if (facts === undefined || isIgnored(rules, path, facts.isDirectory())) return undefined
  const plain = { path, bytes: 0, isExecutable: false, target: '' }
  if (facts.isDirectory()) return { ...plain, type: 'directory' }
  if (facts.isFile()) return { ...plain, type: 'file', bytes: facts.size, isExecutable: (facts.mode & 0o100) !== 0 }
  if (!facts.isSymbolicLink()) return undefined
  const end = await realpath(at).catch(async () => resolve(dirname(at), await readlink(at)))
  if (isWithin(root, end)) return { ...plain, type: 'link', target: relative(dirname(at), end) || '.' }
  const message = `the link ${path} leads out of the folder, to ${end}: put a copy in its place, or name it in .gitignore`
  throw new NitroError('InvalidArgument', message)
}

/** Throws `RequestTooLarge` as soon as the limit is passed, and `InvalidArgument` for a file that changes meanwhile or can't be read. */
export async function pack(listing: Listing, { folderBytesMax }: Limits = runLimits): Promise<SourceArchive> {
  const chunks: Buffer[] = []
  let length = 0
  try {
    for await (const chunk of pipeline(
      Readable.from(tarOf(listing)),
      createGzip(),
      () => {},
    ) as AsyncIterable<Buffer>) {
      chunks.push(chunk)
      length += chunk.length
      if (length > folderBytesMax) throw tooLarge(`is above ${folderBytesMax >> 20} MiB when packed`, listing.entries)
    }
  } catch (error) {
    throw unreadable(listing.root, error)
  }
  const bytes = Buffer.concat(chunks)
  // Set the operating system byte of the gzip header to "unknown".
  bytes[9] = 0xff
  return { bytes, hash: createHash('sha256').update(bytes).digest('hex') }
}

async function* tarOf({ root, entries }: Listing): AsyncGenerator<Buffer> {
  for (const entry of entries) {
    yield headerOf(entry)
    if (entry.type !== 'file') continue
    let bytes = 0
    for await (const chunk of createReadStream(join(root, entry.path)) as AsyncIterable<Buffer>) {
      bytes += chunk.length
      yield chunk
    }
    if (bytes !== entry.bytes) throw new Error(`${entry.path} changed while it was read`)
    yield paddingAfter(bytes)
  }
  yield tarEnd
}

function tooLarge(what: string, entries: readonly TarEntry[]): NitroError {
  const sums = new Map<string, number>()
  for (const { path, bytes } of entries) {
    const [top = ''] = path.split('/', 1)
    sums.set(top, (sums.get(top) ?? 0) + bytes)
  }
  const largest = [...sums].sort((a, b) => b[1] - a[1]).slice(0, 3)
  const named = largest.map(([top, bytes]) => `${top} ${sizeText(bytes)}`).join(', ')
  const remedy = 'name what is not needed in .gitignore, or run it from git (URL#TAG) or npm (npm:PACKAGE@VERSION)'
  return new NitroError('RequestTooLarge', `the folder ${what} (${named}): ${remedy}`)
}

function unreadable(folder: string, error: unknown): NitroError {
  if (isNitroError(error)) return error
  return new NitroError('InvalidArgument', `cannot read the folder ${folder}: ${messageOf(error)}`, { cause: error })
}
