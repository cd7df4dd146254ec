/**
 * Fetches a service's source from a git repository. URL, ref and path can come from untrusted keys, so each is
 * validated and none can be parsed as an option.
 */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { NitroError, isNitroError } from '../../../../base/index.ts'
import { runTool } from './tools.ts'
import type { ToolOptions } from './tools.ts'
import { unpack } from './unpack.ts'

export interface GitLocation {
  readonly git: string
  /** A tag, a branch or a commit. */
  readonly ref: string
  /** A folder in the repository; empty for all of it. */
  readonly path: string
}

const addresses = [
  /^(?:https?|ssh|git):\/\/(?:\w[\w.~%+-]*@)?[\w[][\w.:[\]-]*\/[!-~]+$/,
  /^file:\/\/\/[^\0-\x1f]+$/,
  /^\w[\w.-]*@\w[\w.-]*:[\w~/][!-~]*$/,
]

/** Throws `InvalidArgument`. */
function check({ git, ref, path }: GitLocation): void {
  const refuse = (message: string): never => {
    throw new NitroError('InvalidArgument', message)
  }
  if (/^\w+:\/\/[^/]*:[^/]*@/.test(git)) {
    refuse('the address has a password, which the release would show to all who read it: give it to git on each host')
  }
  if (!addresses.some((one) => one.test(git))) refuse(`"${git}" is no address of a git repository`)
  if (!/^\w[\w./@+-]*$/.test(ref)) refuse(`"${ref}" is no name of a tag, a branch or a commit`)
  if (/^\/|[\0-\x1f]|(?:^|\/)\.\.?(?:\/|$)/.test(path)) refuse(`"${path}" is no folder within a repository`)
}

/**
 * Extracts the files of a commit into `into`, and returns the commit id. `options.directory` must be an empty working
 * directory. Throws `InvalidArgument`, `BuildFailed`.
 */
export async function fetchGit(place: GitLocation, into: string, options: ToolOptions): Promise<string> {
  check(place)
  const { directory, signal } = options
  const git = (...args: readonly string[]): Promise<string> => runTool('git', args, options)
  const format = /^[\da-f]{64}$/.test(place.ref) ? ['--object-format=sha256'] : []
  await git('init', '--quiet', '--bare', '--template=', ...format)
  let fetched = 'FETCH_HEAD'
  try {
    await git('fetch', '--quiet', '--depth=1', '--', place.git, place.ref)
  } catch (error) {
    // Some servers cannot serve a single commit, and none resolves an abbreviated id. Fall back to a full fetch.
    const isWorthMore =
      /^[\da-f]{7,}$/.test(place.ref) || /shallow/.test(String(isNitroError(error) && error.details['lines']))
    if (!isWorthMore) throw error
    await git(
      'fetch',
      '--quiet',
      '--update-head-ok',
      '--',
      place.git,
      '+refs/heads/*:refs/heads/*',
      '+refs/tags/*:refs/tags/*',
    )
    fetched = place.ref
  }
  const commit = await runTool('git', ['rev-parse', '--verify', `${fetched}^{commit}`], { directory, signal })
  // A repository may keep files out of its archives that a build needs.
  await mkdir(join(directory, 'info'), { recursive: true })
  await writeFile(join(directory, 'info', 'attributes'), '* -export-ignore -export-subst\n')
  await git('archive', '--format=tar.gz', '-1', '--output=code.tgz', `${commit}:${place.path}`)
  await unpack(join(directory, 'code.tgz'), into, { signal })
  return commit
}
