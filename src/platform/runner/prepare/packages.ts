/**
 * Installs a release's npm packages and runs its build. Installed packages are cached per lockfile and hard-linked into
 * later releases. The `nitrostate` package is linked to the runner's own copy and hidden from npm, so it is never
 * requested from a registry.
 */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { link, mkdir, readFile, readdir, readlink, rm, symlink, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { objectOf, readObject, scriptOf } from '../sources/manifest.ts'
import type { JsonObject } from '../sources/manifest.ts'
import { runTool } from '../sources/tools.ts'
import type { ToolOptions } from '../sources/tools.ts'
import type { DirectoryCache } from './directory-cache.ts'

export interface Installation {
  readonly directory: string
  /** A package from a registry was built before it was published. */
  readonly isPublished: boolean
  readonly signal: AbortSignal
  readonly say: (line: string) => void
  readonly marks: ToolOptions['marks']
}

const own = 'nitrostate'
const modules = 'node_modules'
const sections = ['dependencies', 'optionalDependencies', 'peerDependencies', 'devDependencies'] as const
const installScripts = ['preinstall', 'install', 'postinstall'] as const

/** The platform and ABI for which native addons are built. */
export const platform: string = [process.platform, process.arch, process.versions.modules].join(' ')

/** Derives a cache key from these inputs. */
export function cacheKey(...parts: readonly unknown[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 24)
}

/**
 * Returns the cache key of the installed packages; empty if they are not cached. Throws `BuildFailed`,
 * `InvalidArgument`.
 */
export async function install(cache: DirectoryCache, installation: Installation): Promise<string> {
  const { directory, isPublished, say } = installation
  const found = await readObject(directory, 'package.json')
  // Shadow a package.json in a parent directory, which Node would otherwise use. If there is none, add none: Node then
  // does not warn about modules without a declared type.
  if (found === undefined && hasManifestAbove(directory)) await replace(join(directory, 'package.json'), '{}\n')
  const isBuilt = !isPublished && scriptOf(found ?? {}, 'build') !== undefined
  if (!isPublished) await rm(join(directory, modules), { recursive: true, force: true })
  const name =
    found === undefined ? '' : await installPackages(cache, installation, forNpm(found, isPublished), isBuilt)
  await linkOwnPackage(directory)
  if (isBuilt) {
    say('npm run build')
    await runTool('npm', ['run', 'build'], installation)
  }
  return name
}

function hasManifestAbove(directory: string): boolean {
  const above = dirname(directory)
  return above !== directory && (existsSync(join(above, 'package.json')) || hasManifestAbove(above))
}

async function installPackages(
  cache: DirectoryCache,
  installation: Installation,
  manifest: JsonObject,
  isBuilt: boolean,
): Promise<string> {
  const { directory, isPublished, signal, say } = installation
  const needed = sections.slice(0, isBuilt ? undefined : -1).flatMap((one) => Object.values(objectOf(manifest[one])))
  const usesFiles =
    installScripts.some((one) => scriptOf(manifest, one) !== undefined) ||
    manifest['workspaces'] !== undefined ||
    existsSync(join(directory, 'binding.gyp')) ||
    needed.some((spec) => /^(?:file:|link:|[./~]\/|\.\.)|\.t(?:gz|ar|ar\.gz)$/.test(String(spec)))
  if (needed.length === 0 && !usesFiles) return ''
  const lockName = ['npm-shrinkwrap.json', 'package-lock.json'].find((one) => existsSync(join(directory, one)))
  const lock = lockName === undefined ? undefined : lockForNpm((await readObject(directory, lockName)) ?? {})
  const args = [lock === undefined ? 'install' : 'ci', isBuilt ? '--include=dev' : '--omit=dev']
  const run = (): Promise<unknown> => {
    say(`npm ${args.join(' ')}`)
    const files = { 'package.json': manifest, ...(lockName === undefined ? {} : { [lockName]: lock }) }
    return withFiles(directory, files, () => runTool('npm', [...args, '--prefix=.'], installation))
  }
  // An installation that depends on the release's own files cannot be shared.
  if (usesFiles || (isPublished && existsSync(join(directory, modules)))) return run().then(() => '')
  const settings = await readFile(join(directory, '.npmrc'), 'utf8').catch(() => '')
  const packages = lock && { ...lock, name: '', version: '', packages: { ...objectOf(lock['packages']), '': {} } }
  const name = cacheKey(
    platform,
    args,
    packages,
    settings,
    [...sections, 'overrides'].map((one) => manifest[one]),
  )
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

/**
 * Returns the manifest without `nitrostate` and without the `prepare` scripts, which are meant for developers and need
 * their tools.
 */
function forNpm(manifest: JsonObject, isPublished: boolean): JsonObject {
  const scripts = without(objectOf(manifest['scripts']), (name) => /^(?:pre|post)?prepare$|^prepublish$/.test(name))
  return { ...withoutOwn(manifest), scripts, ...(isPublished ? { devDependencies: {}, workspaces: undefined } : {}) }
}

function lockForNpm(lock: JsonObject): JsonObject {
  if (lock['packages'] === undefined) return withoutOwn(lock)
  const all = objectOf(lock['packages'])
  // If `nitrostate` was installed from a folder, that folder has an entry too.
  const { link: isLink, resolved } = objectOf(all[`${modules}/${own}`])
  const places = [`${modules}/${own}`, ...(isLink === true ? [String(resolved)] : [])]
  const packages = without(all, (path) => places.some((place) => `${path}/`.startsWith(`${place}/`)))
  return { ...withoutOwn(lock), packages: { ...packages, '': withoutOwn(objectOf(all[''])) } }
}

function withoutOwn(manifest: JsonObject): JsonObject {
  const present = sections.filter((one) => manifest[one] !== undefined)
  const others = present.map((one) => [one, without(objectOf(manifest[one]), (name) => name === own)] as const)
  return { ...manifest, ...Object.fromEntries(others) }
}

function without(object: JsonObject, isLeftOut: (name: string) => boolean): JsonObject {
  return Object.fromEntries(Object.entries(object).filter(([name]) => !isLeftOut(name)))
}

/** Replaces the contents of these files while `run` runs. */
async function withFiles(directory: string, files: JsonObject, run: () => Promise<unknown>): Promise<void> {
  const before = new Map<string, Buffer>()
  for (const [name, content] of Object.entries(files)) {
    const path = join(directory, name)
    before.set(path, await readFile(path))
    await replace(path, JSON.stringify(content))
  }
  await run()
  for (const [path, content] of before) await replace(path, content)
}

/** Never writes through a link. */
async function replace(path: string, content: string | Buffer): Promise<void> {
  await rm(path, { force: true })
  await writeFile(path, content, { flag: 'wx' })
}

/**
 * Links the runner's `nitrostate` package into a release. Called before each start, because the runner's installation
 * may have moved.
 */
export async function linkOwnPackage(directory: string): Promise<void> {
  const target = dirname(createRequire(import.meta.url).resolve(`${own}/package.json`))
  const path = join(directory, modules, own)
  if ((await readlink(path).catch(() => '')) === target) return
  await mkdir(dirname(path), { recursive: true })
  await rm(path, { recursive: true, force: true })
  await symlink(target, path)
}

async function linkTree(from: string, to: string, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  await mkdir(to)
  for (const entry of await readdir(from, { withFileTypes: true })) {
    const source = join(from, entry.name)
    const copy = join(to, entry.name)
    if (entry.isDirectory()) await linkTree(source, copy, signal)
    else if (entry.isSymbolicLink()) await symlink(await readlink(source), copy)
    else await link(source, copy)
  }
}
