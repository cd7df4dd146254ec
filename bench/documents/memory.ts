/**
 * The child process that measures the memory of idle documents: `memory.js fill|start DIRECTORY DOCUMENTS`. `fill`
 * creates the documents and waits until all are folded (compacted). `start` opens a node on the directory and prints
 * its memory.
 */
import { utf8 } from '../../base/index.ts'
import type { Metrics } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { DocumentLog } from '../../src/documents/log.ts'
import { openNode } from '../../src/node/index.ts'
import { memory } from '../million/parts.ts'
import type { Memory } from '../million/parts.ts'

const inFlight = 1_000
const letters = 'a document at rest '.repeat(10)
const startTimeoutMs = 600_000
/** Memory has settled once it falls by less than this between two samples. */
const settledBytes = 2_000_000

const [part, dataDir = '', count = '0'] = process.argv.slice(2)
let unfolded = Infinity
const metrics: Metrics = {
  add: () => undefined,
  observe: () => undefined,
  set: (name, value) => {
    if (name === 'nitrostate_documents_updates') unfolded = value
  },
}

const node = await openNode({ dataDir, metrics })
await node.ready({ timeoutMs: startTimeoutMs })
if (part === 'fill') await fill(Number(count))
else process.stdout.write(JSON.stringify(await memoryAtRest()))
await node.close()

/** Waits until memory has settled. Node takes several seconds to return startup memory to the system. */
async function memoryAtRest(): Promise<Memory> {
  let present = await memory()
  for (let before = Infinity; present.residentBytes < before - settledBytes;) {
    await new Promise((resolve) => setTimeout(resolve, 12_000))
    before = present.residentBytes
    present = await memory()
  }
  return present
}

async function fill(documents: number): Promise<void> {
  const log = new DocumentLog(node.engine)
  let next = 0
  const worker = async (): Promise<void> => {
    while (next < documents) {
      const at = next++
      const doc = new Doc({ replica: at + 1 })
      doc.text('body').insert(0, letters)
      const update = doc.commit() as Uint8Array
      const options = { timeoutMs: startTimeoutMs }
      await log.merge({ key: utf8(`notes/${at}`), created: 0, fresh: doc.events, only: 0, lease: 0, update }, options)
    }
  }
  await Promise.all(Array.from({ length: inFlight }, worker))
  process.stderr.write(`${documents} documents are there; they are folded after a quiet minute\n`)
  unfolded = Infinity
  for (let reported = Infinity; unfolded > 0;) {
    await new Promise((resolve) => setTimeout(resolve, 1_000))
    if (unfolded < reported - documents / 10) process.stderr.write(`${(reported = unfolded)} to fold\n`)
  }
}
