/** Changes on a device that could be lost or stay unsent: they arrive, or the application is told. */
import { mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { NitroError, systemClock, systemScheduler } from '../../base/index.ts'
import { MemoryNetwork } from '../../net/index.ts'
import type { DocumentWarning, LiveDocument } from '../../src/api/index.ts'
import { connect } from '../../src/client/index.ts'
import { isPersistent } from '../../src/documents/browser/persistence.ts'
import { MemoryDisk, MemoryStorage } from '../../src/documents/offline/memory.ts'
import { openNode, restoreSnapshot } from '../../src/node/index.ts'
import { nodeFiles, saveSnapshotFile } from '../../src/disk/index.ts'
import { seededRandom } from '../net/schedulers.ts'
import { Fixture } from './fixture.ts'

const type = (note: LiveDocument, text: string) =>
  note.change((doc) => doc.text('t').insert(doc.text('t').length, text))
const told = (warnings: readonly DocumentWarning[]) =>
  warnings.map(({ key, reason, error, copy }) => [key, reason, (error as { code?: string }).code, copy?.value()])

/** The options of a client whose network has no member. */
function offline(ports = {}) {
  const network = new MemoryNetwork({ clock: systemClock, scheduler: systemScheduler, random: seededRandom(1) })
  return { endpoints: ['nobody:1'], ports: { transport: network.transport('device'), ...ports } }
}

async function directory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'nitrostate-warnings-'))
  onTestFinished(() => rm(path, { recursive: true }))
  return path
}

/** A device has committed `newer` after a backup, and opens the document again when that was restored. */
async function afterRestore(newer: readonly string[], meanwhile: (fixture: Fixture) => unknown = () => undefined) {
  const fixture = new Fixture()
  const { log, time } = fixture
  const { documents } = fixture.process()
  const note = await fixture.open(documents)
  await time.until(type(note, 'old').anchored())
  log.fold('n', (doc) => doc.settle(doc.version()))
  const backup = log.backup()
  for (const text of newer) await time.until(type(note, text).anchored())
  await time.until(documents.close())
  log.restore(backup)
  await meanwhile(fixture)
  const again = await fixture.open(fixture.process().documents)
  await time.pass(5_000)
  return { fixture, again }
}

test('a restored cluster gets more than one update back without a further edit', async () => {
  const newer = ['a', 'b', 'c'].map((letter) => letter.repeat(120_000))
  const { fixture } = await afterRestore(newer)
  expect([(fixture.log.value('n') as { t: string }).t.length, fixture.warnings]).toEqual([360_003, []])
})

test('changes that a restored cluster can no longer take are handed to the application', async () => {
  const { fixture, again } = await afterRestore([' newer'], async (one) => {
    const other = await one.open(one.process(new MemoryDisk()).documents)
    await one.time.until(type(other, '!').anchored())
    one.log.fold('n', (doc) => doc.settle(doc.version()))
  })
  expect(again.value()).toEqual({ t: 'old!' })
  expect(told(fixture.warnings)).toEqual([['n', 'dropped', 'HistoryCompacted', { t: 'old newer' }]])
})

test('a document that is not in the backup is handed to the application', async () => {
  const { fixture } = await afterRestore([' newer'], ({ log }) => log.documents.clear())
  expect(told(fixture.warnings)).toEqual([['n', 'restored', 'PastMissing', { t: 'old newer' }]])
})

test('a device notices a real restore when it opens a document', async () => {
  const path = await directory()
  const [file, dataDir, storage] = ['backup', 'restored', 'device'].map((name) => join(path, name))
  let listen = '127.0.0.1:0'
  {
    await using node = await openNode({ name: 'n1', listen, dataDir: join(path, 'data') })
    listen = node.address
    await using client = await connect({ endpoints: [listen], storage })
    const note = await client.store.doc('n')
    await type(note, 'old').anchored()
    await saveSnapshotFile(nodeFiles, file, node.admin.snapshot())
    await note.reach((await type(note, ' newer').anchored()).revision)
  }
  await restoreSnapshot({ file, dataDir, name: 'n1', listen })
  await using node = await openNode({ name: 'n1', listen, dataDir })
  const committed = await node.store.doc('n')
  const changed = new Promise((resolve) => committed.on('change', resolve))
  await using client = await connect({ endpoints: [listen], storage })
  await client.store.doc('n')
  await changed
  expect(committed.value()).toEqual({ t: 'old newer' })
})

test('offline changes of a deleted document are reported once, although nobody opens it', async () => {
  const fixture = new Fixture()
  const { log, time } = fixture
  const first = fixture.process()
  const note = await fixture.open(first.documents)
  await time.until(type(note, 'old').anchored())
  log.network = 'down'
  type(note, ' offline')
  await time.until(first.documents.close())
  log.remove('n')
  log.network = 'up'
  fixture.process()
  await time.pass(100_000)
  expect(told(fixture.warnings)).toEqual([['n', 'unsent', 'DocumentGone', undefined]])
})

test.each(['offline', 'unanswered', 'long cut off', 'found by an open tab'])(
  'the change of a tab that dies at once arrives, however often history is dropped: %s',
  async (how) => {
    const fixture = new Fixture()
    const { log, time } = fixture
    const [dying, staying] = [fixture.process(), fixture.process()]
    const dropHistory = async (): Promise<void> => {
      const elsewhere = await fixture.open(fixture.process(new MemoryDisk()).documents)
      for (let i = 0; i < 2; i++)
        await time.until(elsewhere.change((doc) => doc.map('m').set('k', `${log.revision}`.repeat(70_000))).anchored())
      await time.until(elsewhere.close())
      log.fold('n', (doc) => doc.settle(doc.version()))
      log.compacted = log.revision - 1
      const other = await fixture.open(staying.documents)
      await time.pass(6_000)
      await time.until(other.close())
    }
    if (how === 'found by an open tab') await time.until(staying.documents.doc('n', { history: 'recent' }))
    const note = await fixture.open(dying.documents)
    await time.until(type(note, 'old').anchored())
    await time.pass(2_000)
    dying.cut()
    if (how === 'long cut off') for (let i = 0; i < 3; i++) await dropHistory()
    if (how === 'offline') log.network = 'down'
    type(note, ' last')
    await time.pass(10)
    await dying.crash()
    // The other tabs take it for alive.
    const [list] = fixture.disk.lists
    list.holder = new MemoryStorage()
    log.network = 'up'
    for (let i = 0; i < 4; i++) await dropHistory()
    list.holder = undefined
    await time.pass(35_000)
    expect([log.value('n').t, told(fixture.warnings)]).toEqual(['old last', []])
  },
)

test.each(['first', 'later'])('a %s change that is damaged in both of its files is reported', async (which) => {
  const storage = await directory()
  const warnings: DocumentWarning[] = []
  const open = () => connect({ ...offline(), storage, onWarning: (one) => warnings.push(one) })
  for (const text of ['first', 'later']) {
    await using client = await open()
    type(await client.store.doc('n'), text)
  }
  expect(warnings).toEqual([])
  for (const entry of await readdir(join(storage, 'changes'), { recursive: true })) {
    const file = join(storage, 'changes', entry)
    if (!entry.includes('~')) continue
    const bytes = await readFile(file)
    // The first item of one list, or the last of the other.
    if (bytes.includes(which))
      await writeFile(
        file,
        bytes.map((byte, at) => (at === (which === 'first' ? 20 : bytes.length - 1) ? ~byte : byte)),
      )
  }
  await using client = await open()
  await client.store.doc('n')
  expect(told(warnings)).toEqual([['n', 'storage', 'DataCorrupt', undefined]])
})

test('a browser is asked only if it has not granted persistence, and one that cannot be asked has not', async () => {
  const persist = vi.fn(async () => true)
  const answers = [
    isPersistent({ persisted: async () => true, persist }, true),
    isPersistent({ persisted: async () => false, persist }, true),
    isPersistent({ persisted: async () => false, persist }, false),
    isPersistent({ persisted: async () => false }, true),
    isPersistent({ persisted: () => Promise.reject(new TypeError('storage is disabled')) }, true),
    isPersistent(undefined, true),
  ]
  expect(await Promise.all(answers)).toEqual([true, true, false, false, false, false])
  expect(persist).toHaveBeenCalledOnce()
})

test('documents open while the user has not answered the question of persistence, and the application gets the answer', async () => {
  let answer = (_: boolean): void => undefined
  const question = new Promise<boolean>((resolve) => (answer = resolve))
  const openStorage = async () => Object.assign(new MemoryStorage(), { isPersistent: () => question })
  const onPersistence = vi.fn()
  await using client = await connect({ ...offline({ openStorage }), storage: 's', onPersistence })
  await client.store.doc('n')
  answer(false)
  await question
  expect(onPersistence.mock.calls).toEqual([[false]])
})

test('a change that waits for somebody to act is reported once, and its receipt says why', async () => {
  const fixture = new Fixture()
  const note = await fixture.open(fixture.process().documents)
  fixture.log.refusals.push(...Array.from({ length: 8 }, () => new NitroError('SignatureRequired', 'sign it')))
  const receipt = type(note, 'kept')
  await expect(fixture.time.until(receipt.anchored({ timeoutMs: 300 }))).rejects.toThrow('does not take it: sign it')
  await fixture.time.until(receipt.anchored())
  expect(told(fixture.warnings)).toEqual([['n', 'unsent', 'SignatureRequired', undefined]])
})

test('a device that the cluster turns away hears of its unsent changes, in open and in closed documents', async () => {
  const path = await directory()
  await using node = await openNode({ name: 'n1', listen: '127.0.0.1:0', dataDir: join(path, 'data') })
  await node.auth.userAdd('root', { password: 'secret' })
  await node.auth.userGrantRole('root', 'root')
  await node.auth.enable()
  const storage = join(path, 'device')
  {
    await using client = await connect({ ...offline(), storage })
    type(await client.store.doc('closed'), 'kept')
  }
  const warnings: DocumentWarning[] = []
  const login = { user: 'root', password: 'wrong' }
  const onWarning = (warning: DocumentWarning) => void warnings.push(warning)
  await using client = await connect({ endpoints: [node.address], storage, ...login, onWarning })
  type(await client.store.doc('open'), 'kept')
  await vi.waitFor(() => expect(warnings).toHaveLength(2), 20_000)
  expect(told(warnings).sort()).toEqual(['closed', 'open'].map((key) => [key, 'unsent', 'AuthFailed', undefined]))
})

test('a document without storage that is closed with unsent changes hands them over', async () => {
  const fixture = new Fixture()
  const note = await fixture.open(fixture.process(null).documents)
  fixture.log.network = 'down'
  type(note, 'unsent')
  await expect(fixture.time.until(note.close())).rejects.toMatchObject({ code: 'Unavailable' })
  expect(told(fixture.warnings)).toEqual([['n', 'unsent', 'Unavailable', { t: 'unsent' }]])
})
