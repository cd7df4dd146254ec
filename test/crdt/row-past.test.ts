import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { RowPast } from '../../crdt/doc/causal-past.ts'
import { emptyHistory, historySteps, playHistory } from './histories.ts'

test('the past of a row is that of its parents, however few vectors are kept', async () => {
  await fc.assert(
    fc.property(historySteps({ maxLength: 24 }), fc.constantFrom(0, 3, 1_000), (steps, keptCounts) => {
      const { graph } = playHistory(steps, emptyHistory())
      const past = new RowPast(graph, keptCounts)
      for (const { rid, seq, length, parents } of graph.spans(0, graph.length)) {
        const dots = parents.map((lv) => graph.dotOf(lv))
        past.enter({ rid, seq, length, parents: dots }, 0, parents, false)
        past.at(seq)
        for (let lv = 0; lv < graph.length; lv++) {
          const dot = graph.dotOf(lv)
          const isBefore = dot.rid === rid ? dot.seq < seq : graph.includes(parents, lv)
          expect(past.covers(dot.rid, dot.seq)).toBe(isBefore)
        }
      }
    }),
  )
})

test('a history that is read from its start needs no walk over the graph', async () => {
  await fc.assert(
    fc.property(historySteps({ maxLength: 24 }), (steps) => {
      const { graph } = playHistory(steps, emptyHistory())
      const walks = vi.spyOn(graph, 'versionVector')
      const past = new RowPast(graph)
      for (const { rid, seq, length, parents } of graph.spans(0, graph.length)) {
        const dots = parents.map((lv) => graph.dotOf(lv))
        past.enter({ rid, seq, length, parents: dots }, 0, parents, false)
      }
      expect(walks).not.toHaveBeenCalled()
    }),
  )
})
