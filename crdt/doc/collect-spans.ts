/**
 * Converts spans of a document's event graph to the form that updates use: maximal spans in canonical order, each with
 * the local versions that it covers.
 */
import type { WireSpan } from '../codec/spans.ts'
import { orderSpans } from '../codec/spans.ts'
import type { CausalGraph, Span } from '../graph/graph.ts'
import type { GraphSnapshot } from '../graph/snapshot.ts'
import type { Dot } from '../kernel/dot.ts'
import { compareDots } from '../kernel/dot.ts'

/** Local versions `[lv, lv + length)`. */
export interface Piece {
  readonly lv: number
  readonly length: number
}

export interface LocalSpan extends WireSpan {
  length: number
  readonly pieces: Piece[]
}

/** The dots of a frontier, ascending. */
export function dotsOf(graph: CausalGraph, lvs: readonly number[]): Dot[] {
  // All discarded events count as one parent locally. On the wire, that parent is the heads of the compaction frontier.
  if ((lvs[0] as number) < graph.base) return [...(graph.ground as GraphSnapshot).heads]
  if (lvs.length === 1) return [graph.dotOf(lvs[0] as number)]
  return lvs.map((lv) => graph.dotOf(lv)).sort(compareDots)
}

/** Joins spans that belong together and puts them in the canonical order. Parents must be given before their children. */
export function collectSpans(graph: CausalGraph, spans: Iterable<Span>): LocalSpan[] {
  const latest = new Map<number, LocalSpan>()
  const all: LocalSpan[] = []
  for (const { rid, seq, length, lv, parents } of spans) {
    const before = latest.get(rid)
    const [parent] = parents
    const goesOn =
      before !== undefined && parents.length === 1 && parent !== undefined && graph.lvOf(rid, seq - 1) === parent
    if (goesOn) {
      before.length += length
      before.pieces.push({ lv, length })
    } else {
      const span = { rid, seq, length, parents: dotsOf(graph, parents), pieces: [{ lv, length }] }
      latest.set(rid, span)
      all.push(span)
    }
  }
  return all.length > 1 ? orderSpans(all) : all
}
