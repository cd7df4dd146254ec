/**
 * Installs a release's packages with pnpm or Yarn. The runner does not cache the result: both tools have their own
 * stores, and write absolute paths into `node_modules`.
 */
import { existsSync, realpathSync } from 'node:fs'
import { basename, delimiter, join } from 'node:path'
import { listFolder } from '../sources/folder.ts'
import { readObject, readText } from '../sources/manifest.ts'
import { runTool, searchPath } from '../sources/tools.ts'
import { replace, withFiles } from './files.ts'
import { withoutPrepare } from './installation.ts'
import type { Installation } from './installation.ts'
import { dependsOnOwn, pnpmLockWithoutOwn, withoutOwn } from './own-package.ts'

type Tool = 'pnpm' | 'yarn'

/** The real path of the tool's executable on this host, if there is one. */
export function executableOf(tool: Tool): string | undefined {
  const found = searchPath()
    .split(delimiter)
    .map((place) => join(place, tool))
    .find((path) => existsSync(path))
  return found && realpathSync(found)
}

/** Names the tool if this host lacks it, or has a Yarn that cannot read the project's lockfile. */
export async function missingTool(tool: Tool, installation: Installation): Promise<string | undefined> {
  if (executableOf(tool) === undefined) return tool
  if (tool === 'pnpm') return undefined
  // Without this variable, Yarn 1 does not tell its version in a project that names a later one.
  const variables = { ...installation.variables, SKIP_YARN_COREPACK_CHECK: '1' }
  const hasClassic = /^[01]\./.test(await runTool('yarn', ['--version'], { ...installation, variables }))
  if (await hasBerryLockfile(installation.directory)) return hasClassic ? 'yarn 2 or later' : undefined
  return hasClassic ? undefined : 'yarn 1'
}

export async function installWithPnpm(installation: Installation): Promise<void> {
  const { directory, isBuilt, installEnv, say } = installation
  const lock = await textIn(directory, 'pnpm-lock.yaml')
  const usesOwn = await rewriteManifests(installation)
  if (usesOwn && lock !== '') await replace(join(directory, 'pnpm-lock.yaml'), await pnpmLockWithoutOwn(lock))
  const args = ['install', lock === '' ? '--no-frozen-lockfile' : '--frozen-lockfile', ...(isBuilt ? [] : ['--prod'])]
  // Otherwise pnpm would install a workspace that the runner's directory happens to lie in.
  if (!existsSync(join(directory, 'pnpm-workspace.yaml'))) args.push('--ignore-workspace')
  // pnpm expands no variables in a project's credentials, lest it leak the host's. These are the project's own.
  const settings = await textIn(directory, '.npmrc')
  const own = new Map(Object.entries(installEnv))
  const expanded = settings.replaceAll(/\$\{(\w+)(?:\?|:?-[^}]*)?\}/g, (whole, name: string) => own.get(name) ?? whole)
  say(`pnpm ${args.join(' ')}`)
  await withFiles(directory, expanded === settings ? {} : { '.npmrc': expanded }, () =>
    runTool('pnpm', args, installation),
  )
}

export async function installWithYarn(installation: Installation): Promise<void> {
  const { directory, isBuilt, say } = installation
  const usesOwn = await rewriteManifests(installation)
  // Berry must be allowed to drop `nitrostate` from its lockfile. It keeps the other versions.
  const args = (await hasBerryLockfile(directory))
    ? ['install', usesOwn ? '--no-immutable' : '--immutable', '--inline-builds']
    : ['install', '--frozen-lockfile', '--non-interactive', `--production=${!isBuilt}`]
  say(`yarn ${args.join(' ')}`)
  await runTool('yarn', args, installation)
}

/**
 * Removes the root's `prepare` scripts, and `nitrostate` from all packages of the workspace. Returns whether any had it.
 * The changes stay, because the tools compare manifests and lockfile again when they run a script.
 */
async function rewriteManifests({ directory }: Installation): Promise<boolean> {
  let usesOwn = false
  for (const { type, path } of (await listFolder(directory)).entries) {
    if (type !== 'file' || basename(path) !== 'package.json') continue
    // A malformed one may be a template or a fixture. If it matters, the package manager says so.
    const manifest = (await readObject(directory, path).catch(() => undefined)) ?? {}
    const isRoot = path === 'package.json'
    if (dependsOnOwn(manifest)) usesOwn = true
    else if (!isRoot) continue
    await replace(
      join(directory, path),
      JSON.stringify(withoutOwn(isRoot ? withoutPrepare(manifest) : manifest), undefined, 2),
    )
  }
  return usesOwn
}

/** Berry is Yarn from version 2 on. */
async function hasBerryLockfile(directory: string): Promise<boolean> {
  return /^\s*"?__metadata"?:/m.test(await textIn(directory, 'yarn.lock'))
}

/** Empty if there is no such file. */
async function textIn(directory: string, name: string): Promise<string> {
  return existsSync(join(directory, name)) ? readText(directory, name) : ''
}
