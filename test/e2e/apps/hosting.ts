/** The fixture of the `apps` scenario: a runner and a gateway, a user's shell, and a browser. */
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import type { Browser } from 'playwright-core'
import { onPath } from '../dashboard/fixture.ts'
import { expect, within } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Part } from '../harness/parts.ts'
import { browserFlags } from '../pages/browser.ts'
import { withFixture } from '../run/fixture.ts'
import type { RunnerFixture } from '../run/fixture.ts'
import { gatewayOn } from '../run/gateways.ts'
import { Folder, commandMsMax, registry } from '../toolchains/workspace.ts'

/** The package of each tool, and the folder of its executable within `node_modules`. */
export const tools = {
  pnpm: ['pnpm@12.31.0', `@pnpm/exe.${process.platform}-${process.arch}`],
  yarn: ['yarn@1.22.22', '.bin'],
  'yarn-berry': ['@yarnpkg/cli-dist@4.19.0', '.bin'],
} as const

/** The projects listen on all addresses, which a test must not. This module is loaded before them. */
const loopbackOnly = `const { prototype } = require('node:net').Server
const { listen } = prototype
prototype.listen = function (port, ...rest) {
  if (String(port) !== process.env.PORT) return listen.call(this, port, ...rest)
  return listen.call(this, port, '127.0.0.1', ...rest.filter((one) => typeof one === 'function'))
}`

export class Hosting {
  readonly fixture: RunnerFixture
  /** The gateway's address, once it has started. */
  address = ''

  constructor(fixture: RunnerFixture) {
    this.fixture = fixture
    Object.assign(fixture.environment, {
      pnpm_config_registry: registry,
      pnpm_config_store_dir: join(fixture.directory, 'pnpm-store'),
      pnpm_config_cache_dir: join(fixture.directory, 'pnpm-cache'),
    })
  }

  /** Puts a package manager on the PATH of later shells and runners. */
  async installTool(name: keyof typeof tools): Promise<void> {
    const { directory, environment } = this.fixture
    const [spec, bin] = tools[name]
    const { path } = await new Folder(join(directory, 'tool')).install(spec)
    environment['PATH'] = `${path}/node_modules/${bin}:${environment['PATH']}`
  }

  async start(): Promise<void> {
    const [{ address }] = await Promise.all([gatewayOn(this.fixture, ['--host', 'm1']), this.fixture.runner('m1')])
    this.address = address
  }

  /** A folder with these files, in which commands can be run. Objects are written as JSON. */
  project(name: string, files: Readonly<Record<string, string | object>> = {}): Folder {
    const folder = new Folder(join(this.fixture.directory, name))
    for (const [variable, value] of Object.entries(this.fixture.environment))
      if (!/^npm_/i.test(variable)) folder.env[variable] = value
    for (const [path, content] of Object.entries(files))
      folder.write(path, typeof content === 'string' ? content : JSON.stringify(content))
    return folder
  }

  /** Runs `nitrostate run`, which must succeed. Returns all of its output. */
  async deploy(line: string): Promise<string> {
    const preload = this.fixture.folder('preload', { 'loopback.cjs': loopbackOnly })
    const variables = ['NODE_ENV=production', `NODE_OPTIONS=--require "${preload}/loopback.cjs"`]
    const command = this.fixture.start('commands', [
      'run',
      ...variables.flatMap((one) => ['--env', one]),
      ...line.split(' '),
    ])
    const { code } = await within(commandMsMax, `run ${line}`, command.ended)
    expect(code === 0, `run ${line}: exit code ${code}\n${command.out}${command.err}`)
    return command.out + command.err
  }

  urlOf(domain: string): string {
    return `http://${domain}:${this.address.split(':')[1]}`
  }
}

export function hostedPart(name: string, run: (report: Report, hosting: Hosting) => Promise<void>): Part {
  return (report, cluster, directory) =>
    report.group(name, (group) => withFixture(cluster, directory, name, (fixture) => run(group, new Hosting(fixture))))
}

/** Starts a Chromium for which the tests' domains are this machine, and no other name exists. */
export function startBrowser(): Promise<Browser> {
  const args = browserFlags.map((flag) =>
    flag.replace('MAP ', 'MAP *.localhost 127.0.0.1, MAP *.example 127.0.0.1, MAP '),
  )
  return chromium.launch({ executablePath: onPath('chromium') ?? 'chromium', args })
}
