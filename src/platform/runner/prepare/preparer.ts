/**
 * The runner's on-disk {@link Preparer}: fetches, builds and caches releases. Its directory contains:
 *
 *   code/        a built copy for each service and set of build inputs, which several releases can share
 *   packages/    the packages that npm has installed, for each lockfile
 *   releases/    an empty file RELEASE.CODE for each; two if instances from before an upgrade of Node may still run
 *   identities/  a file for each service
 */
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { uptime } from 'node:os'
import { join, resolve } from 'node:path'
import { NitroError, isError, isNitroError, isServiceName } from '../../../../base/index.ts'
import type { Client } from '../../../client/index.ts'
import type { Preparation, PreparedRelease, Preparer } from '../host/preparing.ts'
import { searchPath } from '../sources/tools.ts'
import { build, buildInputs } from './build.ts'
import { commandIn } from './command.ts'
import { Credentials } from './credentials.ts'
import { fetchSource } from './fetch.ts'
import { DirectoryCache, cacheKey, platform } from './directory-cache.ts'
import { KeyedSemaphore } from './keyed-semaphore.ts'
import { linkOwnPackage } from './own-package.ts'
import { toolVariables } from './variables.ts'

export interface PreparerOptions {
  /** The runner's own client. */
  readonly client: Client
  /** Where services reach the cluster. */
  readonly endpoints: readonly string[]
  /** A directory that nothing else uses. It is made if it is missing. */
  readonly directory: string
  /** Until this aborts, the expired identities of running services are replaced. */
  readonly signal?: AbortSignal
}

type Use = Pick<Preparation, 'place' | 'number'>

/** Limited because each build needs the memory of an npm process. */
const buildsAtOnce = 2
/** How many unused package sets are kept, for services that are stopped or rolled back. */
const sparePackages = 3
/** Linux writes dirty pages to disk within 35 s. */
const writtenAfterMs = 45_000
/** How often the identities of running services are checked for expiry. */
const identityCheckMs = 15_000
/** A file next to the code that holds the cache key of its packages. */
const packagesFile = '.packages'
/** A file next to the code that holds the warning of its build, if there was one. */
const warningFile = '.warning'

/** Errors that persist until an operator fixes them. */
const diskFaults: ReadonlySet<unknown> = new Set(['ENOSPC', 'EDQUOT', 'EROFS', 'EACCES', 'ENOTDIR', 'EIO'])

/** Makes the preparer of a runner. */
export function createPreparer(options: PreparerOptions): Preparer {
  return new DiskPreparer(options)
}

class DiskPreparer implements Preparer {
  private readonly client: Client
  private readonly releases: string
  private readonly code: DirectoryCache
  private readonly packages: DirectoryCache
  private readonly credentials: Credentials
  private readonly builds = new KeyedSemaphore(buildsAtOnce)
  private readonly inProgress = new Set<Preparation>()

  constructor({ client, endpoints, directory: given, signal }: PreparerOptions) {
    const directory = resolve(given)
    const later = (task: () => Promise<void>): void => void setTimeout(() => void task(), writtenAfterMs).unref()
    const cacheOptions = { boot: thisBoot(), later }
    this.client = client
    this.releases = join(directory, 'releases')
    this.makeDirectory()
    this.code = new DirectoryCache(join(directory, 'code'), cacheOptions)
    this.packages = new DirectoryCache(join(directory, 'packages'), cacheOptions)
    this.credentials = new Credentials(client, endpoints, join(directory, 'identities'))
    if (signal !== undefined) this.checkIdentitiesLater(signal)
  }

  private checkIdentitiesLater(signal: AbortSignal): void {
    setTimeout(() => {
      if (!signal.aborted) void this.credentials.replaceExpired(signal).then(() => this.checkIdentitiesLater(signal))
    }, identityCheckMs).unref()
  }

  /** It may have been deleted since. */
  private makeDirectory(): void {
    mkdirSync(this.releases, { recursive: true, mode: 0o700 })
  }

  async prepare(preparation: Preparation): Promise<PreparedRelease> {
    this.inProgress.add(preparation)
    try {
      const { directory, warning } = await this.built(preparation)
      const path = preparation.release.env['PATH'] ?? searchPath(join(directory, 'node_modules', '.bin'))
      const command = await commandIn(directory, preparation.release.command, path)
      const variables = await this.credentials.variablesOf(preparation)
      return {
        directory,
        command,
        warning,
        environment: {
          PATH: path,
          ...toolVariables(preparation.release),
          ...variables,
          NITROSTATE_RELEASES_DIR: this.code.root,
        },
      }
    } catch (error) {
      if (isError(error) && diskFaults.has((error as NodeJS.ErrnoException).code))
        throw new NitroError('BuildFailed', `the runner can't use its directory: ${error.message}`, { cause: error })
      // Retrying would not help with invalid input.
      throw isNitroError(error, 'InvalidArgument')
        ? new NitroError('BuildFailed', error.message, { cause: error })
        : error
    } finally {
      this.inProgress.delete(preparation)
    }
  }

  private built(preparation: Preparation): Promise<Pick<PreparedRelease, 'directory' | 'warning'>> {
    const { place, release, signal } = preparation
    const service = `${place.namespace}/${place.name}`
    if (!isServiceName(service)) throw new NitroError('BuildFailed', `"${service}" is no name of a service`)
    const name = cacheKey(platform, service, ...buildInputs(release))
    this.makeDirectory()
    writeFileSync(join(this.releases, `${fileOf(preparation)}.${name}`), '')
    const make = (made: string): Promise<void> =>
      this.builds.run('', signal, async () => {
        const directory = join(made, place.name)
        await fetchSource(this.client.store, preparation, directory, join(made, '.fetching'))
        const installEnv = await this.credentials.installVariablesOf(preparation)
        const { packages, warning } = await build(this.packages, { ...preparation, directory, installEnv })
        if (warning !== undefined) await writeFile(join(made, warningFile), warning)
        await writeFile(join(made, packagesFile), packages)
      })
    return this.code.with(name, signal, make, async (made) => {
      await linkOwnPackage(join(made, place.name))
      const warning = await readFile(join(made, warningFile), 'utf8').catch(() => undefined)
      return { directory: join(made, place.name), warning }
    })
  }

  async keepOnly(given: readonly Use[]): Promise<void> {
    const used = [...given, ...this.inProgress]
    const files = new Set(used.map(fileOf))
    const code = new Set<string>()
    this.makeDirectory()
    for (const file of readdirSync(this.releases)) {
      const [release = '', name = ''] = file.split('.')
      if (files.has(release)) code.add(name)
      else rmSync(join(this.releases, file), { force: true })
    }
    this.credentials.keepOnly(used.map(({ place }) => place))
    const packages = [...code].map((name) => {
      const made = this.code.found(name)
      return made === undefined ? '' : readFileSync(join(made, packagesFile), 'utf8')
    })
    await Promise.all([this.code.keepOnly(code, 0), this.packages.keepOnly(new Set(packages), sparePackages)])
  }
}

function fileOf({ place, number }: Use): string {
  return `${place.namespace}_${place.name}_${number}`
}

/** Returns Linux's boot id, or else the minute of the boot. A wrong value only causes a rebuild. */
function thisBoot(): string {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  } catch {
    return String(Math.round((Date.now() / 1000 - uptime()) / 60))
  }
}
