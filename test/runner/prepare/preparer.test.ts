/**
 * How a runner prepares a release, on a real disk with an encrypted node. The cases that need a registry are in
 * `npm run e2e -- run,apps`.
 */
import { existsSync, readFileSync, readdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import type { Client } from '../../../src/client/index.ts'
import { connect } from '../../../src/client/environment/index.ts'
import { openNode, type Node } from '../../../src/node/index.ts'
import { createPreparer, pieceKey } from '../../../src/platform/runner/index.ts'
import type { Preparation, Preparer, Release } from '../../../src/platform/runner/index.ts'
import { commandIn } from '../../../src/platform/runner/prepare/command.ts'
import { DirectoryCache } from '../../../src/platform/runner/prepare/directory-cache.ts'
import { openCode } from '../../../src/platform/runner/sources/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { TrustWorld } from '../../node/trust/world.ts'
import { root } from '../../sources.ts'
import { folderWith } from '../folders.ts'
import type { Files } from '../folders.ts'

const { signal } = new AbortController()

function setVariables(variables: Readonly<Record<string, string>>): void {
  onTestFinished(() => void vi.unstubAllEnvs())
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
}

describe('a release', () => {
  const world = new TrustWorld()
  let node: Node
  let client: Client
  beforeAll(async () => {
    node = await world.node()
    client = await world.client(node, await world.identity(node, { service: 'nitro/runner' }))
  })
  afterAll(() => world.close())

  const preparerIn = (directory: string): Preparer => createPreparer({ client, endpoints: [node.address], directory })

  async function released(number: number, files: Files, env: Release['env'] = {}): Promise<Preparation> {
    const { source, packed = { hash: '', bytes: '' } } = await openCode(folderWith(files))
    await node.store.put(pieceKey('shop', packed.hash, 0), packed.bytes)
    const place = { namespace: 'shop', name: 'billing', instance: 1, host: 'm1' }
    return { place, number, release: { kind: 'app', source, env, by: '', at: 0 }, signal, say() {} }
  }

  test('gets its files, nitrostate without a registry, an identity and its secrets', async () => {
    await using app = createApp({ cluster: node, namespace: 'shop' })
    await app.settings('billing').set('db', { url: 'postgres://db', pool: [1] }, { secret: true })
    const files = { 'service.js': '1', 'package.json': '\uFEFF{ "dependencies": { "nitrostate": "^0.2.0" } }' }
    const env = { DB: 'config:db.url', POOL: 'config:db.pool', LEVEL: 'info' }
    const preparer = preparerIn(folderWith())
    const { directory, command, environment } = await preparer.prepare(await released(1, files, env))
    expect(command).toEqual([process.execPath, 'service.js'])
    expect(realpathSync(join(directory, 'node_modules/nitrostate'))).toBe(realpathSync(root))
    expect(environment).toMatchObject({
      DB: 'postgres://db',
      POOL: '[1]',
      LEVEL: 'info',
      NITROSTATE_APP_NAME: 'billing',
    })
    await using own = await connect({ identity: environment['NITROSTATE_APP_IDENTITY'] ?? '' })
    expect(own.identity?.user).toBe('shop/billing')
    const missing = preparer.prepare(await released(2, files, { DB: 'config:other' }))
    await expect(missing).rejects.toMatchObject({
      code: 'BuildFailed',
      message: expect.stringMatching(/DB .* missing/),
    })
  })

  describe('with a build', { timeout: 60_000 }, () => {
    const scripts = { build: 'node -p "JSON.stringify(process.env)" > built.json' }
    const seenBy = ({ directory }: { directory: string }) =>
      JSON.parse(readFileSync(join(directory, 'built.json'), 'utf8'))

    test('gives it the plain variables, and builds again only when these change', async () => {
      await using app = createApp({ cluster: node, namespace: 'shop' })
      await app.settings('billing').set('key', 'hunter2', { secret: true })
      const preparer = preparerIn(folderWith())
      const files = { 'app.js': '', 'package.json': JSON.stringify({ scripts }) }
      const env = { API: '/a', KEY: 'config:key', NODE_OPTIONS: '--import ./dist/tracing.js' }
      const first = await preparer.prepare(await released(1, files, env))
      expect([seenBy(first).API, seenBy(first).KEY, seenBy(first).NITROSTATE_IDENTITY]).toEqual([
        '/a',
        undefined,
        undefined,
      ])
      expect((await preparer.prepare(await released(2, files, { API: '/a' }))).directory).toBe(first.directory)
      expect(seenBy(await preparer.prepare(await released(3, files, { API: '/b' }))).API).toBe('/b')
    })

    test('that version 0.2.0 has stored is built as it was: by npm, and without variables', async () => {
      const files = { 'app.js': '', 'package.json': JSON.stringify({ scripts }), 'pnpm-lock.yaml': '' }
      const { release, ...rest } = await released(1, files, { API: '/a' })
      const source = { folder: (release.source as { folder: string }).folder }
      const prepared = await preparerIn(folderWith()).prepare({ ...rest, release: { ...release, source } })
      const { API, npm_config_user_agent: tool } = seenBy(prepared)
      expect([API, tool, prepared.warning]).toEqual([undefined, expect.stringMatching(/^npm/), undefined])
    })

    test('shows the secret of its installation neither to the build, the service nor the log', async () => {
      await using app = createApp({ cluster: node, namespace: 'shop' })
      await app.settings('billing').set('token', 'hunter2', { secret: true })
      const manifest = { scripts: { ...scripts, postinstall: 'echo "got $TOKEN"' } }
      const { release, ...rest } = await released(1, { 'app.js': '', 'package.json': JSON.stringify(manifest) })
      const log: string[] = []
      const prepared = await preparerIn(folderWith()).prepare({
        ...rest,
        release: { ...release, installEnv: { TOKEN: 'config:token' } },
        say: (line) => log.push(line),
      })
      expect(log).toContain('got *******')
      expect(JSON.stringify([log, prepared, seenBy(prepared)])).not.toContain('hunter2')
    })
  })

  test('founds no node among its files, which the next release replaces, but opens one that is there', async () => {
    const { directory, environment } = await preparerIn(folderWith()).prepare(await released(1, { 'app.js': '' }))
    const open = (folder: string) => openNode({ dataDir: join(directory, folder), sizes: { logSegmentBytes: 1 << 20 } })
    {
      await using earlier = await open('old')
      await earlier.store.put('order', 'paid')
    }
    symlinkSync(folderWith(), join(directory, 'volume'))
    setVariables(environment)
    for (const folder of ['data', '../data']) {
      await expect(open(folder)).rejects.toThrow(/next release would start without .* absolute path/)
      expect(existsSync(join(directory, folder))).toBe(false)
    }
    await (await open('volume/data')).close()
    await using reopened = await open('old')
    expect((await reopened.store.get('order'))?.text()).toBe('paid')
  }, 60_000)

  describe.each([
    ['pnpm', 'pnpm-lock.yaml'],
    ['yarn', 'yarn.lock'],
  ] as const)('on a host without %s', (packageManager, lockfile) => {
    const files = { 'app.js': '', [lockfile]: '' }
    beforeEach(() => {
      // The runner also looks for tools next to Node.
      const { execPath } = process
      onTestFinished(() => void (process.execPath = execPath))
      process.execPath = join(folderWith(), 'node')
      setVariables({ PATH: folderWith() })
    })

    test('is refused', async () => {
      const preparation = await released(1, files)
      await expect(preparerIn(folderWith()).prepare(preparation)).rejects.toMatchObject({
        code: 'BuildFailed',
        message: expect.stringContaining(`${packageManager} is not on the runner's PATH`),
      })
    })

    test('still starts if version 0.5.0 has stored it', async () => {
      const { release, ...rest } = await released(1, files)
      const source = { folder: (release.source as { folder: string }).folder, packageManager }
      const { warning } = await preparerIn(folderWith()).prepare({ ...rest, release: { ...release, source } })
      expect(warning).toContain('so npm installs')
    })
  })

  test('is told of members that have come since the runner began', async () => {
    const preparer = preparerIn(folderWith())
    const learner = await world.node({ name: 'n2', invite: (await node.trust.invite({ learner: true })).invite })
    const { environment } = await preparer.prepare(await released(1, { 'app.js': '1' }))
    expect(environment['NITROSTATE_ENDPOINTS']).toBe(`${node.address},${learner.address}`)
  })

  test('is built again after the directory was deleted', async () => {
    const home = folderWith()
    const [preparer, preparation] = [preparerIn(home), await released(1, { 'app.js': '1' })]
    await preparer.prepare(preparation)
    rmSync(home, { recursive: true })
    await preparer.keepOnly([preparation])
    const { directory, environment } = await preparer.prepare(preparation)
    expect([join(directory, 'app.js'), environment['NITROSTATE_IDENTITY'] ?? ''].map(existsSync)).toEqual([true, true])
  })

  test('is built again if the note of its build is damaged', async () => {
    const home = folderWith()
    const preparation = await released(1, { 'app.js': '1' })
    const { directory } = await preparerIn(home).prepare(preparation)
    const notes = readdirSync(join(home, 'code')).filter((name) => name.endsWith('.json'))
    for (const name of notes) await writeFile(join(home, 'code', name), '{}')
    expect((await preparerIn(home).prepare(preparation)).directory).not.toBe(directory)
  })

  test('fails at once where the disk does', async () => {
    const home = folderWith()
    const preparer = preparerIn(home)
    rmSync(join(home, 'code'), { recursive: true })
    await writeFile(join(home, 'code'), 'in the way')
    await expect(preparer.prepare(await released(1, { 'app.js': '1' }))).rejects.toMatchObject({
      code: 'BuildFailed',
      message: expect.stringContaining("can't use its directory: ENOTDIR"),
    })
  })

  test('is built once for instances, runners and releases of the same code, and goes with the last of them', async () => {
    const home = folderWith()
    const [first, same, other] = [
      await released(1, { 'app.js': '1' }),
      await released(2, { 'app.js': '1' }),
      await released(3, { 'app.js': '2' }),
    ]
    const preparer = preparerIn(home)
    const [one, twin, third] = await Promise.all([first, first, other].map((each) => preparer.prepare(each)))
    const next = preparerIn(home)
    expect([twin?.directory, (await next.prepare(same)).directory]).toEqual([one?.directory, one?.directory])
    await next.keepOnly([same])
    expect([one, third].map((each) => existsSync(each?.directory ?? ''))).toEqual([true, false])
    await next.keepOnly([])
    expect(['code', 'releases', 'identities'].flatMap((part) => readdirSync(join(home, part)))).toEqual([])
  })

  test('whose folder was changed in the cluster is not unpacked', async () => {
    const home = folderWith()
    const [meant, other] = [await released(1, { 'app.js': 'meant' }), await released(2, { 'app.js': 'other' })]
    const [key = '', otherKey = ''] = [meant, other].map(({ release }) =>
      pieceKey('shop', Object.values(release.source).join(), 0),
    )
    await node.store.put(key, (await node.store.get(otherKey))?.value ?? '')
    await expect(preparerIn(home).prepare(meant)).rejects.toThrow(/not the one that was packed/)
    expect(readdirSync(join(home, 'code'))).toEqual([])
  })
})

describe('a shelf', () => {
  const tasks: (() => Promise<void>)[] = []
  const cacheOf = (directory: string, boot: string): DirectoryCache =>
    new DirectoryCache(directory, { boot, later: (task) => void tasks.push(task) })
  const textOf = (cache: DirectoryCache, name: string, text: string): Promise<string> =>
    cache.with(
      name,
      signal,
      (made) => writeFile(join(made, 'file'), text),
      async (made) => readFileSync(join(made, 'file'), 'utf8'),
    )

  test('trusts after a boot only what was synced', async () => {
    const directory = folderWith()
    await textOf(cacheOf(directory, 'one'), 'synced', 'first')
    for (const task of tasks.splice(0)) await task()
    await textOf(cacheOf(directory, 'one'), 'fresh', 'first')
    const after = cacheOf(directory, 'two')
    expect([await textOf(after, 'synced', 'second'), await textOf(after, 'fresh', 'second')]).toEqual([
      'first',
      'second',
    ])
  })

  test('makes anew what a killed runner has left half made, and sweeps that away', async () => {
    const directory = folderWith({ 'code-1234/file': 'half', 'code.json': '' })
    const cache = cacheOf(directory, 'one')
    expect(await textOf(cache, 'code', 'whole')).toBe('whole')
    await cache.keepOnly(new Set(['code']), 0)
    expect([readdirSync(directory).length, await textOf(cache, 'code', 'again')]).toEqual([2, 'whole'])
  })

  test('does not sweep what is being made, and lets the next one make what the first gives up', async () => {
    const cache = cacheOf(folderWith(), 'one')
    const sweeping = async (made: string): Promise<void> => {
      await cache.keepOnly(new Set(), 0)
      throw new Error(existsSync(made) ? 'given up' : 'swept')
    }
    const first = cache.with('code', signal, sweeping, async () => '')
    const second = textOf(cache, 'code', 'second')
    await expect(first).rejects.toThrow('given up')
    expect(await second).toBe('second')
  })
})

test.each<[Files, readonly string[]]>([
  [
    { 'package.json': '{ "scripts": { "start": "node --no-warnings a.js" }, "main": "b.js" }', 'b.js': '' },
    ['node', '--no-warnings', 'a.js'],
  ],
  [
    { 'package.json': '{ "scripts": { "start": "A=1 next start -p $PORT" } }' },
    ['/bin/sh', '-c', 'A=1 next start -p $PORT'],
  ],
  [{ 'package.json': '{ "bin": { "a": "cli.js" }, "main": "b" }', 'cli.js': '', 'b.js': '' }, ['node', 'cli.js']],
  [{ 'package.json': '{ "main": "b" }', 'b.js': '', 'service.js': '' }, ['node', 'b.js']],
  [{ 'package.json': '{ "main": "index.js" }', 'src/server.mjs': '' }, ['node', 'src/server.mjs']],
])('the command follows from the files: %#', async (files, command) => {
  expect(await commandIn(folderWith(files), undefined, '')).toEqual(
    command.map((word) => (word === 'node' ? process.execPath : word)),
  )
})

test('a command that is not there is told before it is tried', async () => {
  const folder = folderWith({ 'bin/next': '', 'run.sh': '' })
  for (const word of ['next', './run.sh']) expect(await commandIn(folder, [word], join(folder, 'bin'))).toEqual([word])
  await expect(commandIn(folder, ['run.sh'], join(folder, 'bin'))).rejects.toMatchObject({ code: 'BuildFailed' })
})
