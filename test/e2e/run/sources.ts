/** Tests deploying services from git and from npm, and installing their dependencies. */
import { execFileSync } from 'node:child_process'
import { expect } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { Registry } from './registry.ts'
import { refused } from './releases.ts'
import { withFixture } from './fixture.ts'
import type { RunnerFixture } from './fixture.ts'

const saying = (word: string): string => `import { createApp } from 'nitrostate/service'
import { shout } from 'shout'
await createApp().handle({ say: () => shout('${word}') }).run()`

export function sources(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  report.section('code from git and npm')
  return withFixture(cluster, directory, 'sources', async (fixture) => {
    const registry = await Registry.on(fixture)
    try {
      await fixture.runner('m1')
      const shout = registry.publish(
        { name: 'shout', version: '1.0.0', type: 'module', main: 'index.js' },
        { 'index.js': 'export const shout = (text) => text.toUpperCase()' },
      )
      await fromGit(report, fixture, shout)
      await fromNpm(report, fixture, registry, isShort)
      if (!isShort) await building(report, fixture, registry)
      await report.check('the registry was not asked for nitrostate', () => {
        const { asked } = registry
        expect(
          asked.length > 0 && !asked.some((path) => path.includes('nitrostate')),
          `it was asked for ${String(asked)}`,
        )
      })
    } finally {
      registry.close()
    }
  })
}

async function expectSaid(fixture: RunnerFixture, name: string, word: string): Promise<void> {
  const out = await fixture.ok(['-o', 'json', 'call', name, 'say'])
  expect(out === `"${word}"`, `${name} says ${out}`)
}

async function fromGit(report: Report, fixture: RunnerFixture, shout: { readonly resolved: string }): Promise<void> {
  // The registry has `shout`, but neither `nitrostate` nor `linter`.
  const wants = { dependencies: { nitrostate: '^0.2.0', shout: '^1.0.0' }, devDependencies: { linter: '1.0.0' } }
  const missing = (name: string, version: string): object => ({
    version,
    resolved: shout.resolved.replace('shout', name),
  })
  const packages = {
    '': wants,
    'node_modules/shout': shout,
    'node_modules/nitrostate': missing('nitrostate', '0.2.0'),
    'node_modules/linter': { ...missing('linter', '1.0.0'), dev: true },
  }
  const cwd = fixture.folder('repository', {
    'api/package.json': JSON.stringify({ type: 'module', scripts: { prepare: 'linter' }, ...wants }),
    'api/package-lock.json': JSON.stringify({ lockfileVersion: 3, packages }),
    'api/nitrostate.json': '{ "name": "shop" }',
  })
  const git = (line: string): unknown =>
    execFileSync('git', ['-c', 'user.name=Ada', '-c', 'user.email=ada@example.com', ...line.split(' ')], {
      cwd,
      stdio: 'ignore',
    })
  const commit = (word: string): void => {
    fixture.folder('repository', { 'api/service.js': saying(word) })
    for (const line of ['add .', `commit -m ${word}`]) git(line)
  }
  const run = ['run', `file://${cwd}#v1:api`]
  await report.check('a tag of a repository runs, not what came after it', async () => {
    git('init')
    commit('one')
    git('tag v1')
    commit('two')
    const told = await fixture.ok(run)
    await expectSaid(fixture, 'shop', 'ONE')
    return told
  })
  await report.check(
    'a tag that has moved counts with the next run, and npm ci runs once for the lockfile',
    async () => {
      git('tag --force v1')
      await fixture.ok(run)
      await expectSaid(fixture, 'shop', 'TWO')
      const log = await fixture.ok('logs shop')
      expect(log.match(/npm ci --omit=dev/g)?.length === 1, `the log is\n${log}`)
    },
  )
}

async function fromNpm(report: Report, fixture: RunnerFixture, registry: Registry, isShort: boolean): Promise<void> {
  const manifest = {
    name: '@acme/greeter',
    version: '1.2.3',
    type: 'module',
    bin: 'greet.js',
    scripts: { build: 'exit 1' },
    dependencies: { nitrostate: '*', shout: '^1.0.0' },
  }
  await report.check('a package runs with its dependencies', async () => {
    registry.publish(manifest, { 'greet.js': saying('three') })
    const told = await fixture.ok('run npm:@acme/greeter@^1')
    expect(told.includes('@acme/greeter@1.2.3'), `run says ${told}`)
    await expectSaid(fixture, 'greeter', 'THREE')
    return told
  })
  if (isShort) return
  await report.check('a package that is not there is told with the words of npm', () =>
    refused(fixture, 'run npm:nothing@1', /BuildFailed: cannot fetch npm:nothing@1[^]*404/),
  )
  await report.check('a host does not run another package of the same version', async () => {
    await fixture.ok('service remove greeter')
    await refused(fixture, 'run npm:@acme/greeter@1.2.3 --on zone=none', /NoRoom/)
    registry.publish(manifest, { 'greet.js': saying('other') })
    await fixture.runner('m2', ['--label', 'zone=b'])
    return refused(fixture, 'service update greeter --on zone=b', /BuildFailed[^]*has another @acme\/greeter@1.2.3/)
  })
}

async function building(report: Report, fixture: RunnerFixture, registry: Registry): Promise<void> {
  const compiler = `#!/usr/bin/env node
const fs = require('node:fs')
fs.writeFileSync('built.js', fs.readFileSync('code.txt', 'utf8').replace('WORD', 'built'))`
  registry.publish({ name: 'compiler', version: '1.0.0', bin: 'compile.js' }, { 'compile.js': compiler })
  const manifest = {
    type: 'module',
    scripts: { build: 'compiler', start: 'node built.js' },
    dependencies: { shout: '1' },
  }
  await report.check('a dependency that is not there is BuildFailed, with the words of npm', () => {
    const devDependencies = { compiler: '2' }
    fixture.folder('built', {
      'package.json': JSON.stringify({ ...manifest, devDependencies }),
      'code.txt': saying('WORD'),
    })
    // The service stays on one host, since each host has its own cache of packages.
    return refused(
      fixture,
      'run built --kind app --on zone=b',
      /BuildFailed[^]*No matching version found for compiler@2/,
    )
  })
  await report.check('a build script has the packages for development', async () => {
    fixture.folder('built', { 'package.json': JSON.stringify({ ...manifest, devDependencies: { compiler: '1' } }) })
    await fixture.ok('run built')
    await expectSaid(fixture, 'built', 'BUILT')
  })
  await report.check('a change of allowScripts installs again, and one of the version does not', async () => {
    const installsAfter = async (change: object): Promise<number> => {
      fixture.folder('built', {
        'package.json': JSON.stringify({ ...manifest, devDependencies: { compiler: '1' }, ...change }),
      })
      await fixture.ok('run built')
      return (await fixture.ok('logs built')).match(/added \d+ packages/g)?.length ?? 0
    }
    const counts = [
      await installsAfter({ version: '2.0.0' }),
      await installsAfter({ allowScripts: { compiler: true } }),
    ]
    expect(counts.join() === '1,2', `npm has installed ${counts.join(' and ')} times`)
  })
}
