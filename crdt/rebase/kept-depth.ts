/** Of two concurrent moves of an element the deeper event wins. A graph counts depths from its snapshot, so folds keep the depth of that. */
import { ByteWriter } from '../../base/index.ts'
import { dotsOf } from '../doc/collect-spans.ts'
import type { DocState } from '../doc/state.ts'
import { keepInSnapshot, readFromSnapshot } from './reserved.ts'
import { isSame } from './run-list.ts'

const key = 'depth'

/** What must be added to the graph's depths. Undefined if the last compaction has not continued what folds keep. */
export function depthOffsetOf(state: DocState): number | undefined {
  const { ground, base } = state.graph
  return readFromSnapshot(state, key, (reader) => {
    const [head, depth] = [{ rid: reader.uint(), seq: reader.uint() }, reader.uint()]
    return depth < 2 ** 48 && ground?.heads.some((one) => isSame(one, head)) === true ? depth - base : undefined
  })
}

/** Puts the depth of the next event into the state from which a snapshot is written, with one head of that snapshot. */
export function keepDepth(then: DocState): void {
  const { graph } = then
  const [head] = dotsOf(graph, graph.frontier)
  if (head === undefined) return
  const depth = graph.frontier.reduce((most, lv) => Math.max(most, graph.depthOf(lv) + 1), 0)
  const writer = new ByteWriter()
  for (const value of [head.rid, head.seq, depth + (depthOffsetOf(then) ?? 0)]) writer.uint(value)
  keepInSnapshot(then, key, writer.take())
}
