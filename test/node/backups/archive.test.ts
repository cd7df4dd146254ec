/** Merging an archive: its targets, its damaged files, and the ancestry of its clusters. */
import { expect, test } from 'vitest'
import { latin1, replaceFile, utf8 } from '../../../base/index.ts'
import { defineProgram } from '../../../execution/index.ts'
import { Overlay } from '../../../src/node/backups/archive/overlay.ts'
import { encodeBatch } from '../../../src/node/backups/changes-file.ts'
import { MemoryFiles, verifyBackup } from '../../../src/disk/index.ts'
import { ArchiveWorld } from './archive-world.ts'

/** Writes for some intervals, and closes the node. Returns the last revision. */
async function writeAndClose(world, node): Promise<number> {
  let revision
  for (let round = 0; round < 3; round++) {
    await world.pass(1_000)
    revision = (await node.store.put('k', `${node.status().name} ${round}`)).revision
  }
  await node.close()
  return revision
}

test('deleted keys, documents and streams come back by the time, without the programs', async () => {
  await using world = new ArchiveWorld()
  const programs = [defineProgram({ name: 'p', version: 1, methods: { fill: (view) => view.put('k', 'made') } })]
  const node = await world.start('a', {}, { programs })
  await node.programs.p.fill()
  await node.streams.append('default/s', [{ value: 'event' }])
  {
    await using note = await node.store.doc('note')
    note.change((doc) => doc.text('body').insert(0, 'hello'))
    await world.pass(500)
  }
  const atMs = world.time.wallMs()
  await world.pass(10)
  await Promise.all([node.store.delete('k'), node.store.deleteDoc('note'), node.streams.remove('default/s')])
  await node.close()
  expect((await world.merge({ atMs })).timeMs).toBeLessThanOrEqual(atMs)
  const { store, streams } = await world.restore('b')
  await using note = await store.doc('note')
  expect([(await store.get('k'))?.text(), note.value()]).toEqual(['made', { body: 'hello' }])
  expect((await streams.read('default/s', { from: 1 })).events).toHaveLength(1)
})

test('a missing, cut, altered or foreign file never gives a shorter restore', async () => {
  await using world = new ArchiveWorld()
  await using other = new ArchiveWorld()
  await writeAndClose(world, await world.start('a'))
  await writeAndClose(other, await other.start('z'))
  const { files } = world
  const [names, foreign] = [await files.list('archive'), await other.files.list('archive')]
  const whole = await world.merge()
  await files.remove('archive/merged')
  expect(names.length).toBeGreaterThan(4)
  for (const [at, name] of names.entries()) {
    const bytes = await files.readFile(`archive/${name}`)
    const altered = bytes.with(bytes.length - 70, bytes.at(-70) ^ 1)
    const strangers = [
      await other.files.readFile(`archive/${foreign[at]}`),
      await files.readFile(`archive/${names.at(at - 1)}`),
    ]
    for (const damaged of [
      undefined,
      bytes.slice(0, 0),
      bytes.slice(0, -1),
      bytes.slice(0, -56),
      altered,
      ...strangers,
    ]) {
      await (damaged ? replaceFile(files, 'archive', name, damaged) : files.remove(`archive/${name}`))
      await expect(world.merge({ beforeRevision: whole.revision + 1 }), name).rejects.toThrow(/backup|changes|nearest/)
      // Nothing can tell a last file that is missing from one that was never written.
      if (damaged === undefined && name === names.at(-1)) continue
      await expect(world.merge(), name).rejects.toThrow(/backup-|changes-|history/)
      expect((await world.list()).flatMap(({ problems }) => problems)).not.toEqual([])
    }
    await replaceFile(files, 'archive', name, bytes)
  }
  expect(await files.list('archive')).toEqual(names)
  for (const stray of ['.DS_Store', `${names[2]}.partial`, `${names[2]}.tmp`])
    await replaceFile(files, 'archive', stray, utf8('?'))
  expect(await world.merge()).toMatchObject({ index: whole.index, warnings: [] })
  await expect(verifyBackup(files, `archive/${names[2]}`)).rejects.toThrow('snapshot merge')
})

test('the refusal of a damaged chain names a target that works', async () => {
  await using world = new ArchiveWorld()
  await writeAndClose(world, await world.start('a'))
  await replaceFile(world.files, 'archive', (await world.files.list('archive')).at(-2), utf8('?'))
  const beforeRevision = Number(/--before (\d+)/.exec(await world.merge().catch(String))[1])
  expect((await world.merge({ beforeRevision })).revision).toBe(beforeRevision - 1)
})

test('a target in a gap or beyond the archive fails with the nearest times, and an old cut file only warns', async () => {
  await using world = new ArchiveWorld()
  await writeAndClose(world, await world.start('a'))
  const lastOfFirst = (await world.files.list('archive')).at(-1)
  await world.pass(2_000)
  await writeAndClose(world, await world.start('a'))
  const [first, second] = await world.list()
  const time = ({ timeMs }) => new Date(timeMs).toJSON()
  await expect(world.merge({ atMs: first.end.timeMs + 1 })).rejects.toThrow(
    new RegExp(`${time(first.end)}.* and ${time(second.head.base)}`),
  )
  await expect(world.merge({ atMs: second.end.timeMs + 1 })).rejects.toThrow(time(second.end))
  await replaceFile(world.files, 'archive', lastOfFirst, utf8('?'))
  expect(await world.merge()).toMatchObject({ ...second.end, warnings: [expect.stringContaining(lastOfFirst)] })
})

test('the newest point follows from ancestry although the clocks go back, and revisions grow', async () => {
  await using world = new ArchiveWorld()
  const { time } = world
  for (const [at, name] of ['c', 'b', 'a'].entries())
    world.clocks.set(name, { monotonicMs: () => time.monotonicMs(), wallMs: () => time.wallMs() + at * 86_400_000 })
  let last = await writeAndClose(world, await world.start('a'))
  for (const [parent, name] of ['ab', 'bc', 'cd']) {
    const { clusterId, index } = await world.merge()
    const startedMs = time.monotonicMs()
    const node = await world.restore(name)
    // The backup holds the claim of the old maker.
    expect(time.monotonicMs() - startedMs).toBeLessThan(5_000)
    expect((await node.store.get('k')).text()).toBe(`${parent} 2`)
    expect(node.status().revision).toBeGreaterThan(last + 1e6)
    last = await writeAndClose(world, node)
    expect((await world.list()).find(({ head }) => head.member === name).head.origin).toEqual({ clusterId, index })
  }
})

test('a fork is refused until a cluster is chosen, whose restore passes the revisions of both', async () => {
  await using world = new ArchiveWorld()
  await writeAndClose(world, await world.start('a'))
  const { clusterId } = await world.merge({ atMs: world.time.wallMs() - 2_500 })
  const last = await writeAndClose(world, await world.restore('b'))
  await expect(world.merge()).rejects.toThrow('went on after the point')
  await world.merge({ cluster: clusterId })
  expect((await world.restore('c')).status().revision).toBeGreaterThan(last)
})

test('a last file that arrives after the restore is no fork', async () => {
  await using world = new ArchiveWorld()
  const node = await world.start('a')
  for (let count = 0; count < 30; count++) await node.store.put('k', 'v')
  await node.close()
  const path = `archive/${(await world.files.list('archive')).at(-1)}`
  await world.files.rename(path, 'archive/under-way')
  await world.merge()
  const { clusterId } = (await world.restore('b')).status()
  await world.files.rename('archive/under-way', path)
  expect(await world.merge()).toMatchObject({ clusterId, warnings: [expect.stringContaining('without the last')] })
})

test('unrelated clusters and other environments are refused', async () => {
  await using world = new ArchiveWorld()
  await world.start('a')
  await expect(world.merge({ environment: 'production' })).rejects.toThrow('expected only production')
  await world.start('b')
  await expect(world.merge()).rejects.toThrow('none was restored from another')
  await world.start('c', { environment: 'staging' })
  await expect(world.merge()).rejects.toThrow('staging')
})

test('a newer full backup is not passed over', async () => {
  await using world = new ArchiveWorld()
  await writeAndClose(world, await world.start('a'))
  await using node = await world.open('a', { consensus: 'raft', backup: { dir: 'backups', everyMs: 1_000 } })
  await world.until(() => node.status().backup?.last.file.endsWith('Z.snap'))
  await expect(world.merge({ files: world.disk('a'), folder: 'backups' })).rejects.toThrow(
    'a full backup without changes',
  )
})

test('the scratch file holds no plain text', async () => {
  const files = new MemoryFiles()
  await files.makeDirectory('d')
  const overlay = new Overlay(await files.open('d/scratch', { create: true }))
  for (const key of 'ab') await overlay.add(encodeBatch([{ key: utf8(key), value: utf8(`the long secret of ${key}`) }]))
  expect(latin1(overlay.get('b'))).toBe('the long secret of b')
  expect(latin1(await files.readFile('d/scratch'))).not.toContain('secret')
})
