/**
 * The directory in which a revert keeps its copy of the keys and its plan. Its name follows from the cluster, the range and the
 * source, so a repeated command finds what an interrupted one has left.
 */
import { createHash } from 'node:crypto'
import { rmSync } from 'node:fs'
import { lstat, mkdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import type { Kv } from '../../../base/index.ts'
import { levelFactory } from '../../disk/index.ts'
import type { CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { KeyCopy } from './copy.ts'
import { Plan } from './plan.ts'

export interface WorkDirectory {
  readonly path: string
  readonly copy: KeyCopy
  /** Whether the copy is a complete one of an earlier run. Otherwise it is empty. */
  readonly isReused: boolean
  /** An empty plan. */
  readonly plan: Plan
  /** Whether a later run may need the copy, because the history may no longer have its revision. */
  keepsCopy: boolean
  /** Closes the databases, and removes the directory unless the copy is kept. */
  close(): Promise<void>
}

export const workDirectoryHint = 'name a directory with room for the keys and their values with --work-dir'

/** Opens the directory for the run that `names` describe, in `parent` or else in the user's cache. Throws `DirectoryLocked`. */
export async function openWorkDirectory(
  context: CliContext,
  parent: string | undefined,
  names: readonly string[],
): Promise<WorkDirectory> {
  const digest = createHash('sha256').update(JSON.stringify(names)).digest('hex')
  const path = await makeFirst(parent === undefined ? defaultParents(context) : [parent], digest.slice(0, 16))
  // The lock of the first database also protects the second.
  const earlier = await reopen(join(path, 'keys'))
  const keys = earlier ?? (await create(join(path, 'keys')))
  const steps = await create(join(path, 'plan'))
  const remove = (): void =>
    rmSync(work.keepsCopy ? join(path, 'plan') : path, { recursive: true, force: true, maxRetries: 3 })
  // The process exits at once when a reader such as `head` closes its output.
  process.once('exit', remove)
  const work: WorkDirectory = {
    path,
    copy: new KeyCopy(keys),
    isReused: earlier !== undefined,
    plan: new Plan(steps),
    keepsCopy: earlier !== undefined,
    async close() {
      await steps.close()
      await keys.close()
      process.off('exit', remove)
      remove()
    },
  }
  return work
}

/** The cache comes first, because the temporary directory may be in memory. A container may have no other. */
function defaultParents({ environment: { XDG_CACHE_HOME: cache, HOME: home } }: CliContext): string[] {
  return [cache || (home && join(home, '.cache')), tmpdir()].filter((one): one is string => Boolean(one))
}

/** Makes a private directory in the first parent that allows it. */
async function makeFirst(parents: readonly string[], name: string): Promise<string> {
  let reason = ''
  for (const parent of parents) {
    const path = join(parent, `nitrostate-revert-${name}`)
    try {
      await mkdir(path, { recursive: true, mode: 0o700 })
      const stats = await lstat(path)
      // Windows has no user ids, and reports 0 for every file.
      if (stats.isDirectory() && stats.uid === (process.getuid?.() ?? 0)) return path
      reason = `${path} belongs to somebody else`
    } catch (error) {
      reason = messageOf(error)
    }
  }
  throw withHint(new NitroError('DirectoryUnusable', `cannot make a work directory: ${reason}`), workDirectoryHint)
}

/** The database at `path`, if it holds a complete copy. */
async function reopen(path: string): Promise<Kv | undefined> {
  let kv: Kv | undefined
  try {
    kv = await levelFactory.open(path, { create: false })
    if (await new KeyCopy(kv).isWhole()) return kv
  } catch (error) {
    if (isNitroError(error, 'DirectoryLocked')) {
      const message = 'the same revert is already running on this machine'
      throw withHint(new NitroError('DirectoryLocked', message, { cause: error }), 'wait until it has ended')
    }
    // A full disk is no reason to discard what may be the only copy.
    if (!isNitroError(error, 'StateDamaged')) throw error
  }
  await kv?.close()
  return undefined
}

async function create(path: string): Promise<Kv> {
  await rm(path, { recursive: true, force: true })
  return levelFactory.open(path, { create: true })
}
