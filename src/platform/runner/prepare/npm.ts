/** Installs a release's packages with npm. They are cached per lockfile, and hard-linked into later releases. */
import { existsSync } from 'node:fs'
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { dependencySections, objectOf, readObject, scriptOf, without } from '../sources/manifest.ts'
import type { JsonObject } from '../sources/manifest.ts'
import { runTool } from '../sources/tools.ts'
import { cacheKey, platform } from './directory-cache.ts'
import type { DirectoryCache } from './directory-cache.ts'
import { linkTree, withFiles } from './files.ts'
import { withoutPrepare } from './installation.ts'
import type { Installation } from './installation.ts'
import { npmLockWithoutOwn, withoutOwn } from './own-package.ts'

const modules = 'node_modules'
const installScripts = ['preinstall', 'install', 'postinstall'] as const
/** The members of `package.json` that do not affect cached packages. All others count, since npm keeps adding settings. */
const irrelevant = /^(?:name|version|description|keywords|author|license|private|type|main|bin|exports|files|scripts)$/

/** Returns the cache key of the installed packages; empty if they are not cached. */
export async function installWithNpm(cache: DirectoryCache, installation: Installation): Promise<string> {
  const { directory, isPublished, isBuilt, installEnv, signal, say } = installation
  const manifest: JsonObject = {
    ...withoutPrepare(withoutOwn(installation.manifest)),
    ...(isPublished ? { devDependencies: {}, workspaces: undefined } : {}),
  }
  const needed = dependencySections
    .slice(0, isBuilt ? undefined : -1)
    .flatMap((one) => Object.values(objectOf(manifest[one])))
  const usesFiles =
    installScripts.some((one) => scriptOf(manifest, one) !== undefined) ||
    manifest['workspaces'] !== undefined ||
    existsSync(join(directory, 'binding.gyp')) ||
    needed.some((spec) => /^(?:file:|link:|[./~]\/|\.\.)|\.t(?:gz|ar|ar\.gz)$/.test(String(spec)))
  if (needed.length === 0 && !usesFiles) return ''
  const lockName = ['npm-shrinkwrap.json', 'package-lock.json'].find((one) => existsSync(join(directory, one)))
  const lock = lockName === undefined ? undefined : npmLockWithoutOwn((await readObject(directory, lockName)) ?? {})
  const args = [lock === undefined ? 'install' : 'ci', isBuilt ? '--include=dev' : '--omit=dev']
  const run = (): Promise<unknown> => {
    say(`npm ${args.join(' ')}`)
    const files = {
      'package.json': JSON.stringify(manifest),
      ...(lockName === undefined ? {} : { [lockName]: JSON.stringify(lock) }),
    }
    return withFiles(directory, files, () => runTool('npm', [...args, '--prefix=.'], installation))
  }
  // An installation that depends on the release's own files cannot be shared.
  if (usesFiles || (isPublished && existsSync(join(directory, modules)))) return run().then(() => '')
  const settings = await readFile(join(directory, '.npmrc'), 'utf8').catch(() => '')
  const packages = lock && { ...lock, name: '', version: '', packages: { ...objectOf(lock['packages']), '': {} } }
  const relevant = without(manifest, (member) => irrelevant.test(member))
  const name = cacheKey(platform, args, packages, settings, installEnv, relevant)
  const make = async (kept: string): Promise<void> => {
    await run()
    await mkdir(join(directory, modules), { recursive: true })
    await linkTree(join(directory, modules), join(kept, modules), signal)
  }
  await cache.with(name, signal, make, async (kept) => {
    if (existsSync(join(directory, modules))) return
    say('takes the packages that are installed already')
    await linkTree(join(kept, modules), join(directory, modules), signal)
  })
  return name
}
