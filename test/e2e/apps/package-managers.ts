/** One workspace under each of pnpm, Yarn 1 and Yarn 4, with a lockfile that the tool has written and a private registry. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { expectResponse } from '../run/gateways.ts'
import { Registry } from '../run/registry.ts'
import { refused } from '../run/releases.ts'
import { hostedPart } from './hosting.ts'
import type { Hosting, tools } from './hosting.ts'

interface Setup {
  readonly tool: keyof typeof tools
  readonly settings: (url: string) => Record<string, string>
  readonly install: string
  /** Runs a script of the package `api`. */
  readonly inApi: string
  readonly workspaceVersion: string
}

const token = 'token-of-the-registry'
const npmrc = (url: string): string =>
  `registry=${url}/\n${url.slice('http:'.length)}/:_authToken=\${TOKEN}\nalways-auth=true\n`
const serving = (text: string): string =>
  `require('node:http').createServer((_, response) => response.end(${text})).listen(process.env.PORT)`
const compiler = `#!/usr/bin/env node
require('node:fs').writeFileSync('built.json', JSON.stringify(process.env.NODE_ENV + (process.env.TOKEN ?? '')))`

function workspaceFiles({ inApi, workspaceVersion }: Setup) {
  return {
    'package.json': {
      private: true,
      workspaces: ['api', 'shared'],
      scripts: { build: `${inApi} build`, prepare: 'test -n "$ON_LAPTOP"' },
    },
    '.gitignore': '.yarn\n.pnp.*\n',
    'api/package.json': {
      name: 'api',
      version: '1.0.0',
      scripts: { build: 'compiler', start: 'node index.js' },
      dependencies: { shared: workspaceVersion, nitrostate: '^0.2.0' },
      devDependencies: { compiler: '1.0.0' },
    },
    'api/index.js': serving(
      `[require('shared'), require('./built.json'), typeof require('nitrostate').connect].join(' ')`,
    ),
    'shared/package.json': { name: 'shared', version: '1.0.0', dependencies: { word: '^1.0.0' } },
    'shared/index.js': `module.exports = require('word')`,
  }
}

async function checkWorkspace(report: Report, hosting: Hosting, registry: Registry, setup: Setup): Promise<void> {
  const { fixture } = hosting
  registry.publish({ name: 'word', version: '1.0.0' }, { 'index.js': `module.exports = 'locked'` })
  registry.publish({ name: 'compiler', version: '1.0.0', bin: { compiler: 'main.js' } }, { 'main.js': compiler })
  registry.publish({ name: 'nitrostate', version: '0.2.0' }, { 'index.js': '' })
  const project = hosting.project('shop', { ...workspaceFiles(setup), ...setup.settings(registry.url) })
  await project.run(`npm_config_registry=${registry.url} TOKEN=none ON_LAPTOP=1 ${setup.install}`)
  for (const cache of ['pnpm-store', 'pnpm-cache', 'yarn-cache'])
    rmSync(join(fixture.directory, cache), { recursive: true, force: true })
  registry.publish({ name: 'word', version: '1.1.0' }, { 'index.js': `module.exports = 'newest'` })
  const { asked } = registry
  asked.length = 0
  registry.token = token
  await report.check('a wrong token fails the installation', () =>
    refused(fixture, 'run shop --install-env TOKEN=wrong', /BuildFailed[^]*(?:401|authentication)/),
  )
  await report.check(
    'the workspace is installed by its lockfile, built without the token, and started by its tool',
    async () => {
      await fixture.ok(`service config set shop npm.token ${token}`)
      await hosting.deploy(`shop --install-env TOKEN=config:npm.token -- ${setup.inApi} start`)
      await expectResponse(`${hosting.address}/shop/`, '200 locked production function')
    },
  )
  await report.check(
    "the registry was not asked for nitrostate, and the token is not on the runner's disk",
    async () => {
      expect(!asked.join().includes('nitrostate'), asked.join())
      await project.run(`grep -rl ${token} ../m1; test $? = 1`)
    },
  )
  await report.check('a project whose lockfile is out of date is refused', async () => {
    const stale = hosting.project('stale', {
      ...setup.settings(registry.url),
      'package.json': { dependencies: { word: '1.0.0' } },
      'index.js': '',
    })
    await stale.run('cp ../shop/*lock* . && rm -f pnpm-workspace.yaml')
    return refused(
      fixture,
      `run stale --install-env TOKEN=${token}`,
      /BuildFailed[^]*(?:OUTDATED_LOCKFILE|lockfile (?:needs|would))/,
    )
  })
}

/** The runner has one generation of Yarn, and the project a lockfile of the other. */
async function checkRefusal(report: Report, hosting: Hosting, { tool }: Setup): Promise<void> {
  await report.check('where the right Yarn is missing, run fails and names it', async () => {
    hosting.project('other', {
      'package.json': { dependencies: { word: '^1.0.0' }, packageManager: tool === 'yarn' ? 'yarn@4.19.0' : undefined },
      'yarn.lock': tool === 'yarn' ? '__metadata:\n  version: 8\n' : '# yarn lockfile v1\n',
      'index.js': serving(`require('word')`),
    })
    return refused(hosting.fixture, 'run other', /BuildFailed[^]*yarn .* is not on the runner's PATH/)
  })
}

const partOf = (setup: Setup) =>
  hostedPart(setup.tool, async (report, hosting) => {
    const { fixture } = hosting
    await hosting.installTool(setup.tool)
    const registry = await Registry.on(fixture)
    Object.assign(fixture.environment, {
      pnpm_config_registry: registry.url,
      YARN_CACHE_FOLDER: join(fixture.directory, 'yarn-cache'),
      YARN_GLOBAL_FOLDER: join(fixture.directory, 'yarn-cache', 'global'),
    })
    try {
      await hosting.start()
      await checkWorkspace(report, hosting, registry, setup)
      registry.token = undefined
      if (setup.tool !== 'pnpm') await checkRefusal(report, hosting, setup)
    } finally {
      registry.close()
    }
  })

export const pnpm = partOf({
  tool: 'pnpm',
  settings: (url) => ({ '.npmrc': npmrc(url), 'pnpm-workspace.yaml': 'packages: [api, shared]\n' }),
  install: 'pnpm install --no-frozen-lockfile',
  inApi: 'pnpm --filter api',
  workspaceVersion: 'workspace:*',
})

export const yarn = partOf({
  tool: 'yarn',
  settings: (url) => ({ '.npmrc': npmrc(url), '.yarnrc': `registry "${url}/"\ndisable-self-update-check true\n` }),
  install: 'yarn install',
  inApi: 'yarn workspace api',
  workspaceVersion: '1.0.0',
})

export const yarnBerry = partOf({
  tool: 'yarn-berry',
  settings: (url) => ({
    '.yarnrc.yml': `npmRegistryServer: ${url}
npmAuthToken: \${TOKEN}
npmAlwaysAuth: true
unsafeHttpWhitelist: [127.0.0.1]
enableTelemetry: false
enableTips: false
`,
  }),
  install: 'yarn install --no-immutable',
  inApi: 'yarn workspace api',
  workspaceVersion: 'workspace:*',
})
