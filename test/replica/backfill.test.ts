import { expect, test } from 'vitest'
import { latin1 } from '../../base/index.ts'
import type { Block } from '../../consensus/simplex/index.ts'
import { EntryBuilder } from '../../execution/index.ts'
import { Batches, makeBatch, viewsAllowed } from '../../src/replica/simplex/batches.ts'
import { Backfill } from '../../src/replica/simplex/backfill.ts'
import { nodeCrypto } from '../../src/disk/index.ts'

const clusterId = new Uint8Array(32).fill(7)
const batchOf = (salt: number) => makeBatch(new EntryBuilder().finish(0, 0), 70, salt, 1, nodeCrypto)
const [ordered, fresh] = [batchOf(1), batchOf(2)]
const hashOf = ({ batches, view }: Block): string => `${view}${batches.join()}`
const blockOf = (view: number, parentHash: string, ...batches: string[]) =>
  ({ view, parentView: view - 1, parentHash, batches }) as unknown as Block
const newBatches = () => new Batches(nodeCrypto, () => 'yes', { everyMs: undefined, now: () => 0 })

/** Blocks of the views from `first` to 50, of which that of view 45 has a batch. */
function chainFrom(first: number, parentHash = 'earlier'): Block[] {
  const blocks: Block[] = []
  for (let view = first; view <= 50; view++) {
    const parent = blocks.at(-1)
    blocks.push(blockOf(view, parent ? hashOf(parent) : parentHash, ...(view === 45 ? [ordered.id] : [])))
  }
  return blocks
}

/** A member whose log starts after view 50, and that has both batches. */
function member() {
  const asked: number[] = []
  const batches = newBatches()
  batches.setUnknownUpTo(50)
  batches.add(ordered)
  batches.add(fresh)
  const voterSet = { others: [2, 3, 4], epochs: { hashOf, clusterId } }
  const ended: unknown[] = []
  const own = { ordered: (id, _index, _view, isLost) => ended.push([id, isLost]) }
  const past = new Backfill({ batches, own, voterSet, outbox: { past: (to: number) => asked.push(to) } } as never)
  const tick = (isBusy = true) => past.tick({ view: 51, isBusy, chain: { delivered: { hash: '50' } } } as never)
  const judged = () => [ordered, fresh].map(({ id }) => batches.judge(blockOf(51, '50', id), new Set()))
  return { asked, batches, ended, judged, past, tick }
}

test('asks all others in turn while there is work, until one has told enough', () => {
  const { asked, judged, past, tick } = member()
  tick(false)
  expect(asked).toEqual([])
  tick()
  expect(past.receive(chainFrom(40))).toBe(true)
  expect(judged()).toEqual(['wait', 'wait'])
  tick()
  expect(past.receive(chainFrom(51 - viewsAllowed))).toBe(true)
  expect(judged()).toEqual(['never', 'yes'])
  tick()
  expect(asked).toEqual([2, 3])
})

test('fewer blocks are enough if they begin at the founding', () => {
  const { judged, past, tick } = member()
  tick()
  past.receive(chainFrom(40, latin1(clusterId)))
  expect(judged()).toEqual(['never', 'yes'])
})

test('blocks that do not lead to the final one are not believed', () => {
  const { judged, past, tick } = member()
  tick()
  const withoutBatch = chainFrom(10).map((block) => ({ ...block, batches: [] }))
  expect(past.receive(withoutBatch)).toBe(false)
  expect(past.receive(chainFrom(10).slice(0, -1))).toBe(false)
  expect(judged()).toEqual(['wait', 'wait'])
})

test('an answer that comes after the next state is of no use', () => {
  const { batches, past, tick } = member()
  tick()
  batches.setUnknownUpTo(60)
  past.receive(chainFrom(10))
  expect(batches.historyMissingUntil).toBe(60 + viewsAllowed)
})

test('what was not known is not known after a restart either', () => {
  const again = newBatches()
  again.restoreRecent(member().batches.recent)
  expect(again.historyMissingUntil).toBe(50 + viewsAllowed)
})

test('an own batch that was ordered before a transferred state ends with a lost outcome', () => {
  const { ended, past, tick } = member()
  tick()
  past.receive(chainFrom(1))
  expect(ended).toEqual([[ordered.id, true]])
})
