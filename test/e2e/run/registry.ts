/** A local npm registry for the tests of runners. It serves only the packages that a test publishes. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { createServer } from 'node:http'
import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { basename, dirname } from 'node:path'
import type { RunnerFixture } from './fixture.ts'

interface Manifest extends Readonly<Record<string, unknown>> {
  readonly name: string
  readonly version: string
}

export class Registry {
  /** The paths that were asked for. */
  readonly asked: string[] = []
  /** If set, requests without this token get 401. */
  token: string | undefined
  private readonly versions = new Map<string, object>()
  private readonly stage: RunnerFixture
  private readonly answers = new Map<string, string | Buffer>()
  private readonly server: Server = createServer(({ url = '', headers }, response) => {
    const answer = this.answers.get(decodeURIComponent(url))
    this.asked.push(url)
    if (this.token !== undefined && headers.authorization !== `Bearer ${this.token}`) response.writeHead(401).end('{}')
    else response.writeHead(answer === undefined ? 404 : 200, { 'cache-control': 'no-store' }).end(answer ?? '{}')
  })

  /** Starts a registry. All later commands of the fixture use it, with their own npm settings and cache. */
  static async on(stage: RunnerFixture): Promise<Registry> {
    const registry = new Registry(stage)
    const { server } = registry
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    for (const name of Object.keys(stage.environment)) if (/^npm_config_/i.test(name)) delete stage.environment[name]
    const home = stage.folder('npm', {
      npmrc: `registry=${registry.url}\ncache=${stage.directory}/npm/cache\nnoproxy=127.0.0.1\n`,
    })
    stage.environment['npm_config_userconfig'] = `${home}/npmrc`
    return registry
  }

  private constructor(stage: RunnerFixture) {
    this.stage = stage
  }

  get url(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`
  }

  /** Publishes a package, replacing any of the same name and version. Returns its lockfile entry. */
  publish(
    manifest: Manifest,
    files: Readonly<Record<string, string>>,
  ): { version: string; resolved: string; integrity: string } {
    const { name, version } = manifest
    const folder = this.stage.folder(`published/${name}/package`, {
      ...files,
      'package.json': JSON.stringify(manifest),
    })
    const archive = execFileSync('tar', ['-cz', 'package'], { cwd: dirname(folder) })
    const path = `/${name}/-/${basename(name)}-${version}.tgz`
    const dist = {
      tarball: this.url + path,
      integrity: `sha512-${createHash('sha512').update(archive).digest('base64')}`,
    }
    const versions = { ...this.versions.get(name), [version]: { ...manifest, dist } }
    // pnpm and Yarn hold back versions that have just been published.
    const time = Object.fromEntries(Object.keys(versions).map((one) => [one, '2020-01-01T00:00:00.000Z']))
    this.versions.set(name, versions)
    this.answers.set(path, archive)
    this.answers.set(`/${name}`, JSON.stringify({ name, 'dist-tags': { latest: version }, versions, time }))
    return { version, resolved: dist.tarball, integrity: dist.integrity }
  }

  close(): void {
    this.server.closeAllConnections()
    this.server.close()
  }
}
