/** Builds a folder as a runner builds a release, but without a cluster, and for somebody else to start. */
import { copyFile, mkdir, readdir, rm, symlink, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import type { ReleaseSpec } from '../deploy/change.ts'
import type { Listing } from '../sources/folder.ts'
import { searchPath } from '../sources/tools.ts'
import { build } from './build.ts'
import type { BuildRequest } from './build.ts'
import { commandIn } from './command.ts'
import { DirectoryCache } from './directory-cache.ts'
import { ownPackageDirectory } from './own-package.ts'
import { toolVariables } from './variables.ts'

export interface StandaloneBuild extends Pick<BuildRequest, 'installEnv' | 'signal' | 'say'> {
  readonly listing: Listing
  readonly spec: ReleaseSpec
}

/**
 * Fills an empty or missing directory with `code`, and with the script `start`, whose path it returns. A build that
 * fails leaves the directory empty. Throws `BuildFailed`, `InvalidArgument`, `DirectoryUnusable`.
 */
export async function buildStandalone(target: string, request: StandaloneBuild): Promise<string> {
  const { listing, spec, ...options } = request
  const [directory, packages, start] = [resolve(target, 'code'), resolve(target, 'packages'), resolve(target, 'start')]
  const unusable = (error: unknown): never => {
    if (isNitroError(error) || options.signal.aborted) throw error
    throw new NitroError('DirectoryUnusable', `cannot build in ${target}: ${messageOf(error)}`, { cause: error })
  }
  await mkdir(target, { recursive: true }).catch(unusable)
  if ((await readdir(target).catch(unusable)).length > 0)
    throw new NitroError('InvalidArgument', `the folder ${target} is not empty: name a new one`)
  try {
    await copy(listing, directory)
    const release = { ...spec, by: '', at: 0 }
    await build(new DirectoryCache(packages, { boot: '', later() {} }), { ...options, directory, release })
    const programs = join(directory, 'node_modules', '.bin')
    const command = await commandIn(directory, spec.command, searchPath(programs))
    const lines = [
      '#!/bin/sh',
      `cd ${shellWord(directory)} || exit`,
      `export PATH=${shellWord(programs)}:"$PATH"`,
      ...Object.entries(toolVariables(release)).map(([name, value]) => `export ${name}=${shellWord(value)}`),
      `exec ${[...initFor(command), ...command.map(shellWord)].join(' ')}`,
    ]
    await writeFile(start, `${lines.join('\n')}\n`, { mode: 0o755 })
    return start
  } catch (error) {
    await rm(directory, { recursive: true, force: true })
    return unusable(error)
  } finally {
    await rm(packages, { recursive: true, force: true })
  }
}

/** The words before a command that may not pass SIGTERM on to the program. */
function initFor([program, ...args]: readonly string[]): readonly string[] {
  if (program === process.execPath && !args.some((word) => /^--run(?:=|$)/.test(word))) return []
  const init = join(ownPackageDirectory(), 'dist/src/platform/runner/system/init.js')
  return ['env', 'NODE_OPTIONS=', shellWord(process.execPath), shellWord(init), '"$NODE_OPTIONS"']
}

async function copy({ root, entries }: Listing, directory: string): Promise<void> {
  await mkdir(directory)
  for (const { type, path, target } of entries) {
    if (type === 'directory') await mkdir(join(directory, path))
    else if (type === 'link') await symlink(target, join(directory, path))
    else await copyFile(join(root, path), join(directory, path))
  }
}

/** Quotes a word for any POSIX shell. */
function shellWord(word: string): string {
  return `'${word.replaceAll("'", String.raw`'\''`)}'`
}
