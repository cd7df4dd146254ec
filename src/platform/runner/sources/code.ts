/**
 * Resolves the argument of `nitrostate run` (a folder, git URL or npm package) to a source that is pinned by hash or
 * commit.
 */
import { mkdir, mkdtemp, readFile, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { NitroError, isNitroError } from '../../../../base/index.ts'
import { sizeText } from '../deploy/sizes.ts'
import type { SourceArchive } from '../deploy/upload.ts'
import type { BuildRules, Source } from '../state/model.ts'
import { buildRulesOf } from './build-rules.ts'
import { checkNoCredentials } from './credentials.ts'
import { listFolder, pack } from './folder.ts'
import type { Limits, Listing } from './folder.ts'
import { fetchGit } from './git.ts'
import { readObject } from './manifest.ts'
import type { JsonObject } from './manifest.ts'
import { fetchPackage, packageOf } from './npm.ts'
import { missingFileWarnings } from './omissions.ts'
import type { ToolOptions } from './tools.ts'
import { folderWarnings, workspaceWarnings } from './warnings.ts'

export interface Code {
  readonly source: Source
  /** The archive to upload, if the source is a folder. */
  readonly packed?: SourceArchive | undefined
  /** A description for display, as in `4 files, 1.4 kB`. */
  readonly summary: string
  /** The name of the package, or else of the folder or repository. */
  readonly name: string
  /** What the user should know before deploying this code. */
  readonly warnings: readonly string[]
  /** The directory with the files; valid until `close`. */
  readonly directory: string
  close(): Promise<void>
}

type PinnedCode = Omit<Code, 'directory' | 'close'>

/** Whether this names a folder of this machine, rather than a repository or a package. */
export async function isFolder(typed: string): Promise<boolean> {
  return (await stat(typed).catch(() => undefined))?.isDirectory() === true
}

/**
 * Packs a folder, or fetches `URL#REF:FOLDER` or `npm:NAME@VERSION` to pin its current commit or version. Throws
 * `InvalidArgument`, `RequestTooLarge`, and `BuildFailed` if git or npm fail.
 */
export async function openCode(typed: string, signal?: AbortSignal): Promise<Code> {
  if (await isFolder(typed)) return folderCode(typed)
  const pin = await pinnerOf(typed)
  const scratch = await mkdtemp(join(tmpdir(), 'nitrostate-run-'))
  const close = (): Promise<void> => rm(scratch, { recursive: true, force: true })
  try {
    const work = join(scratch, 'work')
    const directory = join(scratch, 'code')
    await mkdir(work)
    return { ...(await pin(directory, { directory: work, signal })), directory, close }
  } catch (error) {
    await close()
    if (!isNitroError(error, 'BuildFailed')) throw error
    throw new NitroError(error.code, `cannot fetch ${typed}: ${error.message}`, {
      executed: 'no',
      details: error.details,
    })
  }
}

/** A folder of this machine, before it is packed. */
export interface Folder extends Pick<Code, 'name'> {
  readonly listing: Listing
  readonly files: number
  /** Its `package.json`; empty if there is none. */
  readonly manifest: JsonObject
  readonly rules: BuildRules
}

/** Throws `InvalidArgument`, `RequestTooLarge`. */
export async function readFolder(directory: string, limits?: Limits): Promise<Folder> {
  const listing = await listFolder(directory, limits)
  const files = listing.entries.filter(({ type }) => type !== 'directory').length
  if (files === 0) throw new NitroError('InvalidArgument', `the folder ${directory} has no files to run`)
  await checkNoCredentials(listing)
  const manifest = (await readObject(directory, 'package.json')) ?? {}
  const rules = buildRulesOf(
    manifest,
    listing.entries.map(({ path }) => path),
  )
  return { listing, files, manifest, rules, name: nameIn(manifest, basename(resolve(directory))) }
}

async function folderCode(directory: string): Promise<Code> {
  const { listing, files, manifest, rules, name } = await readFolder(directory)
  const packed = await pack(listing)
  return {
    source: { folder: packed.hash, ...rules },
    warnings: [
      ...(await folderWarnings(
        listing,
        'set variables with --env NAME=value, and secrets with --env NAME=config:PATH',
      )),
      ...workspaceWarnings(manifest, rules),
    ],
    packed,
    directory,
    close: () => Promise.resolve(),
    summary: `${files} ${files === 1 ? 'file' : 'files'}, ${sizeText(packed.bytes.length)}`,
    name,
  }
}

async function pinnerOf(typed: string): Promise<(into: string, options: ToolOptions) => Promise<PinnedCode>> {
  if (typed.startsWith('npm:')) return (into, options) => pinPackage(typed.slice('npm:'.length), into, options)
  if (/^(?:\w+:\/\/|[\w.-]+@[\w.-]+:)/.test(typed)) return (into, options) => pinCommit(typed, into, options)
  const isFile = (await stat(typed).catch(() => undefined)) !== undefined
  const message = isFile
    ? `${typed} is a file: name its folder, and the command after it, as in "run ${dirname(typed)} -- node ${basename(typed)}"`
    : `there is no folder ${typed}; a repository is written https://HOST/REPO.git#TAG, a package npm:NAME@VERSION`
  throw new NitroError('InvalidArgument', message)
}

async function pinCommit(typed: string, into: string, options: ToolOptions): Promise<PinnedCode> {
  const [, git = '', ref = '', folder = ''] = /^([^#]*)(?:#([^:]*)(?::(.*))?)?$/s.exec(typed) ?? []
  const path = folder.replace(/\/+$/, '')
  const commit = await fetchGit({ git, ref: ref || 'HEAD', path }, into, options)
  const last = (path || git.replace(/\/?(?:\.git)?\/*$/, '')).split(/[/:]/).at(-1) ?? ''
  const manifest = (await readObject(into, 'package.json')) ?? {}
  const rules = buildRulesOf(manifest, await readdir(into))
  // Hosts do not pack a commit, so a tree that cannot be listed for packing can still run.
  const listing = await listFolder(into).catch(() => ({ root: into, entries: [], envFiles: [] }))
  return {
    source: { git, commit, path, ...rules },
    warnings: [...(await missingFileWarnings(listing, 'commit')), ...workspaceWarnings(manifest, rules)],
    summary: `commit ${commit.slice(0, 12)}`,
    name: nameIn(manifest, last),
  }
}

async function pinPackage(spec: string, into: string, options: ToolOptions): Promise<PinnedCode> {
  const integrity = await fetchPackage({ spec }, into, options)
  const { name } = packageOf(spec)
  const npm = `${name}@${String((await readObject(into, 'package.json'))?.['version'])}`
  return { source: { npm, integrity }, warnings: [], summary: npm, name: basename(name) }
}

function nameIn({ name }: JsonObject, otherwise: string): string {
  return typeof name === 'string' && name !== '' ? basename(name) : otherwise
}

/** Whether some file of the code imports `nitrostate/service`. */
export async function usesServices({ directory }: Pick<Code, 'directory'>, limits?: Limits): Promise<boolean> {
  const { root, entries } = await listFolder(directory, limits)
  for (const { type, path } of entries) {
    if (type !== 'file' || !/\.[cm]?[jt]s$/.test(path)) continue
    if (/['"]nitrostate\/service['"]/.test(await readFile(join(root, path), 'latin1'))) return true
  }
  return false
}
