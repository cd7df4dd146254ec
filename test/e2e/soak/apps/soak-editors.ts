/**
 * Three clients that edit the document in the first argument, at the share of their full rate in the second.
 * Its text keeps its length, so only its history can grow.
 * The process reports the latest latencies on request, prints its result after SIGTERM, and dies if an edit fails.
 */
import { randomBytes, randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'nitrostate'

export interface EditorsResult {
  readonly edits: number
  readonly copies: readonly { readonly text: string; readonly counted: number }[]
}

const textLength = 4_000
/** Long enough that folds begin to discard history within the first minutes. */
const editLength = 200
const everyMs = 250 / Number(process.argv[3])
const timeoutMs = 60_000

const open = async () =>
  (await connect({ timeoutMs, connectTimeoutMs: timeoutMs })).store.doc(process.argv[2], { history: 'recent' })
const notes = [await open(), await open(), await open()]
const latenciesMs: number[] = []
let [edits, revision] = [0, 0]
let isStopping = false

async function edit(note: (typeof notes)[number]): Promise<void> {
  const startMs = performance.now()
  const receipt = note.change((doc) => {
    const body = doc.text('body')
    if (body.length > textLength) body.delete(randomInt(body.length - editLength), editLength)
    else body.insert(randomInt(body.length + 1), randomBytes(editLength / 2).toString('hex'))
    doc.counter('edits').add(1)
  })
  const committed = await receipt.anchored({ timeoutMs })
  latenciesMs.push(performance.now() - startMs)
  revision = Math.max(revision, committed.revision)
  edits++
}

process.on('message', () => process.send?.(latenciesMs.splice(0)))
process.once('SIGTERM', () => (isStopping = true))
console.log('ready')
await Promise.all(
  notes.map(async (note) => {
    while (!isStopping) await Promise.all([edit(note), sleep(everyMs * (0.5 + Math.random()))])
  }),
)
await Promise.all(notes.map((note) => note.reach(revision)))
const copies = notes.map((note) => ({
  text: note.text('body').toString(),
  counted: Number(note.counter('edits').value),
}))
process.stdout.write(`result ${JSON.stringify({ edits, copies })}\n`, () => process.exit(0))
