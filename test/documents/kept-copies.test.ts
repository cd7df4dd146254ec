/** A device keeps what a restored cluster lacks, until the application sends it again or discards it. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { connect } from '../../src/client/index.ts'
import { MemoryDisk } from '../../src/documents/offline/memory.ts'
import { openNode, restoreSnapshot } from '../../src/node/index.ts'
import { nodeFiles, saveSnapshotFile } from '../../src/disk/index.ts'
import { freePorts } from '../e2e/harness/index.ts'
import { Fixture } from './fixture.ts'

const type = (note, text) => note.change((doc) => doc.text('t').insert(doc.text('t').length, text))
const forgetAll = (doc) => doc.settle(doc.version())

/** The device has committed "work" and closed the document. */
async function setUp(clusterId = new Uint8Array()) {
  const fixture = new Fixture()
  fixture.clusterId = clusterId
  const { log, time, warnings } = fixture
  /** Runs a process from start to end, and returns its warnings. */
  const session = async (work = (_documents) => undefined, disk = fixture.disk) => {
    const { documents } = fixture.process(disk)
    await time.until(Promise.resolve(work(documents)))
    await time.pass(3_000)
    await time.until(documents.close())
    return warnings.splice(0).map(({ reason, kept }) => [reason, kept?.read().value().t])
  }
  const write = (text, disk?) => session(async (documents) => void type(await documents.doc('n'), text), disk)
  const keptOn = async (disk = fixture.disk) => {
    fixture.process(disk)
    await time.pass(100)
    return warnings.splice(0)[0].kept
  }
  await write('work')
  return { fixture, log, time, session, write, keptOn }
}

test.each([
  ['closed', () => undefined],
  ['open', (documents) => documents.doc('n')],
  ['under a kept prefix', (documents) => documents.keepDocs({ prefix: '' }).fresh],
])('a lost document that is %s is reported at each start until it is sent again', async (_, work) => {
  const { log, time, session, keptOn } = await setUp()
  log.restore(new Map())
  expect(await session(work)).toEqual([['restored', 'work']])
  expect([await session(work), log.value('n')]).toEqual([[['unsent', 'work']], undefined])
  await time.until((await keptOn()).resend())
  expect([await session(work), log.value('n')]).toEqual([[], { t: 'work' }])
})

test('the copy opens offline and takes further edits, until it is discarded', async () => {
  const { log, time, session, write, keptOn } = await setUp()
  log.restore(new Map())
  await session()
  await session((documents) => documents.doc('n'))
  log.network = 'down'
  await write(' offline')
  log.network = 'up'
  await session()
  log.network = 'down'
  expect(await session((documents) => documents.doc('n'))).toEqual([['unsent', 'work offline']])
  await time.until((await keptOn()).discard())
  expect(await session(async (documents) => expect((await documents.doc('n')).value()).toEqual({}))).toEqual([])
})

test('a document that was seen missing opens with its content right after it is sent again', async () => {
  const { log, time, session, keptOn } = await setUp()
  log.restore(new Map())
  await session()
  await session((documents) => documents.doc('n'))
  await time.until((await keptOn()).resend())
  await session(async (documents) => expect((await documents.doc('n')).value()).toEqual({ t: 'work' }))
})

test('the key stays usable, and its new document is not overwritten', async () => {
  const { log, time, session, write, keptOn } = await setUp()
  log.restore(new Map())
  await session()
  await write('another')
  const kept = await keptOn()
  await expect(time.until(kept.resend())).rejects.toMatchObject({ code: 'Conflict' })
  expect(await session()).toEqual([['unsent', 'work']])
  await time.until(kept.resend('m'))
  expect([log.value('n'), log.value('m')]).toEqual([{ t: 'another' }, { t: 'work' }])
})

test('the copies of two devices merge when both send them at once', async () => {
  const { log, time, write, keptOn } = await setUp()
  const other = new MemoryDisk()
  await write(' more', other)
  log.restore(new Map())
  const copies = [await keptOn(), await keptOn(other)]
  await time.until(Promise.all(copies.map((kept) => kept.resend())))
  expect(log.value('n')).toEqual({ t: 'work more' })
})

test('each of two tabs keeps the change whose refusal told it of the restore', async () => {
  const { fixture, log, time, session } = await setUp()
  const tabs = [await fixture.open(fixture.process().documents), await fixture.open(fixture.process().documents)]
  await time.pass(100)
  log.restore(new Map())
  tabs.forEach((note, at) => type(note, ` ${at}`))
  await time.pass(100)
  fixture.warnings.length = 0
  expect((await session()).map(([, text]) => text).sort()).toEqual(['work 0', 'work 1'])
})

test('a discard is final although the copy is open', async () => {
  const { fixture, log, time, session } = await setUp()
  log.restore(new Map())
  await session()
  log.network = 'down'
  const { documents } = fixture.process()
  await fixture.open(documents)
  await time.pass(100)
  await time.until(fixture.warnings.pop().kept.discard())
  fixture.reconnect()
  await time.pass(3_000)
  expect(await session()).toEqual([])
})

test('a full disk keeps the record instead', async () => {
  const { fixture, log, session } = await setUp()
  log.restore(new Map())
  const full = vi.spyOn(fixture.disk.records, 'set').mockImplementation(() => {
    throw new NitroError('DiskFull', 'no room')
  })
  expect(await session()).toContainEqual(['restored', 'work'])
  full.mockRestore()
  expect(await session()).toEqual([['restored', 'work']])
})

test.each([false, true])('a deletion leaves no copy; after an earlier restore: %s', async (isRestored) => {
  const { fixture, log, session } = await setUp()
  log.fold('n')
  if (isRestored) log.restore(log.backup())
  await session()
  log.remove('n')
  log.compacted = log.revision
  expect(await session((documents) => documents.doc('n'))).toEqual([])
  expect([await session(), fixture.disk.records.has('n')]).toEqual([[], false])
})

test('newer changes that cannot be given back are kept', async () => {
  const { log, session, write } = await setUp()
  log.fold('n')
  const backup = log.backup()
  await write(' more')
  log.fold('n', forgetAll)
  const disk = new MemoryDisk()
  await session((documents) => documents.doc('n'), disk)
  log.restore(backup)
  expect(await session(undefined, disk)).toEqual([['restored', 'work more']])
  expect(await session(undefined, disk)).toEqual([['unsent', 'work more']])
  log.refusals.push(new NitroError('PermissionDenied', 'may only read'))
  expect(await session()).toEqual([['dropped', 'work more']])
  expect(await session()).toEqual([['unsent', 'work more']])
})

test('a copy without its history is sent whole and once, although an answer is lost', async () => {
  const { fixture, log, time, session, keptOn } = await setUp()
  await session(async (documents) => {
    const [note, other] = [await documents.doc('n'), await documents.doc('n')]
    other.change((doc) => doc.multiValue('v').set('a'))
    note.change((doc) => {
      doc.multiValue('v').set('b')
      doc.text('t').mark(0, 2, 'bold', true)
      doc.text('long').insert(0, 'x'.repeat(300_000))
      doc.map('m').set('k', 1)
      doc.map('m').map('inner').counter('c').add(3)
      doc.fence('register', 'r')
      doc.register('r').set('x')
      doc.list('l').push(1, 2)
      doc.movableList('o').push(3)
      doc.addWinsSet('s').add('e')
      doc.enableWinsFlag('f').enable()
      doc.tree('tree').create(doc.tree('tree').create('', 0, 'parent'), 0, 'child')
    })
  })
  log.fold('n', forgetAll)
  const disk = new MemoryDisk()
  await session((documents) => documents.doc('n'), disk)
  const before = log.value('n')
  log.restore(new Map())
  const kept = await keptOn(disk)
  log.network = 'deaf'
  await expect(time.until(kept.resend())).rejects.toMatchObject({ code: 'ConnectionClosed' })
  log.network = 'up'
  await time.until(kept.resend())
  const note = await fixture.open(fixture.process(null).documents)
  expect(note.value()).toEqual({ ...before, tree: expect.anything() })
  expect(note.tree('tree').nodes()).toMatchObject([{ value: 'parent', children: [{ value: 'child' }] }])
  expect([note.text('t').spans(), note.epoch('register', 'r')]).toEqual([kept.read().text('t').spans(), 1])
})

describe.each([-1, 0, 5])('another cluster whose revision differs by %i', (lead) => {
  function replace(fixture: Fixture, backup): void {
    const { log } = fixture
    const revision = log.revision + lead
    log.restore(backup)
    Object.assign(log, { revision, compacted: 0, history: [] })
    fixture.clusterId = Uint8Array.of(2)
  }
  const editOffline = (fixture: Fixture) => async (documents) => {
    type(await documents.doc('n'), '!')
    fixture.reconnect()
  }

  test.each(['', '!'])('has not deleted what it lacks, with the offline edit "%s"', async (edit) => {
    const { fixture, log, session } = await setUp(Uint8Array.of(1))
    await session()
    replace(fixture, new Map())
    if (edit) log.network = 'down'
    expect(await session(edit ? editOffline(fixture) : undefined)).toEqual([['restored', `work${edit}`]])
  })

  test.each(['', '!'])('gets the newer changes back, with the offline edit "%s"', async (edit) => {
    const { fixture, log, session, write } = await setUp(Uint8Array.of(1))
    log.fold('n')
    const backup = log.backup()
    await write(' more')
    replace(fixture, backup)
    await session(async (documents) => (await documents.doc('n')).change((doc) => doc.text('t').insert(0, 'I ')), null)
    if (edit) log.network = 'down'
    expect(await session(edit ? editOffline(fixture) : undefined)).toEqual([])
    const t = `I work more${edit}`
    expect(log.value('n')).toEqual({ t })
    log.network = 'down'
    await session(async (documents) => expect((await documents.doc('n')).value()).toEqual({ t }))
    log.network = 'up'
    log.remove('n')
    log.compacted = log.revision
    expect(await session((documents) => documents.doc('n'))).toEqual([])
  })
})

test.each([
  ['the same', Uint8Array.of(1), []],
  ['an unknown', new Uint8Array(), [['restored', 'work!']]],
])('a writer that may not read learns that the document is gone from %s cluster', async (_, clusterId, warnings) => {
  const { log, session } = await setUp(clusterId)
  log.documents.clear()
  vi.spyOn(log, 'query').mockRejectedValue(new NitroError('PermissionDenied', 'may only write'))
  const edit = async (documents) =>
    expect(type(await documents.doc('n'), '!').anchored()).rejects.toMatchObject({ code: 'DocumentGone' })
  expect(await session(edit)).toEqual(warnings)
})

test('an unrelated document with the same create revision in a new cluster is not taken for the stored one', async () => {
  const storage = await mkdtemp(join(tmpdir(), 'nitrostate-kept-'))
  onTestFinished(() => rm(storage, { recursive: true }))
  await using first = await openNode({ listen: '127.0.0.1:0' })
  await using second = await openNode({ listen: '127.0.0.1:0' })
  const other = await second.store.doc('n')
  await type(other, 'other').anchored()
  {
    await using client = await connect({ endpoints: [first.address], storage })
    const note = await client.store.doc('n')
    await type(note, 'work').anchored()
    expect(note.createRevision).toBe(other.createRevision)
  }
  let onWarning
  const warning = new Promise((resolve) => (onWarning = resolve))
  await using client = await connect({ endpoints: [second.address], storage, onWarning })
  await client.store.doc('n')
  expect([(await warning).kept.read().value(), (await other.read()).value()]).toEqual([{ t: 'work' }, { t: 'other' }])
})

test.each(['open', 'closed'])('a real backup without any document is noticed: %s', async (state) => {
  const path = await mkdtemp(join(tmpdir(), 'nitrostate-kept-'))
  onTestFinished(() => rm(path, { recursive: true }))
  const [file, dataDir, storage] = ['backup', 'restored', 'device'].map((name) => join(path, name))
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`
  {
    await using node = await openNode({ name: 'n1', listen, dataDir: join(path, 'data') })
    await node.store.put('k', 'v')
    await saveSnapshotFile(nodeFiles, file, node.admin.snapshot())
    await using client = await connect({ endpoints: [listen], storage })
    await type(await client.store.doc('n'), 'work').anchored()
  }
  await restoreSnapshot({ file, dataDir, name: 'n1', listen })
  let onWarning
  const warning = new Promise((resolve) => (onWarning = resolve))
  await using node = await openNode({ name: 'n1', listen, dataDir })
  await using client = await connect({ endpoints: [listen], storage, onWarning })
  if (state === 'open') await client.store.doc('n')
  await (await warning).kept.resend()
  expect((await node.store.doc('n')).value()).toEqual({ t: 'work' })
})
