/** `member recover` on real directories: what it reports and makes, and that a refusal changes nothing. */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { openNode, recoverCluster } from '../../../src/index.ts'
import { levelFactory, lockDirectory, nodeFiles } from '../../../src/disk/index.ts'
import { runInHarness } from '../../cli/harness.ts'
import { operator } from '../../support/operator.ts'

let root
const at = (path) => join(root, path)
const recover = (...words) => runInHarness(['member', 'recover', ...words])

async function write(directory, ...keys) {
  const node = await openNode({ name: 'n1', dataDir: at(directory), sizes: { logSegmentBytes: 1 << 16 } })
  await node.ready()
  for (const key of keys) await node.store.put(key, 'v')
  await node.close()
}

/** Every file with its content and the time of its last change. */
function imageOf(directory) {
  return readdirSync(directory, { recursive: true }).map((name) => {
    const path = join(directory, name)
    const stats = statSync(path)
    return [name, stats.mtimeMs, stats.isFile() && createHash('sha256').update(readFileSync(path)).digest('hex')]
  })
}

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'recover-'))
  await write('old/ahead', 'a')
  cpSync(at('old/ahead'), at('old/behind'), { recursive: true })
  await write('old/ahead', 'b')
  await write('other', 'c')
})
afterAll(() => rm(root, { recursive: true, force: true }))

test('without a target it says what each directory holds and which is best, and writes nothing', async () => {
  const before = imageOf(root)
  const { code, out, err } = await recover(at('old/behind'), at('old/ahead'), '-o', 'json')
  expect(code).toBe(0)
  expect(JSON.parse(out)).toMatchObject([
    { directory: at('old/behind'), member: 'n1', keys: 1, revision: 1, best: false },
    { directory: at('old/ahead'), keys: 2, revision: 2, best: true },
  ])
  expect(err).toContain('Writes that only the lost members had are gone')
  expect(imageOf(root)).toEqual(before)
})

test('the best directory becomes a new cluster on a fresh volume, after an interrupted attempt too', async () => {
  const before = imageOf(at('old'))
  mkdirSync(at('new/lost+found'), { recursive: true })
  mkdirSync(at('new/recovery.tmp/1/state'), { recursive: true })
  await expect(openNode({ dataDir: at('new') })).rejects.toThrow('has not finished: run it again')
  const member = ['--data-dir', at('new'), '--name', 'n1', '--listen', '127.0.0.1:1']
  const { code, err } = await recover(at('old/ahead'), at('old/behind'), ...member, '--save', at('saved.snap'))
  expect(code, err).toBe(0)
  expect(err).toContain(`server --name n1 --data-dir ${at('new')} --listen 127.0.0.1:1`)
  expect(err).toMatch(/restart its clients.*service host resume.*--backup-dir/s)
  expect(imageOf(at('old'))).toEqual(before)
  expect((await runInHarness(['snapshot', 'verify', at('saved.snap')])).out).toMatch(/revision +2\n/)
  const node = await openNode({ name: 'n1', dataDir: at('new') })
  try {
    expect((await node.store.get('b'))?.modRevision).toBe(2)
    expect((await node.store.put('c', 'v')).revision).toBeGreaterThan(1e9)
  } finally {
    await node.close()
  }
})

test('repeated recoveries give out no revision again, also those of a cluster that was just recovered', async () => {
  const revisions = []
  for (const [to, from] of Object.entries({
    first: 'old/ahead',
    second: 'first',
    third: 'first',
    fourth: 'old/ahead',
  })) {
    const dataDir = at(to)
    await recoverCluster({ directories: [at(from)], dataDir, name: 'n1', listen: '127.0.0.1:1' })
    const node = await openNode({ name: 'n1', dataDir })
    for (const key of ['x', 'y']) revisions.push((await node.store.put(key, 'v')).revision)
    await node.close()
  }
  expect(revisions).toEqual([...new Set(revisions)].toSorted((a, b) => a - b))
})

test('the advice for a BFT cluster names --save and the key of the operator', async () => {
  const node = await openNode({
    name: 'n1',
    dataDir: at('bft'),
    consensus: 'bft',
    operator,
    sizes: { logSegmentBytes: 1 << 16 },
  })
  await node.ready()
  await node.close()
  expect((await recover(at('bft'))).err).toContain('add --save FILE')
  const { err } = await recover(at('bft'), '--data-dir', at('bft-new'), '--name', 'n1', '--listen', '127.0.0.1:1')
  expect(err).toContain('member add --operator-key')
})

test.each([
  [['old/ahead', 'other'], 'target', /WrongCluster.*different clusters/],
  [['old/ahead', 'missing'], 'target', /missing does not exist/],
  [['other/identity'], 'target', /is not a directory; a backup takes/],
  [['old'], 'target', /not the data directory.*name .*ahead and .*behind instead/],
  [['old/ahead'], 'old/ahead', /must stay as it is/],
  [['old/ahead'], 'old/ahead/new', /must stay as it is/],
  [['old/ahead'], 'other', /other is not empty/],
])('recovering %j into %s is refused, and changes nothing', async (directories, target, message) => {
  const before = imageOf(root)
  const { code, err } = await recover(...directories.map(at), '--data-dir', at(target))
  expect(err).toMatch(message)
  expect(code).not.toBe(0)
  expect(imageOf(root)).toEqual(before)
})

test('--save does not overwrite a file', async () => {
  writeFileSync(at('last.snap'), 'the last backup')
  const { code, err } = await recover(at('old/ahead'), '--save', at('last.snap'))
  expect(err).toContain('name a file that does not exist yet')
  expect([code, readFileSync(at('last.snap'), 'utf8')]).toEqual([2, 'the last backup'])
})

test('a directory on which a node of this process runs is refused, and the node keeps its lock', async () => {
  const node = await openNode({ name: 'n1', dataDir: at('running') })
  try {
    await node.ready()
    const recovering = recoverCluster({ directories: [at('running')], dataDir: at('target') })
    await expect(recovering).rejects.toMatchObject({ code: 'DirectoryLocked' })
    expect(existsSync(at('target'))).toBe(false)
    await expect(openNode({ name: 'n1', dataDir: at('running') })).rejects.toMatchObject({ code: 'DirectoryLocked' })
  } finally {
    await node.close()
  }
})

test('a directory without a usable state is named, and the other one is used', async () => {
  cpSync(at('old/ahead'), at('broken'), { recursive: true })
  writeFileSync(at('broken/state/current'), 'damaged')
  rmSync(at('broken/log'), { recursive: true })
  const { code, err } = await recover(at('broken'), at('old/behind'))
  expect(code).toBe(0)
  expect(err).toContain(`${at('broken')} cannot be used, and may have had later writes`)
  expect(err).toContain(`The best directory is ${at('old/behind')}`)
  const alone = await recover(at('broken'), '--data-dir', at('nothing'))
  expect(alone.err).toMatch(/no directory has a usable state, so restore a backup/)
  expect(existsSync(at('nothing'))).toBe(false)
})

test.each([[['keys']], [['keys', 'secret', 'seed.tmp']], [['keys', 'secret', 'seed', 'identity']]])(
  'a recovery that was killed after it had written %j can be run again',
  async (names) => {
    const dataDir = at(`killed-${names.length}`)
    mkdirSync(join(dataDir, 'recovery.tmp'), { recursive: true })
    for (const name of names) writeFileSync(join(dataDir, name), 'unfinished')
    await recoverCluster({ directories: [at('old/ahead')], dataDir })
    expect(readdirSync(dataDir)).toEqual(['identity', 'seed', 'seed-revision'])
  },
)

test('a second attempt that fails leaves the directory unfinished, so that no empty cluster starts on it', async () => {
  mkdirSync(at('twice/recovery.tmp'), { recursive: true })
  mkdirSync(at('stateless/state'), { recursive: true })
  writeFileSync(at('stateless/identity'), 'damaged')
  const recovering = recoverCluster({ directories: [at('stateless')], dataDir: at('twice') })
  await expect(recovering).rejects.toMatchObject({ code: 'StateDamaged' })
  await expect(openNode({ dataDir: at('twice') })).rejects.toThrow('has not finished: run it again')
})

test('a directory that another recovery writes to is refused, and keeps its copies', async () => {
  mkdirSync(at('shared/recovery.tmp/1'), { recursive: true })
  const lock = await lockDirectory(nodeFiles, levelFactory, at('shared/recovery.tmp'))
  const recovering = recoverCluster({ directories: [at('other')], dataDir: at('shared') })
  await expect(recovering).rejects.toMatchObject({ code: 'DirectoryLocked' })
  await lock.close()
  expect(existsSync(at('shared/recovery.tmp/1'))).toBe(true)
})

test.each([
  ['other/identity', /does not exist yet/],
  ['other', /does not exist yet/],
  ['target/backup.snap', /outside of/],
])('saving to %s is refused, and changes nothing', async (file, message) => {
  const before = imageOf(root)
  const { err } = await recover(at('old/ahead'), '--save', at(file), '--data-dir', at('target'))
  expect(err).toMatch(message)
  expect(imageOf(root)).toEqual(before)
})

test('a directory that is spelled in two ways is read once', async () => {
  const { survivors } = await recoverCluster({ directories: [at('old/ahead'), `${at('old')}/./ahead/`] })
  expect(survivors).toHaveLength(1)
})

test('the keys of a directory without a usable state still decrypt the cluster secret', async () => {
  const node = await openNode({ name: 'n1', dataDir: at('secured'), listen: '127.0.0.1:0', tls: 'on' })
  await node.ready()
  await node.store.put('k', 'v')
  await node.close()
  mkdirSync(at('keys-only/state'), { recursive: true })
  cpSync(at('secured/identity'), at('keys-only/identity'))
  cpSync(at('secured/keys'), at('keys-only/keys'))
  rmSync(at('secured/keys'))
  const { keys } = await recoverCluster({ directories: [at('secured'), at('keys-only')] })
  expect(keys).toBe(at('keys-only'))
})

test('the temporary folder of a process that is killed is removed', async () => {
  const source = new URL('../../../src/disk/adapters/temporary-folder.ts', import.meta.url)
  const script = `console.log((await (await import('${source.href}')).temporaryFolder('killed-')).path)`
  const child = spawn(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', script])
  const path = String(await once(child.stdout, 'data')).trim()
  expect(existsSync(path)).toBe(true)
  child.kill('SIGKILL')
  await expect.poll(() => existsSync(path), { timeout: 20_000 }).toBe(false)
})
