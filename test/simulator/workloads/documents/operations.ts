/**
 * The operations of the simulator's document workload: edit, read, reopen, delete and so on. A new kind needs a {@link
 * DocumentOperation} here, and its name in the list at the end.
 */
import { fromLatin1, isNitroError, utf8 } from '../../../../base/index.ts'
import { Doc } from '../../../../crdt/index.ts'
import { encodeMergeArgs } from '../../../../execution/index.ts'
import type { DocumentChanges, LiveDocument } from '../../../../src/api/index.ts'
import { markChange } from '../../checkers/documents/change-markers.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { documentNames } from './writer.ts'
import type { DocumentWriter } from './writer.ts'

export interface DocumentOperation {
  /** How often the operation is chosen, relative to the others. */
  readonly weight: number
  /**
   * Runs the operation once. Resolves when it has ended, with or without success. Throws only for bugs in the
   * simulator.
   */
  run(writer: DocumentWriter): Promise<void>
}

type Edit = (doc: DocumentChanges, change: string, random: SeededRandom) => void

/** Where words begin, and the end. */
function wordStarts(text: string): number[] {
  const starts = [0]
  for (let at = text.indexOf(' '); at >= 0; at = text.indexOf(' ', at + 1)) starts.push(at + 1)
  return starts
}

const position = (random: SeededRandom, length: number): number => Math.floor(random.between(0, length))

const write: Edit = (doc, change, random) => {
  const body = doc.text('body')
  body.insert(random.pick(wordStarts(body.toString())), `${change} `)
}

const deleteWord: Edit = (doc, _change, random) => {
  const body = doc.text('body')
  const starts = wordStarts(body.toString())
  const word = position(random, starts.length - 1)
  const from = starts[word]
  const to = starts[word + 1]
  if (from !== undefined && to !== undefined) body.delete(from, to - from)
}

const mark: Edit = (doc, change, random) => {
  const body = doc.text('body')
  const from = random.pick(wordStarts(body.toString()))
  const to = body.length
  if (from < to) body.mark(from, to, random.pick(['bold', 'link']), random.chance(0.7) ? change : null)
}

const list: Edit = (doc, change, random) => {
  const items = doc.list('items')
  if (items.length > 0 && random.chance(0.3)) items.delete(position(random, items.length))
  else items.insert(position(random, items.length + 1), [change])
}

const order: Edit = (doc, change, random) => {
  const tasks = doc.movableList('tasks')
  const { length } = tasks
  const lot = random.between(0, 1)
  if (length === 0 || lot < 0.4) tasks.insert(position(random, length + 1), [change])
  else if (lot < 0.6) tasks.delete(position(random, length))
  else tasks.move(position(random, length), position(random, length))
}

const set: Edit = (doc, change, random) => {
  const lot = random.between(0, 1)
  if (lot < 0.4) doc.map('settings').set(random.pick(['color', 'size', 'font']), change)
  else if (lot < 0.5) doc.map('settings').delete(random.pick(['color', 'size', 'font']))
  else if (lot < 0.7) doc.register('state').set(change)
  else if (lot < 0.9) doc.addWinsSet('tags').add(random.pick(['old', 'new', 'blue']))
  else doc.addWinsSet('tags').remove(random.pick(['old', 'new', 'blue']))
}

const edits: readonly Edit[] = [write, write, write, deleteWord, mark, list, order, order, set]

/** Opens a random document and, if that succeeds, calls `run` with it. */
async function withDocument(
  writer: DocumentWriter,
  run: (handle: LiveDocument) => Promise<void> | void,
): Promise<void> {
  const handle = await writer.open(writer.world.random.pick(documentNames))
  if (handle !== undefined) await run(handle)
}

const change: DocumentOperation = {
  weight: 30,
  run: (writer) =>
    withDocument(writer, (handle) => {
      const { random } = writer.world
      const chosen = Array.from({ length: 1 + position(random, 3) }, () => random.pick(edits))
      writer.change(handle, (doc, number) => {
        for (const edit of new Set(chosen)) edit(doc, number, random)
      })
    }),
}

const exclusive: DocumentOperation = {
  weight: 2,
  run: (writer) =>
    withDocument(writer, async (handle) => {
      const { name: by, world } = writer
      const number = writer.number()
      const run = (doc: DocumentChanges): void => {
        doc.fence('register', 'state')
        doc.register('state').set(number)
        markChange(doc, number)
      }
      const done = await writer.attempt(() => handle.exclusive(run, { timeoutMs: 4_000 }))
      if (done === undefined) return
      world.coverage.hit('document: changed alone')
      world.tell({ kind: 'change anchored', by, document: handle.key, created: handle.createRevision, change: number })
    }),
}

const read: DocumentOperation = {
  weight: 2,
  run: (writer) =>
    withDocument(writer, async (handle) => {
      const reading = await writer.attempt(() => handle.read({ timeoutMs: 4_000 }))
      const { once } = writer.world.checkers
      if (reading !== undefined) once.check(`${handle.key} at ${reading.revision}, as ${writer.name} read it`, reading)
      once.check(`${handle.key} as ${writer.name} has it`, handle)
    }),
}

const reopen: DocumentOperation = {
  weight: 2,
  run: (writer) => writer.close(writer.world.random.pick(documentNames)),
}

const forget: DocumentOperation = {
  weight: 1,
  async run(writer) {
    const { world, connection } = writer
    const document = world.random.pick(documentNames)
    const done = await writer.attempt(() => connection.store.forgetDoc(document, { timeoutMs: 4_000 }))
    if (done !== undefined) world.coverage.hit('document: history forgotten on request')
  },
}

const remove: DocumentOperation = {
  weight: 0.5,
  async run(writer) {
    const { world, connection } = writer
    const document = world.random.pick(documentNames)
    const done = await writer.attempt(() => connection.store.deleteDoc(document, { timeoutMs: 4_000 }))
    if (done?.deleted === true) world.coverage.hit('document: deleted')
  },
}

/**
 * Bypasses the client library and sends a change before the one that it depends on. The log must refuse it until it has
 * the first.
 */
const outOfOrder: DocumentOperation = {
  weight: 1,
  async run(writer) {
    const { connection, world } = writer
    const document = world.random.pick(documentNames)
    const doc = new Doc({ replica: world.random.u32() })
    const [first, second] = [0, 1].map(() => doc.transact(() => markChange(doc, writer.number())))
    const send = async (update: Uint8Array = fromLatin1('')): Promise<boolean> => {
      const args = encodeMergeArgs({ key: utf8(document), created: 0, fresh: 0, only: 0, lease: 0, update })
      try {
        await connection.engine.command('nitro documents', 'merge', args, { timeoutMs: 4_000 })
        return true
      } catch (error) {
        if (!isNitroError(error)) throw error
        if (error.code === 'PastMissing') world.coverage.hit('document: past missing')
        return false
      }
    }
    if (!(await send(second)) && (await send(first))) await send(second)
  },
}

export const documentOperations: readonly DocumentOperation[] = [
  change,
  exclusive,
  read,
  reopen,
  forget,
  remove,
  outOfOrder,
]
