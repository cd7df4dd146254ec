/** Turns a release's fetched source into code that can start: installs its packages, and runs its build script. */
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { NitroError, isNitroError } from '../../../../base/index.ts'
import type { Preparation } from '../host/preparing.ts'
import { readObject, scriptOf } from '../sources/manifest.ts'
import { runTool } from '../sources/tools.ts'
import type { Release } from '../state/model.ts'
import type { DirectoryCache } from './directory-cache.ts'
import { replace } from './files.ts'
import type { Installation } from './installation.ts'
import { installWithNpm } from './npm.ts'
import { linkOwnPackage } from './own-package.ts'
import { executableOf, installWithPnpm, installWithYarn, missingTool } from './pnpm-yarn.ts'
import { buildVariables, settingOf, toolVariables } from './variables.ts'
import type { Variables } from './variables.ts'

export interface BuildRequest extends Omit<Preparation, 'place' | 'number'> {
  readonly directory: string
  /** The release's `installEnv`, with the values of its settings. */
  readonly installEnv: Variables
}

export interface BuildResult {
  /** The cache key of the installed packages; empty if they are not cached. */
  readonly packages: string
  readonly warning: string | undefined
}

/**
 * The inputs of a build, for its cache key. For a source without rules that is the source alone, so an upgraded
 * runner finds the builds that it has.
 */
export function buildInputs(release: Release): readonly unknown[] {
  const { source, installEnv } = release
  const { packageManager, buildGetsEnv } = source
  if ((packageManager ?? buildGetsEnv ?? installEnv) === undefined) return [source]
  return [source, buildVariables(release), installEnv, packageManager && executableOf(packageManager)]
}

/** Throws `BuildFailed`, `InvalidArgument`. */
export async function build(cache: DirectoryCache, request: BuildRequest): Promise<BuildResult> {
  const { directory, release, signal, say, marks } = request
  const installation = await beginInstallation(request)
  const wanted = release.source.packageManager
  const missing = wanted && (await missingTool(wanted, installation))
  if (missing !== undefined && release.source.requiresPackageManager === true) {
    const remedy = 'install it there, or move the project to npm'
    throw new NitroError(
      'BuildFailed',
      `${missing} is not on the runner's PATH, and npm would ignore the lockfile: ${remedy}`,
    )
  }
  const warning =
    missing && `${missing} is not on the runner's PATH, so npm installs, and versions can differ from the lockfile`
  const tool = wanted === undefined || missing !== undefined ? 'npm' : wanted
  if (warning !== undefined) say(`warning: ${warning}`)
  try {
    let packages = ''
    if (tool === 'pnpm') await installWithPnpm(installation)
    else if (tool === 'yarn') await installWithYarn(installation)
    else if (existsSync(join(directory, 'package.json'))) packages = await installWithNpm(cache, installation)
    await linkOwnPackage(directory)
    if (installation.isBuilt) {
      const variables = { ...toolVariables(release), ...buildVariables(release), ...marks }
      const withheld = Object.keys(release.env).filter((name) => !Object.hasOwn(variables, name))
      if (withheld.length > 0) say(`the build does not get ${withheld.join(', ')}`)
      say(`${tool} run build`)
      await runTool(tool, ['run', 'build'], { directory, signal, say, variables })
    }
    return { packages, warning }
  } catch (error) {
    if (warning === undefined || !isNitroError(error, 'BuildFailed')) throw error
    // Users see only the last lines, and the missing tool is the likely cause.
    throw new NitroError('BuildFailed', `${error.message}; ${warning}`, { cause: error })
  }
}

async function beginInstallation({
  directory,
  release,
  installEnv,
  signal,
  say,
  marks,
}: BuildRequest): Promise<Installation> {
  const isPublished = 'npm' in release.source
  const found = await readObject(directory, 'package.json')
  // Shadow a package.json in a parent directory, which Node would otherwise use. If there is none, add none: Node then
  // does not warn about modules without a declared type.
  if (found === undefined && hasManifestAbove(directory)) await replace(join(directory, 'package.json'), '{}\n')
  const isBuilt = !isPublished && scriptOf(found ?? {}, 'build') !== undefined
  if (!isPublished) await rm(join(directory, 'node_modules'), { recursive: true, force: true })
  const variables = { ...toolVariables(release), ...installEnv, ...marks }
  const secrets = Object.entries(release.installEnv ?? {}).flatMap(([name, value]) =>
    settingOf(value) === undefined ? [] : (installEnv[name] ?? []),
  )
  return { directory, manifest: found ?? {}, isPublished, isBuilt, installEnv, variables, secrets, signal, say }
}

function hasManifestAbove(directory: string): boolean {
  const above = dirname(directory)
  return above !== directory && (existsSync(join(above, 'package.json')) || hasManifestAbove(above))
}
