/** `snapshot revert` and `history --prefix`, on a real node. */
import { execFileSync } from 'node:child_process'
import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { maxValueBytes } from '../../execution/index.ts'
import { generateBackupKey } from '../../src/disk/index.ts'
import { root } from '../sources.ts'
import { runInHarness } from './harness.ts'
import { longTtlMs, openRevertNode } from './revert-node.ts'
import { afterMistake } from './revert-mistake.ts'

const numbered = (count: number, value = 'old') =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`a/${String(at).padStart(4, '0')}`, value]))

describe('from history', () => {
  test('a compacted or future revision is refused', async () => {
    const { revert, revision, store, rev, workDirectories } = await afterMistake()
    await store.compact(rev + 1)
    const compacted = expect.stringMatching(/Compacted: the history before revision 5 is compacted\nhint: .*--from/)
    expect(await revert(`--all --rev ${rev}`)).toMatchObject({ code: 1, err: compacted })
    expect(await revert('--all --rev 99')).toMatchObject({ code: 1, err: expect.stringContaining('FutureRevision') })
    expect([await revision(), workDirectories()]).toEqual([rev + 4, []])
  })

  test('a compaction while the source is read changes nothing', async () => {
    const { revert, fill, store, contents } = await openRevertNode({ limits: { rangeRecords: 2 } })
    const rev = await fill(numbered(5))
    await store.delete('a/0000')
    const beforePage = (count) => count === 2 && store.compact(rev + 1)
    expect((await revert(`--all --rev ${rev}`, { beforePage })).err).toContain('Compacted')
    expect(Object.keys(await contents())).toHaveLength(4)
  })

  test('a run finishes although its own writes push the source out of history, and says that it cannot be undone', async () => {
    const { revert, fill, store, contents } = await openRevertNode({ initialSettings: { historyRevisions: 2 } })
    const rev = await fill(numbered(700))
    await store.deleteRange({ all: true })
    const { code, result, err } = await revert(`--prefix a/ --rev ${rev}`)
    expect([code, result.transactions, result.undoRevision]).toEqual([0, 6, undefined])
    expect(err).toMatch(/take several transactions[^]*took 6 transactions[^]*only a backup can undo/)
    expect(await contents()).toEqual(numbered(700))
  })

  test.each(['a failure', 'Ctrl-C'])(
    'after %s the same command finishes, even if the source is compacted',
    async (how) => {
      const on = await openRevertNode({ initialSettings: { historyRevisions: 2 } })
      const line = `--prefix a/ --rev ${await on.fill(numbered(700))}`
      await on.store.deleteRange({ all: true })
      let interrupt = () => {}
      const beforeWrite = (count) => {
        if (how === 'Ctrl-C') interrupt()
        else if (count > 4) throw new NitroError('Unavailable', 'no leader')
      }
      const first = await on.revert(line, { beforeWrite, onInterrupt: (listener) => (interrupt = listener) })
      expect(first).toMatchObject({ code: how === 'Ctrl-C' ? 1 : 5, err: expect.stringContaining('after 508 of 700') })
      expect(statSync(join(on.directory, on.workDirectories()[0])).mode & 0o77).toBe(0)
      expect((await on.revert(`${line} --dry-run`)).result).toHaveLength(192)
      expect((await on.revert(line)).result).toMatchObject({ created: 192, unchanged: 508 })
      expect([await on.contents(), on.workDirectories()]).toEqual([numbered(700), []])
    },
  )

  test('a damaged copy of an earlier run is not used', async () => {
    const { revert, contents, directory, workDirectories, rev } = await afterMistake()
    await revert(`--prefix a/ --rev ${rev}`, { beforeWrite: () => Promise.reject(new Error('cut off')) })
    const keys = join(directory, workDirectories()[0], 'keys')
    const log = join(keys, readdirSync(keys).find((name) => name.endsWith('.log')) ?? '')
    writeFileSync(log, readFileSync(log, 'latin1').replace('old', 'odd'), 'latin1')
    expect((await revert(`--prefix a/ --rev ${rev} --delete-new`)).err).not.toContain('Using the copy')
    expect(await contents()).toEqual({ 'a/changed': 'old', 'a/deleted': 'old', 'a/same': 'old', a0: 'new' })
  })

  test('the same revert does not run twice at once', async () => {
    const { revert, rev } = await afterMistake()
    let second
    const first = await revert(`--all --rev ${rev}`, {
      beforeWrite: async () => (second = await revert(`--all --rev ${rev}`)),
    })
    expect([first.code, second.err]).toEqual([0, expect.stringContaining('already running')])
  })

  test('the longest keys and the largest values come back', async () => {
    const { revert, fill, store, contents } = await openRevertNode({
      sizes: {},
      initialSettings: { valueBytes: maxValueBytes },
    })
    const values = {
      a: 'x'.repeat(maxValueBytes),
      b: 'y'.repeat(1 << 20),
      ['c'.repeat(4096)]: 'z'.repeat(1 << 20),
      d: 'w'.repeat(1 << 20),
    }
    const rev = await fill(values)
    await store.deleteRange({ all: true })
    expect((await revert(`--all --rev ${rev}`)).result).toMatchObject({ created: 4, transactions: 4 })
    expect(JSON.stringify(await contents()) === JSON.stringify(values)).toBe(true)
  })

  test('a value that the cluster no longer takes is named, also by a dry run, and the others come back', async () => {
    const { revert, fill, store, contents, node } = await openRevertNode()
    const rev = await fill({ long: 'x'.repeat(100), short: 'x' })
    await store.deleteRange({ all: true })
    await node.admin.configure({ valueBytes: 10 })
    expect((await revert(`--all --rev ${rev} --dry-run`)).result[0]).toEqual({
      action: 'skip',
      reason: 'too-large',
      key: 'long',
    })
    expect(await revert(`--all --rev ${rev}`)).toMatchObject({
      code: 1,
      err: expect.stringContaining('too large: long'),
    })
    expect(await contents()).toEqual({ short: 'x' })
  })

  test('deletions come first, so a range fits back under a quota', async () => {
    const { revert, fill, store, contents } = await openRevertNode({ initialSettings: { quotaKeys: 200 } })
    const rev = await fill(numbered(200))
    await store.deleteRange({ all: true })
    await fill(Object.fromEntries(Object.keys(numbered(200)).map((key) => [`z${key}`, 'new'])))
    expect((await revert(`--all --rev ${rev} --delete-new`)).code).toBe(0)
    expect(await contents()).toEqual(numbered(200))
  })
})

describe('other writers', () => {
  test('a key stays as it is even if the revision at which the run began is compacted', async () => {
    const { revert, fill, store, contents, rev } = await afterMistake()
    const beforePage = async (count) => count === 2 && store.compact(await fill({ 'a/changed': 'theirs' }))
    expect((await revert(`--prefix a/ --rev ${rev}`, { beforePage })).result).toMatchObject({
      conflicts: 1,
      created: 1,
    })
    expect((await contents())['a/changed']).toBe('theirs')
    expect((await revert(`--prefix a/ --rev ${rev}`)).result).toMatchObject({ conflicts: 0, updated: 1 })
  })

  test('a key that somebody else deletes too is no conflict', async () => {
    const { revert, store, rev } = await afterMistake()
    expect((await revert(`--all --rev ${rev}`, { beforeWrite: () => store.delete('a/created') })).code).toBe(0)
  })
})

describe('leases', () => {
  async function afterLeasedKeysWereDeleted() {
    const on = await openRevertNode()
    const [alive, ended] = [1000, 2000]
    for (const id of [alive, ended]) await on.node.leases.grant({ id, ttlMs: longTtlMs })
    await on.store.put('alive', 'v', { lease: alive })
    await on.store.put('ended', 'v', { lease: ended })
    const { revision: rev } = await on.store.put(`mutex/${alive.toString(16)}`, '', { lease: alive })
    await on.node.leases.revoke(ended)
    await on.store.deleteRange({ all: true })
    await on.store.put('heartbeat', 'v', { lease: alive })
    await on.store.put(`election/${alive}`, 'v', { lease: alive })
    const leases = async () =>
      Object.fromEntries((await on.store.range()).entries.map((one) => [one.keyText(), one.lease]))
    return { ...on, rev, leases }
  }

  test('a lease that ends during the run holds up no other key', async () => {
    const { revert, leases, node, rev } = await afterLeasedKeysWereDeleted()
    const beforeWrite = (count) => count === 1 && node.leases.revoke(1000)
    expect((await revert(`--all --rev ${rev} --leased permanent`, { beforeWrite })).code).toBe(0)
    expect(await leases()).toEqual({ ended: 0 })
  })

  test.each(['attach', 'permanent'])('--leased %s gives a rewritten key its present lease', async (policy) => {
    const { revert, node, store } = await openRevertNode()
    const { revision } = await store.put('k', 'old', { ttlMs: longTtlMs })
    const { previous } = await store.put('k', 'new', { ttlMs: longTtlMs, prev: true })
    await node.leases.revoke(previous.lease)
    const { lease } = await store.get('k')
    await revert(`--all --rev ${revision} --leased ${policy}`)
    const entry = await store.get('k')
    expect([entry.text(), entry.lease]).toEqual(['old', lease])
  })

  test('our own locks and the keys of the platform stay as they are', async () => {
    const { revert, backup, node, store } = await openRevertNode()
    const lease = (await node.leases.grant({ ttlMs: longTtlMs })).id
    await store.put('\0ndefault/apps/shop', 'old')
    const lock = await node.sync.lock('job', { ttlMs: longTtlMs })
    const file = await backup()
    await lock.unlock()
    await store.put('\0ndefault/apps/shop', 'new', { lease })
    const reserved = async () => (await store.range({ start: '\0', end: '\x01' })).entries
    const before = await reserved()
    expect((await revert(`--all --from ${file} --leased permanent`)).err).toContain('are not keys')
    expect(await reserved()).toEqual(before)
  })
})

describe('from a backup', () => {
  test('an encrypted one needs its key, and a wrong key, a cut file or a damaged one changes nothing', async () => {
    const { revert, backup, fill, store, contents, directory, workDirectories } = await openRevertNode()
    const [right, wrong] = [await generateBackupKey(), await generateBackupKey()]
    const write = (name, bytes) => (writeFileSync(join(directory, name), bytes), join(directory, name))
    const [rightKey, wrongKey] = [write('right', right.privateKey), write('wrong', wrong.privateKey)]
    const values = numbered(300, 'v'.repeat(1000))
    await fill(values)
    const plain = readFileSync(await backup())
    const file = await backup([right.publicKey])
    await store.deleteRange({ all: true })
    const flipped = Buffer.from(plain)
    flipped[plain.length - 10] ^= 1
    for (const [source, code, says] of [
      [file, 2, 'is encrypted'],
      [`${file} --key-file ${wrongKey}`, 2, 'key'],
      [`${write('cut.age', readFileSync(file).subarray(0, -1))} --key-file ${rightKey}`, 1, 'SnapshotInvalid'],
      [write('cut', plain.subarray(0, -1)), 1, 'SnapshotInvalid'],
      [write('headless', plain.subarray(0, 4 + plain.readUInt32LE(0))), 1, 'last chunk is missing'],
      [write('twice', Buffer.concat([plain, plain])), 1, 'more after its end'],
      [write('flipped', flipped), 1, 'SnapshotInvalid'],
      [join(directory, 'missing'), 3, 'does not exist'],
    ]) {
      expect(await revert(`--all --from ${source}`)).toMatchObject({ code, err: expect.stringContaining(says) })
      expect([await contents(), workDirectories()]).toEqual([{}, []])
    }
    expect((await revert(`--all --from ${file} --key-file ${rightKey}`)).code).toBe(0)
    expect(await contents()).toEqual(values)
  })

  test.each([1, 2])('one of format %i needs --other-cluster, and its lease ids mean nothing here', async (format) => {
    const { revert, contents, directory, node } = await openRevertNode()
    execFileSync('tar', [
      '-xzf',
      join(root, `test/compat/stored/release-${format}.tar.gz`),
      '-C',
      directory,
      './backup',
    ])
    await node.leases.grant({ id: 77, ttlMs: longTtlMs })
    const line = `--all --from ${join(directory, 'backup')} --leased attach`
    expect(await revert(line)).toMatchObject({ code: 2, err: expect.stringContaining('add --other-cluster') })
    expect(await contents()).toEqual({})
    expect((await revert(`${line} --other-cluster`)).err).toContain('To undo this: nitrostate del --all')
    // The release itself has printed the keys of this backup.
    const printed = readFileSync(join(root, `test/compat/stored/release-${format}.txt`), 'utf8')
    const [, all] = JSON.parse(/^restored (.*)/m.exec(printed)?.[1] ?? '')
    const found = (await node.store.range()).entries.map((entry) => `${entry.keyText()} ${entry.text().slice(0, 20)}`)
    expect(found).toEqual(all.filter((one) => !one.startsWith('leased ')))
  })
})

test.each([
  [['--rev', '1'], 'say which keys'],
  [['--prefix', '', '--rev', '1'], 'the prefix is empty'],
  [['', '--rev', '1'], 'the key is empty'],
  [['--start', '', '--rev', '1'], 'Expected a key'],
  [['--start', 'b', '--end', 'a', '--rev', '1'], 'must come after'],
  [['--prefix', '\0n', '--rev', '1'], 'reserved'],
  [['a', '--all', '--rev', '1'], 'only one of these'],
  [['--all'], 'exactly one of these'],
  [['--all', '--rev', '0'], '1 or more'],
  [['--all', '--rev', '1', '--from', 'file'], 'exactly one of these'],
  [['--all', '--rev', '1', '--key-file', 'file'], 'need a backup'],
  [['--all', '--rev', '1', '--dryrun'], '--dry-run'],
])('%j is refused before it connects', async (words, says) => {
  const outcome = await runInHarness(['snapshot', 'revert', ...words])
  expect(outcome).toMatchObject({ code: 2, connections: [], err: expect.stringContaining(says) })
})

describe('history --prefix', () => {
  test('goes on when a writer pushes the oldest revisions out of a full history', async () => {
    const { fill, store, node } = await openRevertNode({ initialSettings: { historyRevisions: 150 } })
    await fill(numbered(200))
    const history = async (...args) => {
      const answer = await store.history(...args)
      await fill({ b: '1', c: '2' })
      return answer
    }
    const moving = { ...node, store: { history, watch: (options) => store.watch(options) } }
    const { out, err } = await runInHarness(['history', '--prefix', 'a/', '-o', 'value'], { node: moving })
    expect(out.trim().split('\n').map(Number)).toEqual(Array.from({ length: 100 }, (_, at) => 200 - at))
    expect(err).toContain('There are older revisions')
  })
})
