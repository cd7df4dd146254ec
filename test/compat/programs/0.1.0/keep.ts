/**
 * `keep.js write DIR` stores something of every kind, and so does `keep.js die DIR`, which then ends as the loss of power would end it.
 * `keep.js read DIR` prints all that is stored there. What one build has written, another one must read.
 */
import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { defineProgram, openNode, restoreSnapshot } from 'nitrostate'
import { Doc } from 'nitrostate/crdt'

const [mode = 'read', directory = 'kept'] = process.argv.slice(2)
const counter = defineProgram({
  name: 'counter',
  version: 1,
  methods: {
    add(tx, by: number) {
      const next = Number(new TextDecoder().decode(tx.get('counted'))) + by
      tx.put('counted', String(next))
      return next
    },
  },
})
/** The release had no built-in of this name. */
const streams = defineProgram({
  name: 'streams',
  version: 1,
  methods: { append: (tx, line: string) => tx.put('appended', line) },
  queries: { read: (view) => new TextDecoder().decode(view.get('appended')) },
})
const print = (what: string, value: unknown): void =>
  console.log(
    what,
    JSON.stringify(value, (_, one: unknown) =>
      typeof one === 'bigint' ? `${one}n` : one instanceof Uint8Array ? Buffer.from(one).toString('base64') : one,
    ),
  )

mkdirSync(directory, { recursive: true })
const listen = '127.0.0.1:0'
const node = await openNode({
  dataDir: join(directory, 'node'),
  programs: [counter, streams],
  listen,
  timeoutMs: 20_000,
})
if (mode === 'read') {
  await readStore()
  await readBackup()
  readDocuments()
} else {
  writeDocuments()
  await writeStore()
}
if (mode === 'die') process.kill(process.pid, 'SIGKILL')
await node.close()

async function writeStore(): Promise<void> {
  const { store, leases, sync, auth, programs } = node
  for (let i = 0; i < 300; i++) await store.put(`many/${i % 100}`, `value ${i}`)
  await store.put('long', 'x'.repeat(100_000))
  await store.put(new Uint8Array([1, 0, 255]), new Uint8Array([0, 128, 255]))
  await store.delete('many/7')
  await store.deleteRange({ start: 'many/90', end: 'many/95' })
  await store.compact(50)
  const lease = await leases.grant({ ttl: 1_000_000_000, id: 77 })
  await store.put('leased', 'until 1980 or so', { lease: lease.id })
  const lock = await sync.lock('held', { ttl: 600_000, label: 'the release' })
  await store.txn().if(lock.guard()).then().commit()
  await sync.barrier('raised').raise()
  await sync.latch('latch', { count: 3 }).countDown()
  await programs.counter.add(41)
  await programs.counter.add(1)
  await programs.streams.append('a line')
  await auth.roleAdd('reader')
  await auth.roleGrantPermission('reader', { access: 'read', key: 'many/', rangeEnd: 'many0' })
  await auth.userAdd('root', { password: 'secret' })
  await auth.userAdd('ann', { password: 'secret of ann' })
  await auth.userGrantRole('ann', 'reader')
  await auth.userGrantRole('root', 'root')
  await store.put('last', 'saved')
  const main = fileURLToPath(new URL('dist/src/cli/main.js', import.meta.resolve('nitrostate/package.json')))
  const save = [main, 'snapshot', 'save', join(directory, 'backup'), '--endpoints', node.address]
  await promisify(execFile)(process.execPath, save)
  await store.put('last', 'written')
}

async function readStore(): Promise<void> {
  const { store, leases, sync, auth, programs } = node
  for await (const { key, value, version, createRevision, modRevision, lease } of store.entries())
    print('entry', [key, value.length > 1000 ? value.length : value, version, createRevision, modRevision, lease])
  print(
    'past',
    (await store.range({ prefix: 'many/1', revision: 200 })).entries.map((entry) => entry.text()),
  )
  print(
    'history',
    (await store.history('many/7')).versions.map(({ deleted, modRevision }) => [deleted, modRevision]),
  )
  print('lease', (await leases.list()).length > 0)
  print(
    'locks',
    (await sync.list()).map(({ kind, name, holding, holder }) => [kind, name, holding, holder?.label]),
  )
  print('barrier', [await sync.barrier('raised').isRaised(), await sync.latch('latch', { count: 3 }).left()])
  print('users', [await auth.userList(), await auth.roleList(), (await auth.roleGet('reader')).permissions])
  print('counted', await programs.counter.add(0))
  // The packed directory has no such line. Where the release has written one, it reads one, and so must this build.
  const appended = await programs.streams.read()
  if (appended !== '') print('appended', appended)
  await auth.enable()
  print('login', typeof (await auth.authenticate('ann', 'secret of ann')).token)
  await auth.disable()
}

/** A backup becomes a node of its own, with the same keys. */
async function readBackup(): Promise<void> {
  const dataDir = join(directory, 'restored')
  const { revision } = await restoreSnapshot({
    file: join(directory, 'backup'),
    ...{ dataDir, name: 'restored', listen: '127.0.0.1:7411' },
  })
  const restored = await openNode({ name: 'restored', dataDir, programs: [counter, streams], timeoutMs: 20_000 })
  const all: string[] = []
  for await (const entry of restored.store.entries()) all.push(`${entry.keyText()} ${entry.text().slice(0, 20)}`)
  print('restored', [revision, all, await restored.auth.userList(), await restored.programs.counter.add(0)])
  await restored.close()
}

/** A document in which two people have used every type, apart and together. */
function edited(): Doc {
  const a = new Doc({ replica: 1, wallMs: () => 1_000_000 })
  a.text('text').insert(0, 'Meet at noon in the park, or at the station when it rains.')
  a.text('text').mark(8, 12, 'bold', true)
  a.text('text').mark(20, 24, 'link', 'https://example.com', { expand: 'none' })
  a.list('list').push('a', 'b', 'c', { deep: [1, null, true] })
  a.movableList('tasks').push('one', 'two', 'three', 'four')
  a.map('map').set('k', 'v')
  a.map('map').text('inner').insert(0, 'nested')
  a.register('register').set([1, 2, 3])
  a.counter('counter').add(5)
  a.boundedCounter('stock').grant(10)
  a.enableWinsFlag('on').enable()
  a.disableWinsFlag('off').enable()
  a.addWinsSet('tags').add('x')
  a.removeWinsSet('members').add('y')
  const root = a.tree('tree').create('', 0, 'root')
  a.tree('tree').create(root, 0, 'left')
  a.tree('tree').create(root, 1, 'right')
  a.commit()
  const b = new Doc({ replica: 2, wallMs: () => 1_000_001 })
  b.apply(a.since(b.version()))
  a.text('text').delete(0, 5)
  a.text('text').insert(0, 'Come ')
  a.movableList('tasks').move(0, 2)
  a.multiValue('both').set('from a')
  a.list('list').delete(1)
  a.commit()
  const undo = b.undoStack()
  b.text('text').insert(12, '!')
  b.commit()
  undo.undo()
  b.text('text').mark(0, 20, 'note', 'why?', { expand: 'none', many: true })
  b.movableList('tasks').move(0, 3)
  b.movableList('tasks').set(0, 'TWO')
  b.multiValue('both').set('from b')
  b.tree('tree').move(b.tree('tree').children(root)[1] as string, '', 0)
  b.commit()
  a.apply(b.since(a.version()))
  return a
}

function writeDocuments(): void {
  const doc = edited()
  writeFileSync(join(directory, 'whole.doc'), doc.encode())
  writeFileSync(join(directory, 'all.update'), doc.since(new Doc({ replica: 9 }).version()))
}

function readDocuments(): void {
  for (const name of readdirSync(directory)
    .filter((one) => one.includes('.'))
    .toSorted()) {
    const bytes = readFileSync(join(directory, name))
    const doc = name.endsWith('.doc') ? Doc.decode(bytes, { replica: 3 }) : new Doc({ replica: 3 })
    if (name.endsWith('.update')) doc.apply(bytes)
    print(name, [
      doc.value(),
      doc
        .text('text')
        .richText()
        .map(({ text, marks, many }) => [text, [...marks], [...many]]),
    ])
    // what is stored goes on: it takes what is made of it elsewhere
    const other = Doc.decode(doc.encode(), { replica: 4 })
    other.text('text').insert(0, 'P.S. ')
    other.movableList('tasks').move(3, 0)
    other.commit()
    doc.apply(other.since(doc.version()))
    print(`${name} later`, [doc.text('text').toString(), doc.movableList('tasks').values()])
  }
}
