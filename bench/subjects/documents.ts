/**
 * Micro-benchmarks of documents: applying merges in the state machine, and computing, verifying and applying a fold
 * (compaction).
 */
import { utf8 } from '../../base/index.ts'
import type { ByteWriter } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { encodeCommand, encodeFoldArgs, encodeMergeArgs } from '../../execution/index.ts'
import { compareFold, foldDocument } from '../../src/documents/fold.ts'
import type { Measure, Subject } from '../harness/measure.ts'
import { MemoryMachine, entryOf } from './memory-machine.ts'

const commandsPerEntry = 256
/** One document for each client of the cluster benchmarks. */
const documents = 1_000
const foldEdits = 1_000
const wallMs = (): number => 1_700_000_000_000

/** Merges, comparable with `apply.put`, and folds of a document that was typed letter by letter. */
export const documentsSubject: Subject = {
  name: 'documents',
  async run(measure) {
    await merges(measure)
    await folds(measure)
  },
}

async function merges(measure: Measure): Promise<void> {
  const fixture = new MemoryMachine()
  const writers = Array.from({ length: documents }, (_, at) => new Doc({ replica: at + 1, wallMs }))
  let next = 0
  const merge = (writer: ByteWriter): void => {
    const at = next++ % documents
    mergeCommand(writer, utf8(`document-${at}`), writers[at] as Doc)
  }
  let entry: Uint8Array | undefined
  await measure({
    name: `documents.merge/documents=${documents},commands=${commandsPerEntry}`,
    ops: commandsPerEntry,
    before: () => void (entry = entryOf(commandsPerEntry, merge)),
    run() {
      if (entry !== undefined) fixture.apply(entry)
    },
    after: () => fixture.flushWhenFull(),
  })
}

/** Encodes a merge command that appends one letter. */
function mergeCommand(writer: ByteWriter, key: Uint8Array, doc: Doc): void {
  const args = encodeMergeArgs({ key, created: 0, fresh: 1, only: 0, lease: 0, update: appendLetter(doc) })
  encodeCommand(writer, { program: 'nitro documents', method: 'merge', args })
}

/** Appends one letter and returns the update. */
function appendLetter(doc: Doc): Uint8Array {
  const text = doc.text('body')
  text.insert(text.length, 'a')
  return doc.commit() as Uint8Array
}

async function folds(measure: Measure): Promise<void> {
  const writer = new Doc({ replica: 1, wallMs })
  for (let edit = 0; edit < 10 * foldEdits; edit++) appendLetter(writer)
  const base = writer.encode()
  const updates = Array.from({ length: foldEdits }, () => appendLetter(writer))
  const how = { keepBytes: 256 << 10 }
  const folded = foldDocument(base, updates, how).document
  const name = `edits=${foldEdits},before=${10 * foldEdits}`
  await measure({ name: `documents.fold/${name}`, ops: 1, run: () => void foldDocument(base, updates, how) })
  await measure({
    name: `documents.compare/${name}`,
    ops: 1,
    run() {
      if (compareFold(base, updates, folded) !== undefined) throw new Error('a fold differs')
    },
  })
  await appliedFolds(measure, folded)
}

/** Measures how the state machine checks a new base and replaces the old one. It decodes neither. */
async function appliedFolds(measure: Measure, document: Uint8Array): Promise<void> {
  const fixture = new MemoryMachine()
  const key = utf8('document')
  fixture.apply(entryOf(1, (writer) => mergeCommand(writer, key, new Doc({ replica: 2, wallMs }))))
  const created = fixture.machine.revision
  let entry: Uint8Array | undefined
  await measure({
    name: `documents.apply-fold/bytes=${document.length}`,
    ops: 1,
    before() {
      const args = encodeFoldArgs({ key, created, upTo: fixture.machine.revision, document })
      entry = entryOf(1, (writer) => encodeCommand(writer, { program: 'nitro documents', method: 'fold', args }))
    },
    run() {
      if (entry !== undefined) fixture.apply(entry)
    },
    after: () => fixture.flushWhenFull(),
  })
}
