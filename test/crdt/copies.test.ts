/** Nothing that an application gives to a document, or gets from it, shares memory with that document. */
import { expect, onTestFinished, test } from 'vitest'
import { runningProgram } from '../../base/index.ts'
import { Doc, patchesBetween } from '../../crdt/index.ts'

const card = (title = 'a') => ({ title, tags: [{ name: 'x' }], image: Buffer.from([1, 2]), ['__proto__']: { n: 1 } })

/** Changes every object that can be reached from a value. */
function spoil(value) {
  if (typeof value !== 'object' || value === null) return
  if (value instanceof Uint8Array) return void value.fill(9)
  for (const inner of value instanceof Map ? value.values() : Object.values(value)) spoil(inner)
  if (value instanceof Map) value.set('spoiled', 1)
  else if (Array.isArray(value)) value.push('spoiled')
  else for (const key of [...Object.keys(value), 'spoiled']) value[key] = 'spoiled'
}

function write(doc, value) {
  doc.map('map').set('key', value)
  doc.map('map').list('inner').push(value)
  doc.register('register').set(value)
  doc.multiValue('multi').set(value)
  doc.addWinsSet('set').add(value)
  doc.list('list').push(value)
  doc.movableList('movable').push(value, 1)
  doc.movableList('movable').set(1, value)
  doc.movableList('movable').move(0, 1)
  doc.tree('tree').create('', 0, value)
  doc.text('text').insert(0, 'hello')
  doc.text('text').mark(0, 2, 'link', value, { expand: 'both' })
  doc.text('text').mark(1, 3, 'comment', value, { many: true })
  return doc.commit()
}

const getters = (doc) => [
  doc.map('map').get('key'),
  doc.register('register').get(),
  doc.list('list').get(0),
  doc.movableList('movable').get(0),
  doc.tree('tree').get(doc.tree('tree').children()[0]),
]

const read = (doc) => [
  getters(doc),
  [doc.value(), doc.map('map').value(), doc.map('map').conflicts('key')],
  [doc.multiValue('multi'), doc.addWinsSet('set'), doc.list('list'), doc.movableList('movable')].map((one) =>
    one.values(),
  ),
  [doc.tree('tree').nodes(), doc.tree('tree').children(), doc.movableList('movable').nameAt(0)],
  [doc.text('text').spans(), doc.text('text').richText(), doc.text('text').anchorAt(0, 'after')],
  [doc.version(), doc.compactedAt, doc.settledAt, doc.encode()],
  patchesBetween(new Doc({ replica: 9 }), doc),
]

/** Gives `use` all that enters or leaves three replicas, and returns what they hold in the end. */
function run(use) {
  const [ann, ben] = [new Doc({ replica: 1 }), new Doc({ replica: 2 })]
  const undo = ann.undoStack()
  ann.on(({ patches }) => use(patches))
  const updates = [card('a'), card('b')].map((value) => {
    const update = write(ann, value)
    const buffer = Buffer.from(update)
    use([value, update, read(ann)])
    return buffer
  })
  // The second update has to wait for the first.
  for (const update of updates.toReversed()) use([ben.apply(update), update])
  undo.undo()
  const settled = ben.fork(3)
  settled.settle(settled.version())
  const bytes = Buffer.from(settled.encode())
  const docs = [ann, ben, Doc.decode(bytes, { replica: 3 })]
  use([bytes, docs.map(read)])
  return structuredClone(docs.map(read))
}

test('changing arguments, results and patches changes no replica', () => {
  const expected = run(() => undefined)
  expect(run(spoil)).toEqual(expected)
})

test.each([
  ['a nested field', (copy) => (copy.tags[0].name = 'y')],
  ['a byte', (copy) => copy.image[1]++],
  ['a further item', (copy) => copy.tags.push(1)],
  ['a missing field', (copy) => delete copy.title],
  ['a date', (copy) => (copy.tags[0] = new Date(0))],
  ['a cycle', (copy) => (copy.self = copy)],
])('get returns the same copy until that differs by %s', (_, change) => {
  const doc = new Doc({ replica: 1 })
  write(doc, card())
  const first = getters(doc)
  const expected = structuredClone(first)
  doc.transact(() => doc.map('map').set('other', 1))
  getters(doc).forEach((copy, at) => expect(copy).toBe(first[at]))
  first.forEach(change)
  expect(getters(doc)).toEqual(expected)
})

test('an object that is read, changed and set again makes a patch, and can be undone', () => {
  const doc = new Doc({ replica: 1 })
  const register = doc.register('card')
  doc.transact(() => register.set({ n: 0 }))
  const undo = doc.undoStack()
  const patches = []
  doc.on((change) => patches.push(...change.patches))
  const copy = register.get()
  register.set({ n: 1 })
  copy.n = 2
  doc.transact(() => register.set(copy))
  expect(patches).toMatchObject([{ before: { n: 0 }, after: { n: 2 } }])
  expect(register.get()).not.toBe(copy)
  undo.undo()
  expect(register.get()).toEqual({ n: 0 })
})

const firstNode = (doc) => doc.tree('tree').children()[0]
const stores = {
  map: (doc, value) => doc.map('map').set('key', value),
  register: (doc, value) => doc.register('register').set(value),
  multi: (doc, value) => doc.multiValue('multi').set(value),
  list: (doc, value) => doc.list('list').insert(0, [value]),
  movable: (doc, value) => doc.movableList('movable').set(0, value),
  tree: (doc, value) => doc.tree('tree').set(firstNode(doc), value),
  text: (doc, value) => doc.text('text').mark(0, 2, 'link', value),
}

test.each([
  ['map', (doc) => doc.map('map').get('key')],
  ['map', (doc) => doc.map('map').conflicts('key')[0]],
  ['map', (doc) => doc.map('map').value().key],
  ['register', (doc) => doc.register('register').get()],
  ['register', (doc) => doc.value().register],
  ['multi', (doc) => doc.multiValue('multi').values()[0]],
  ['multi', (doc) => doc.value().multi[0]],
  ['list', (doc) => doc.list('list').get(0)],
  ['list', (doc) => doc.list('list').values()[0]],
  ['list', (doc) => doc.value().list[0]],
  ['movable', (doc) => doc.movableList('movable').get(0)],
  ['movable', (doc) => doc.movableList('movable').values()[0]],
  ['tree', (doc) => doc.tree('tree').get(firstNode(doc))],
  ['tree', (doc) => doc.tree('tree').nodes()[0].value],
  ['tree', (doc) => doc.value().tree[0][1]],
  ['text', (doc) => doc.text('text').spans()[0].marks.get('link')],
  ['text', (doc) => doc.text('text').richText()[0].marks.get('link')],
])('within a change, an edit of a %s value survives %s, and counts only if it is stored', (kind, get) => {
  const doc = new Doc({ replica: 1 })
  write(doc, card())
  const undo = doc.undoStack()
  const patches = []
  doc.on((change) => patches.push(...change.patches))
  doc.transact(() => (get(doc).title = 'not stored'))
  expect(get(doc).title).toBe('a')
  doc.transact(() => {
    get(doc).title = 'edited'
    stores[kind](doc, get(doc))
  })
  expect(get(doc.fork(2)).title).toBe('edited')
  expect(patches).not.toEqual([])
  undo.undo()
  expect(get(doc).title).toBe('a')
})

test('within a change, a value serves as a template, and a list still finds an element that was stored elsewhere', () => {
  const doc = new Doc({ replica: 1 })
  const [map, todo] = [doc.map('map'), doc.list('todo')]
  doc.transact(() => {
    map.set('template', { tags: [] })
    for (const name of ['a', 'b']) {
      const copy = map.get('template')
      copy.tags.push(name)
      map.set(name, copy)
    }
    todo.push({ done: false })
    const [item] = todo.values()
    item.done = true
    doc.list('done').push(item)
    todo.delete(todo.values().indexOf(item))
  })
  expect(doc.value()).toEqual({
    map: { template: { tags: [] }, a: { tags: ['a'] }, b: { tags: ['b'] } },
    done: [{ done: true }],
  })
})

test.each([
  ['map', (doc) => doc.map('map').get('key')],
  ['register', (doc) => doc.register('register').get()],
  ['multi', (doc) => doc.multiValue('multi').values()[0]],
  ['movable', (doc) => doc.movableList('movable').get(0)],
  ['tree', (doc) => doc.tree('tree').get(firstNode(doc))],
])('a %s refuses a second copy of its value that lacks the edit of the first', (kind, get) => {
  const doc = new Doc({ replica: 1 })
  write(doc, card())
  stores[kind](doc, get(doc))
  get(doc).title = 'lost'
  const { events } = doc
  expect(() => stores[kind](doc, get(doc))).toThrow('stored without the edit')
  expect(() => doc.transact(() => stores[kind](doc, get(doc)))).toThrow('stored without the edit')
  expect(doc.events).toBe(events)
  stores[kind](doc, Object.assign(get(doc), { title: 'kept' }))
  expect(get(doc).title).toBe('kept')
})

test('a value whose copy was edited can still be stored elsewhere, and anywhere by the method of a program', () => {
  const map = new Doc({ replica: 1 }).map('map')
  map.set('template', { n: 0 })
  map.set('a', Object.assign(map.get('template'), { n: 1 }))
  map.set('b', map.get('template'))
  runningProgram.method = {}
  onTestFinished(() => void (runningProgram.method = undefined))
  map.set('template', map.get('template'))
  expect(map.keys().map((key) => map.get(key).n)).toEqual([1, 0, 0])
})
