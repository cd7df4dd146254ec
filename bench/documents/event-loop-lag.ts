/**
 * Measures a node's event loop lag over the life of a large document: the text grows close to its size limit, is folded
 * (compacted) and opened, has its history dropped, and is deleted.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { DocumentChanges } from '../../src/api/index.ts'
import { serverEnvironment, serverFlags } from '../../src/cli/index.ts'
import { connect } from '../../src/client/index.ts'
import type { Client } from '../../src/client/index.ts'
import { freePorts } from '../cluster/process.ts'
import { seededRandom } from '../harness/random.ts'

const words = 'some scattered words '
const changes = 1_000
const editsOfChange = 15
const editsAtOnce = 5_000

/**
 * Returns, for each round, the longest lag in ms during each phase. The phase of plain puts is the machine's baseline.
 */
export async function measureLags(directory: string, rounds: number): Promise<Map<string, number>[]> {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  const program = fileURLToPath(new URL('./lag-node.js', import.meta.url))
  const node = fork(program, [directory, address], { execArgv: [...serverFlags], env: serverEnvironment(process.env) })
  const ended = once(node, 'exit')
  const nextReport = async (): Promise<number> => {
    const [ms] = (await Promise.race([once(node, 'message'), ended])) as [number]
    if (node.exitCode !== null || node.signalCode !== null) throw new Error('the node has ended')
    return ms
  }
  const longest = (): Promise<number> => (node.send(''), nextReport())
  try {
    await nextReport()
    await using client = await connect({ endpoints: [address] })
    const all: Map<string, number>[] = []
    // The first round warms up the JIT, and is discarded.
    for (let round = 0; round <= rounds; round++) {
      const lags = new Map<string, number>()
      for await (const done of documentPhases(client, `held/${round}`)) lags.set(done, await longest())
      if (round > 0) all.push(lags)
    }
    return all
  } finally {
    if (node.connected) node.disconnect()
    await ended
  }
}

async function* documentPhases({ store }: Client, key: string): AsyncGenerator<string> {
  for (let at = 0; at < changes; at++) await store.put(`${key}/${at}`, words.repeat(editsOfChange))
  yield 'puts'
  const random = seededRandom(1)
  const edit = (edits: number) => (doc: DocumentChanges) => {
    const text = doc.text('body')
    for (let left = edits; left > 0; left--) text.insert(random.u32() % (text.length + 1), words)
  }
  const note = await store.doc(key)
  for (let at = 0; at < changes; at++) await note.change(edit(editsOfChange)).anchored()
  yield 'changes and folds'
  await note.change(edit(editsAtOnce)).anchored()
  yield `a change of ${editsAtOnce} edits`
  await note.close()
  await (await store.doc(key)).close()
  yield 'opening'
  await store.forgetDoc(key)
  yield 'forgetting'
  await store.deleteDoc(key)
  yield 'deleting'
}
