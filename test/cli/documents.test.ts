/** The CLI's document commands, on a real node under virtual time. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { Doc as YjsDoc, encodeStateAsUpdate } from 'yjs'
import { runFoldTask } from '../../src/documents/fold-task.ts'
import { inlineFolding, openNode } from '../../src/node/index.ts'
import type { Node } from '../../src/node/index.ts'
import type { DocumentChanges } from '../../src/api/index.ts'
import { World } from '../node/world.ts'
import { permissionHint } from '../../src/cli/permission-hint.ts'
import { type HarnessOptions, type Outcome, runInHarness } from './harness.ts'

const world = new World()
let node: Node

beforeAll(async () => {
  const { time } = world
  const folding = inlineFolding(time, () => runFoldTask)
  node = await openNode({ sizes: { logSegmentBytes: 1 << 20 }, ports: { clock: time, scheduler: time, folding } })
  await node.ready()
})

afterAll(async () => {
  await node.close()
  world.stop()
})

beforeEach(async () => {
  for await (const { key } of node.store.docs()) await node.store.deleteDoc(key)
})

const run = (args: string, options: HarnessOptions = {}): Promise<Outcome> =>
  runInHarness(args.split(' '), { node, time: world.time, ...options })

async function change(key: string, make: (doc: DocumentChanges) => void): Promise<void> {
  await using document = await node.store.doc(key)
  await document.change(make).anchored()
}

test('doc list shows documents by key, those of a prefix alone, and as many as were asked for', async () => {
  for (const key of ['b/2', 'a', 'b/1']) await change(key, (doc) => doc.counter('n').add(1))
  await node.store.put('b/0', 'a key, and no document')
  expect((await run('doc list -o value')).out).toBe('a\nb/1\nb/2\n')
  expect((await run('doc list b/ -o value')).out).toBe('b/1\nb/2\n')
  expect((await run('doc list --limit 1 -o value')).out).toBe('a\n')
  const [title = '', row = ''] = (await run('doc list a')).out.split('\n')
  expect(title.split(/ {2,}/)).toEqual(['KEY', 'SIZE', 'CREATE REVISION', 'MOD REVISION', 'LEASE'])
  expect(row).toMatch(/^a +\d+B +\d+ +\d+ +0$/)
  expect(await run('doc list nothing/')).toMatchObject({ code: 0, out: '', err: 'No documents.\n' })
})

test('doc get shows values as people read them, and as JSON', async () => {
  await change('notes/7', (doc) => {
    doc.text('body').insert(0, 'milk\nstate: done')
    doc.counter('edits').add(2)
    doc.list('tags').insert(0, ['a', [1, true], {}])
    doc.map('config').set('mode', 'blue')
    doc.register('bytes').set(Uint8Array.of(255))
  })
  const { out } = await run('doc get notes/7')
  expect(out).toBe(
    [
      ...['body:', '  milk', '  state: done', 'bytes: 0xff', 'config:', '  mode: blue', 'edits: 2'],
      ...['tags:', '  - a', '  -', '    - 1', '    - true', '  - {}', ''],
    ].join('\n'),
  )
  const json = JSON.parse((await run('doc get notes/7 -o json')).out)
  expect(json).toMatchObject({ key: 'notes/7', revision: json.createRevision })
  expect(json.value).toEqual({
    body: 'milk\nstate: done',
    bytes: { base64: '/w==' },
    config: { mode: 'blue' },
    edits: 2,
    tags: ['a', [1, true], {}],
  })
  expect((await run('doc get notes/7 body')).out).toBe('milk\nstate: done')
  expect((await run('doc get notes/7 edits')).out).toBe('2\n')
  expect(await run('doc get notes/7 title')).toMatchObject({ code: 3, out: '' })
})

test('a terminal is never steered by what others have written into a document', async () => {
  const evil = '\u001b]0;title\u0007\u202eone'
  await change(`k${evil}`, (doc) => {
    doc.text('body').insert(0, `${evil}\n${evil}`)
    doc.map('config').set(`${evil}\nedits: 9`, evil)
  })
  for (const words of [['get', `k${evil}`], ['get', `k${evil}`, 'body'], ['get', `k${evil}`, '-o', 'json'], ['list']]) {
    const { code, out } = await runInHarness(['doc', ...words], { node, time: world.time, terminal: true })
    expect({ words, code }).toEqual({ words, code: 0 })
    expect(out).not.toMatch(/[\u001b\u0007\u202e]/)
    expect(out).not.toMatch(/^edits/m)
  }
  expect((await runInHarness(['doc', 'get', `k${evil}`, 'body'], { node, time: world.time })).out).toBe(
    `${evil}\n${evil}`,
  )
})

test('doc watch tells who changes what, until the limit', async () => {
  await change('notes/1', (doc) => doc.text('body').insert(0, 'hello'))
  const watch = (args: string): Promise<Outcome> => run(`doc watch ${args}`, { input: '' })
  const [lines, json] = [watch('notes/1 --limit 2'), watch('--prefix notes/ --limit 3 -o jsonl')]
  await world.time.pass(1_000)
  await change('other', (doc) => doc.text('body').insert(0, 'not told'))
  await change('notes/1', (doc) => {
    doc.text('body').insert(5, '\u001b[2J')
    doc.addWinsSet('likes').add('ann')
  })
  await node.store.deleteDoc('notes/1')
  await change('notes/2', (doc) => doc.counter('n').add(1))
  expect((await lines).out.replaceAll(/\b[0-9a-f]{8}\b/g, 'WRITER').replaceAll(/^\d+/gm, 'REV')).toBe(
    [
      'REV  changed  notes/1  by WRITER  likes: added "ann"',
      String.raw`REV  changed  notes/1  by WRITER  body: at 5 inserted "\u001b[2J"`,
      'REV  deleted  notes/1',
      '',
    ].join('\n'),
  )
  const told = (await json).out.trimEnd().split('\n')
  expect(told.map((line) => JSON.parse(line))).toMatchObject([
    {
      type: 'changed',
      key: 'notes/1',
      writers: [expect.stringMatching(/^[0-9a-f]{8}$/)],
      changes: [
        { path: ['likes'], type: 'set', element: 'ann', added: true },
        { path: ['body'], type: 'sequence', edits: [{ position: 5, removed: 0, inserted: '\u001b[2J' }] },
      ],
    },
    { type: 'deleted', key: 'notes/1' },
    { type: 'created', key: 'notes/2' },
  ])
})

test('doc delete and doc forget say what they did, and exit with 3 if there is no such document', async () => {
  await change('a', (doc) => doc.text('body').insert(0, 'secret'))
  await change('a', (doc) => doc.text('body').delete(0, 6))
  expect(await run('doc forget a')).toMatchObject({ code: 0, out: expect.stringMatching(/^forgotten +a\n/) })
  expect(await run('doc delete a -o value')).toMatchObject({ code: 0, out: 'a\n' })
  for (const line of ['doc delete a', 'doc forget a', 'doc get a']) {
    expect(await run(line), line).toMatchObject({
      code: 3,
      out: '',
      err: 'error: NotFound: there is no document "a"\nhint: see "nitrostate doc list"\n',
    })
  }
})

test('a document of Yjs is listed, shown and deleted', async () => {
  const doc = new YjsDoc()
  doc.getText('body').insert(0, 'hello')
  doc.getMap('shape').set('x', 1.5)
  await (await node.store.updates('y')).append(encodeStateAsUpdate(doc))
  expect((await run('doc get y')).out).toBe('body: hello\nshape:\n  x: 1.5\n')
  expect((await run('doc get y body')).out).toBe('hello')
  expect(JSON.parse((await run('doc get y shape -o json')).out).value).toEqual({ x: 1.5 })
  expect((await run('doc list -o value')).out).toBe('y\n')
  expect((await run('doc forget y')).err).toContain('a document of Yjs')
  expect((await run('doc delete y')).code).toBe(0)
})

test('doc get shortens large images, except in JSON', async () => {
  const image = (length: number) => new Uint8Array(length).fill(255)
  await change('old', (doc) => doc.map('images').set('a', image(250_000)))
  expect(await run('doc get old')).toMatchObject({ out: `images:\n  a: 0x${'ff'.repeat(250_000)}\n`, err: '' })

  const doc = new YjsDoc()
  doc.getMap('images').set('a', image(300_000))
  doc.getText('page').insert(0, `data:image/png;base64,${'A'.repeat(300_000)} after`)
  await (await node.store.updates('y')).append(encodeStateAsUpdate(doc))
  const { out, err } = await run('doc get y')
  expect(out.slice(0, 200)).toMatch(/^images:\n {2}a: 0xf{32}\.{3} \(300000 bytes\)\npage: data:.{40,60} after\n$/)
  expect(err).toContain('-o json')
  expect(JSON.parse((await run('doc get y images -o json')).out).value.a.base64).toHaveLength(400_000)
})

test('a command line that says no document, or two, is refused', async () => {
  for (const line of [
    'doc get',
    'doc delete',
    'doc watch a --prefix b',
    'doc list --limit 0',
    'doc',
    'doc rename a b',
  ]) {
    expect((await run(line)).code, line).toBe(2)
  }
  expect((await run('doc rm a')).err).toContain('hint: nitrostate doc delete a')
})

test('a refusal names the permission of the key with the same name', () => {
  // The error names a range of internal records, not the key that the user typed.
  const details = { user: 'ada', access: 'read', key: Uint8Array.of(0, 100, 97) }
  const hint = (line: string): string | undefined => permissionHint(line.split(' '), details)
  expect(hint('doc watch notes/7')).toContain('grant-permission ROLE read notes/7 &&')
  expect(hint('doc watch --prefix notes/ -o json')).toContain('read notes/ --prefix &&')
  expect(hint('doc list notes/')).toContain('read notes/ --prefix &&')
  expect(hint('doc list')).toContain('read KEY --prefix &&')
})
