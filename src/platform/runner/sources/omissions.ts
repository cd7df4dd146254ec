/** Finds the parts of a project that hosts do not get: git submodules and files in Git LFS. */
import { readFile, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Listing } from './folder.ts'
import { readText } from './manifest.ts'

const namedMax = 10
/** The specification of Git LFS keeps a pointer below this size. */
const pointerBytesMax = 1024
const lfsPointer = /^version https:\/\/git-lfs\.github\.com\/spec\/v1\r?\n/

const remedies = {
  folder: {
    submodules: 'run "git submodule update --init --recursive" first',
    lfs: 'run "git lfs pull" first',
  },
  commit: {
    submodules: 'clone the repository with --recurse-submodules, and run that folder',
    lfs: 'clone the repository with Git LFS, and run that folder, or download the files in the build script',
  },
} as const

type Origin = keyof typeof remedies

/** Joins paths for a message, and counts those that would make it too long. */
export function namesOf(paths: readonly string[]): string {
  return paths.slice(0, namedMax).join(', ') + (paths.length > namedMax ? ` and ${paths.length - namedMax} more` : '')
}

/** These are warnings and not errors, because a service may well run without the missing files. */
export async function missingFileWarnings(listing: Listing, origin: Origin): Promise<readonly string[]> {
  const warnings: string[] = []
  const submodules = await emptySubmodules(listing, origin)
  if (submodules.length > 0)
    warnings.push(`the release lacks the git submodules ${namesOf(submodules)}; ${remedies[origin].submodules}`)
  const pointers = await lfsPointers(listing)
  if (pointers.length > 0)
    warnings.push(`the release has pointers of Git LFS in place of ${namesOf(pointers)}; ${remedies[origin].lfs}`)
  return warnings
}

async function emptySubmodules({ root, entries }: Listing, origin: Origin): Promise<readonly string[]> {
  const settings = await readText(root, '.gitmodules').catch(() => '')
  const declared = new Set(Array.from(settings.matchAll(/^[ \t]*path[ \t]*=[ \t"]*([^"\r\n]*)/gim), ([, path]) => path))
  const found: string[] = []
  for (const { type, path } of entries) {
    // Git stores no empty directories, so in the files of a commit each one stands for a submodule.
    const isCandidate = type === 'directory' && (origin === 'commit' || declared.has(path))
    if (isCandidate && (await readdir(join(root, path))).length === 0) found.push(path)
  }
  return found
}

async function lfsPointers({ root, entries }: Listing): Promise<readonly string[]> {
  const found: string[] = []
  for (const { type, path, bytes } of entries) {
    if (type !== 'file' || bytes >= pointerBytesMax) continue
    if (lfsPointer.test(await readFile(join(root, path), 'latin1'))) found.push(path)
  }
  return found
}
