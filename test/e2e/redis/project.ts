/** A folder with the modules of the page, in which they import the built package, as an application does. */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { transformSync } from 'esbuild'
import { TestProcess, expect, freePorts, root } from '../harness/index.ts'
import { moduleOf } from './page.ts'

const packages = [
  'unstorage@1.17.6',
  'bull@4.16.5',
  'redlock@5.0.0-beta.2',
  '@keyv/redis@5.1.6',
  '@nest-lab/throttler-storage-redis@1.2.0',
]
const modules = ['members', 'scores', 'storage-driver']

/** What the cells of the page and the checks may name. */
const names = `
${modules.map((name) => `export * from './${name}.mjs'`).join('\n')}
export { FinalError, get, put } from 'nitrostate'
export * from 'nitrostate/stores'
export { default as KeyvRedis } from '@keyv/redis'
export { ThrottlerStorageRedisService } from '@nest-lab/throttler-storage-redis'
export { default as Bull } from 'bull'
export { default as Redlock } from 'redlock'
export { createStorage } from 'unstorage'
export { default as redisDriver } from 'unstorage/drivers/redis'
`

export class Project {
  readonly names
  private readonly path: string

  private constructor(path: string, loaded: object) {
    this.path = path
    this.names = loaded
  }

  /** Packages that are not installed here, such as peers, are found among those of the repository, one folder up. */
  static async install(path: string): Promise<Project> {
    mkdirSync(path)
    writeFileSync(join(path, 'package.json'), '{}')
    const flags = ['--legacy-peer-deps', '--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline']
    const npm = new TestProcess('npm', ['install', '--install-strategy=shallow', ...flags, ...packages], { cwd: path })
    expect((await npm.end(300_000)).code === 0, () => `npm install has failed:\n${npm.tail()}`)
    // The storage for NestJS would take a client of another copy for options, and connect to the default port.
    expect(!existsSync(join(path, 'node_modules/ioredis')), "only Bull may see Bull's copy of ioredis")
    symlinkSync(join(root, 'node_modules'), join(path, '../node_modules'))
    symlinkSync(root, join(path, 'node_modules/nitrostate'))
    for (const name of ['state', ...modules])
      writeFileSync(join(path, `${name}.mjs`), transformSync(moduleOf(name), { loader: 'ts' }).code)
    writeFileSync(join(path, 'names.mjs'), names)
    return new Project(path, await import(pathToFileURL(join(path, 'names.mjs')).href))
  }

  /** Runs `state.ts` three times, and returns the exports of each run. */
  async openReplicas() {
    process.chdir(this.path)
    process.env['DISCOVER'] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`).join(',')
    process.env['JOIN_SECRET'] = randomBytes(32).toString('hex')
    return Promise.all([0, 1, 2].map((n) => import(`${pathToFileURL(join(this.path, 'state.mjs')).href}?replica=${n}`)))
  }
}
