/** The CLI commands `run`, `services` and `service`, on a real in-memory node without a runner. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { errorText } from '../../src/cli/index.ts'
import { openNode, type Node } from '../../src/node/index.ts'
import {
  bytesOf,
  placedKey,
  progressKey,
  readRelease,
  readWanted,
  releaseKey,
  reportKey,
  wantedKey,
} from '../../src/platform/runner/codec.ts'
import { createApp } from '../../src/platform/service/index.ts'
import { folderWith } from '../runner/folders.ts'
import { reportOf } from '../runner/plan/values.ts'
import { runInHarness, type Outcome } from './harness.ts'

let node: Node
beforeAll(async () => {
  node = await openNode({ sizes: { logSegmentBytes: 1 << 20 } })
  await node.ready()
})
afterAll(() => node.close())

const cli = (...args: string[]): Promise<Outcome> => runInHarness(args, { node })
const placeOf = (name: string) => ({ namespace: 'default', name })
const valueAt = async (key: string): Promise<Uint8Array> => (await node.store.get(key))?.value ?? new Uint8Array()

test('flags count before nitrostate.json, which may be saved as Windows saves files', async () => {
  const settings = {
    instances: 2,
    memory: '1G',
    env: { A: 1, B: 'file', C: 'gone' },
    command: 'node a.js',
    on: { zone: 'a' },
  }
  const file = Buffer.from(`\uFEFF${JSON.stringify(settings, undefined, 2).replaceAll('\n', '\r\n')}`, 'utf16le')
  const folder = folderWith({ 'nitrostate.json': file, 'package.json': '{ "name": "@acme/My_Shop" }' })
  const { code, out, err } = await cli('run', folder, '--env', 'B=a=b', '--unset', 'C', '--instances', 'each')
  expect([code, out]).toEqual([1, expect.stringMatching(/^release 1: 2 files, \d+ B; failed\n$/)])
  expect(err).toMatch(/assumed to be a program that listens on PORT.*\nerror: NoRoom: no runner is there/)
  expect((await cli('services')).out).toMatch(/^my-shop +waiting +0 of 0 \(each host\) /m)
  const shop = placeOf('my-shop')
  expect(readWanted(await valueAt(wantedKey(shop)))).toMatchObject({
    instances: 'each host',
    memoryMb: 1024,
    on: { zone: 'a' },
  })
  const { env, kind, command } = readRelease(await valueAt(releaseKey(shop, 1)))
  expect([env, kind, command]).toEqual([{ A: '1', B: 'a=b' }, 'port', ['node', 'a.js']])
})

test('the words after -- are the command, and code that imports nitrostate/service is an app', async () => {
  const folder = folderWith({ 'src/a.js': "import 'nitrostate/service'" })
  const { out } = await cli('run', folder, '--name', 'words', '--no-wait', '-o', 'json', '--', 'node', '--name', 'a b')
  expect(JSON.parse(out)).toEqual({ name: 'words', release: 1 })
  expect(readRelease(await valueAt(releaseKey(placeOf('words'), 1)))).toMatchObject({
    kind: 'app',
    command: ['node', '--name', 'a b'],
  })
})

test.each([
  ['{ "instanses": 2 }', /unknown key "instanses"; known are name, kind/],
  ['{ "memory": 512 }', /"memory" of nitrostate.json is wrong.*512M/],
  ['{ "command": "a && b" }', /"command" .* no shell reads it/],
  ['{\n"kind": "app"\n"name": "a"}', /is not JSON, line 3/],
  ['[]', /no JSON object/],
])('nitrostate.json with %s is a mistake that is named', async (text, why) => {
  const { code, err } = await cli('run', folderWith({ 'nitrostate.json': text }))
  expect([code, err]).toEqual([2, expect.stringMatching(why)])
})

test('services lists what is run, with its trouble, and apps that run by themselves', async () => {
  await using app = createApp({ cluster: node, name: 'alone' }).handle({ hello: () => 'hello' })
  await app.start()
  await cli('run', folderWith({ 'app.js': '' }), '--name', 'mailer', '--no-wait')
  const mailer = placeOf('mailer')
  const revision = (await node.store.get(wantedKey(mailer)))?.modRevision ?? 0
  await node.store.put(progressKey(mailer), bytesOf({ revision, state: 'done', good: 1, since: 0 }))
  const report = { state: 'crashing', since: 0, release: 1, pid: 0, address: '', restarts: 4, adopted: false } as const
  const last = { code: 7, signal: null, at: 0 }
  await node.store.put(
    reportKey({ ...mailer, instance: 1, host: 'm1' }),
    bytesOf({ ...report, last, lines: ['\u001b[2Jboom'] }),
  )
  const { out } = await cli('services')
  expect(out).toMatch(/^alone +registered +1 /m)
  expect(out).toMatch(/^mailer +down +0 of 1 +1 +m1 +instance 1 ends with exit code 7$/m)
  expect((await cli('services', 'mailer')).err).toContain(String.raw`  | \u001b[2Jboom`)
  expect(JSON.parse((await cli('services', 'mailer', '-o', 'json')).out)).toMatchObject([{ restarts: 4, lastCode: 7 }])
  expect((await cli('services', 'nobody')).code).toBe(3)
})

/** Deploys a website with this `nitrostate.json`, and returns what is stored. */
async function runWith(name: string, file: object, ...flags: string[]) {
  const folder = folderWith({ 'app.js': '', 'nitrostate.json': JSON.stringify(file) })
  expect(await cli('run', folder, '--name', name, '--no-wait', ...flags)).toMatchObject({ code: 0 })
  const { release, fromFile: _, ...wanted } = readWanted(await valueAt(wantedKey(placeOf(name))))
  const { env, installEnv, command, health, liveness } = readRelease(await valueAt(releaseKey(placeOf(name), release)))
  return { ...wanted, env, installEnv, command, health, liveness }
}

test.each<[string, object]>([
  ['routed', { domain: 'shop.example', crossSite: true, sticky: true, health: '/a', liveness: '/b' }],
  ['placed', { instances: 3, memory: '1G', on: { zone: 'a' }, autoRollback: true }],
  ['started', { single: true, command: 'node a.js', env: { A: 1 }, installEnv: { B: 2 } }],
  ['hanging', { kind: 'app', restartHung: true }],
])('settings that are deleted from nitrostate.json return to their defaults: %s', async (name, file) => {
  const defaults = await runWith(name, {})
  expect(await runWith(name, file)).not.toEqual(defaults)
  await cli('service', 'update', name, '--restart', '--no-wait')
  expect(await runWith(name, {})).toEqual(defaults)
})

test('what a flag has set last stays, whether or not nitrostate.json has had it', async () => {
  await runWith('mixed', { instances: 2, env: { A: 'file', B: 'file', C: 'file' } }, '--env', 'B=flag', '--sticky')
  await cli('service', 'update', 'mixed', '--instances', '5', '--env', 'D=flag', '--no-wait')
  const { instances, sticky, env } = await runWith('mixed', { env: { C: 'file' } })
  expect([instances, sticky, env]).toEqual([5, true, { B: 'flag', C: 'file', D: 'flag' }])
})

test('a deleted variable that a rollback has brought back goes again with the next run', async () => {
  await runWith('back', { env: { DEBUG: 1 } })
  await runWith('back', {})
  await cli('service', 'update', 'back', '--to', '1', '--no-wait')
  expect((await runWith('back', {})).env).toEqual({})
})

test('services says which release runs in place of one that was rolled back', async () => {
  await cli('run', folderWith({ 'app.js': '' }), '--name', 'undone', '--no-wait')
  await cli('service', 'update', 'undone', '--env', 'A=1', '--no-wait')
  const undone = placeOf('undone')
  const revision = (await node.store.get(wantedKey(undone)))?.modRevision ?? 0
  const failure = { code: 'ReleaseFailed', message: 'release 2 has crashed', lines: [] }
  await node.store.put(progressKey(undone), bytesOf({ revision, state: 'failed', good: 1, since: 0, failure }))
  expect((await cli('services')).out).toContain('release 2 has crashed\n')
  await node.store.put(reportKey({ ...undone, instance: 1, host: 'm1' }), bytesOf(reportOf({ release: 1 })))
  expect((await cli('services')).out).toContain('release 2 has crashed; release 1 runs instead')
})

test('services shows a hung app, and warns of a release that keeps crashing unless it has --auto-rollback', async () => {
  await cli('run', folderWith({ 'app.js': '' }), '--name', 'shaky', '--kind', 'app', '--no-wait')
  const shaky = placeOf('shaky')
  const listed = async (changes: object) => {
    const revision = (await node.store.get(wantedKey(shaky)))?.modRevision ?? 0
    await node.store.put(progressKey(shaky), bytesOf({ revision, state: 'done', good: 1, since: 0 }))
    await node.store.put(reportKey({ ...shaky, instance: 1, host: 'm1' }), bytesOf(reportOf(changes)))
    const { out, err } = await cli('services')
    return out + err
  }
  const crashed = { crashes: 3, last: { code: 1, signal: null, at: 1e14 } }
  expect(await listed({ state: 'starting', isHung: true })).toMatch(/shaky +down +0 of 1 .*hangs; --restart-hung/)
  expect(await listed(crashed)).toMatch(/shaky +running .*has crashed 3 times[^]*warning: shaky .*--auto-rollback/)
  await cli('service', 'update', 'shaky', '--auto-rollback', '--restart-hung', '--no-wait')
  expect(await listed(crashed)).not.toContain('warning: shaky')
  expect(readWanted(await valueAt(wantedKey(shaky)))).toMatchObject({ release: 1, restartHung: true })
})

test('services mentions a quota that is reached, and remove a runner that is down', async () => {
  await cli('run', folderWith({ 'app.js': '' }), '--name', 'hog', '--no-wait')
  await node.store.put(placedKey({ ...placeOf('hog'), instance: 1, host: 'm9' }), '')
  expect((await cli('services')).err).not.toContain('quota')
  await node.admin.configure({ quotaBytes: 1 })
  const listed = await cli('services')
  const removed = await cli('service', 'remove', 'hog', '--yes')
  await node.admin.configure({ quotaBytes: null })
  expect(listed.err).toContain('hint: a quota is reached')
  expect(removed.err).toContain('The runner of m9 is down, so hog may run there')
})

test('a service whose apps are registered although no runner reports them is not just down', async () => {
  await using app = createApp({ cluster: node, name: 'orphan' }).handle({
    add: ({ n }: { n: unknown }) => {
      throw new NitroError('InvalidArgument', `n: expected number, received ${typeof n}`)
    },
  })
  await app.start()
  await cli('run', folderWith({ 'app.js': '' }), '--name', 'orphan', '--no-wait')
  expect((await cli('services')).out).toMatch(/^orphan .* 1 registered, but no runner reports them/m)
  expect((await cli('services', 'orphan')).err).toContain('no runner reports them')
  expect((await cli('orphan', 'add', '--n', '1')).err).toContain('hint: without a schema each flag is a text')
})

test('a release that fails is told with its last lines', () => {
  const error = new NitroError('BuildFailed', 'npm ci ended with exit code 1', {
    details: { lines: ['npm error 404'] },
  })
  expect(errorText(error)).toBe(
    'error: BuildFailed: npm ci ended with exit code 1\n  | npm error 404\nhint: fix it, and try again with "nitrostate run"\n',
  )
})

test('the hint about a failed release names the service', async () => {
  await cli('run', folderWith({ 'app.js': '' }), '--name', 'broken', '--no-wait')
  const broken = placeOf('broken')
  // Write the failure in advance, for the revision that the update will get.
  const revision = (await node.store.put('now', '')).revision + 2
  const failure = { code: 'ReleaseFailed', message: 'release 1 has ended', lines: [] } as const
  await node.store.put(progressKey(broken), bytesOf({ revision, state: 'failed', good: 0, since: 0, failure }))
  const { err } = await cli('service', 'update', 'broken', '--instances', '2')
  expect(err).toContain('hint: the whole output is in "nitrostate logs broken"')
})

test('the name that run is given may have its namespace', async () => {
  await cli('service', 'namespace', 'add', 'firm')
  await cli('run', folderWith({ 'app.js': '' }), '--name', 'firm/till', '--no-wait')
  expect(await node.store.get(wantedKey({ namespace: 'firm', name: 'till' }))).toBeDefined()
})

test('run warns of files that it leaves out, and hints at NODE_ENV until some release has set it', async () => {
  const line = ['run', folderWith({ 'app.js': '', '.env.local': '' }), '--name', 'notes', '--no-wait']
  expect((await cli(...line)).err).toMatch(/warning: the release leaves out .env.local[^]*hint: NODE_ENV is not set/)
  await cli(...line, '--env', 'NODE_ENV=production')
  expect((await cli(...line)).err).not.toContain('NODE_ENV')
})

test('the settings of a website stay until they are removed, and those of the gateway make no release', async () => {
  const routing = { domain: 'web.example', crossSite: true, sticky: true }
  const starting = { liveness: '/alive', installEnv: { TOKEN: 'config:token' } }
  const folder = folderWith({ 'nitrostate.json': JSON.stringify({ name: 'web', ...routing, ...starting }) })
  await cli('run', folder, '--no-wait')
  const after = async (...flags: string[]) => {
    await cli('service', 'update', 'web', '--no-wait', ...flags)
    const { release, domain, crossSite, sticky } = readWanted(await valueAt(wantedKey(placeOf('web'))))
    const { liveness, installEnv } = readRelease(await valueAt(releaseKey(placeOf('web'), release)))
    return { release, domain, crossSite, sticky, liveness, installEnv }
  }
  expect(await after('--instances', '2')).toEqual({ release: 1, ...routing, ...starting })
  expect(await after('--no-domain', '--no-sticky')).toEqual({ release: 1, ...starting })
  expect(await after('--unset', 'TOKEN')).toEqual({ release: 2, liveness: '/alive' })
  expect(await after('--no-liveness')).toEqual({ release: 3 })
})

test.each([
  ['--env A=1 B=2', /repeat the flag/],
  ['--sticky true', /takes no value/],
  ['--env-file=.env', /hint: .*"env" of nitrostate.json/],
  ['-e A=1', /hint: .*--env NAME=value/],
  ['--replicas 2', /hint: .*--instances/],
  ['--port 3000', /hint: .*variable PORT/],
  ['--stiky -- node app.js --port 3000', /hint: see/],
  ['--cross-site', /needs --domain/],
  ['--kind worker --restart-hung', /is for apps/],
  ['--sticky --kind worker', /listens on PORT/],
  ['--liveness alive', /liveness is a path/],
  ['--liveness /alive --kind app', /needs --kind port/],
  ['--install-env A-B=1', /no name of a variable/],
])('run %s is refused', async (flags, why) => {
  const { code, err } = await cli('run', folderWith({ 'app.js': '' }), '--name', 'refused', ...flags.split(' '))
  expect([code, err]).toEqual([2, expect.stringMatching(why)])
})
