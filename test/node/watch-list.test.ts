import { expect, test } from 'vitest'
import { text } from '../../base/index.ts'
import { documentBounds } from '../../execution/index.ts'
import { openNode } from '../../src/node/index.ts'
import { watchList } from '../../src/node/admin/watch-list.ts'
import type { OpenWatch } from '../../src/replica/index.ts'

function watchOf(behind: number, [start, end]: readonly [string, string?] = ['a']): OpenWatch {
  return { outlet: {}, caller: 'owner', spec: { start, end }, behind, isSlow: behind > 90 } as OpenWatch
}

test('of many watches those are listed that are furthest behind, and all are counted', () => {
  const all = Array.from({ length: 100 }, (_, at) => watchOf((at * 37) % 100))
  const { count, slow, watches } = watchList(all, 3)
  expect([count, slow, watches.map(({ behind }) => behind)]).toEqual([100, 9, [99, 98, 97]])
})

test("internal watches do not crowd out a user's", () => {
  const internal = Array.from({ length: 20 }, () => watchOf(0, ['\0nshop/', '\0nshop0']))
  expect(watchList([...internal, watchOf(0)], 3).watches.map(({ start }) => text(start))).toContain('a')
})

test('documents are told by their names, and long keys are cut', () => {
  const { watches } = watchList([watchOf(1, documentBounds('notes/7')), watchOf(0, ['k'.repeat(600)])])
  expect(watches.map(({ of, start, end }) => [of, text(start), text(end)])).toEqual([
    ['documents', 'notes/7', 'notes/7\0'],
    ['keys', 'k'.repeat(512), ''],
  ])
})

test('a watch that nobody reads falls behind, and one that was closed is gone', async () => {
  await using node = await openNode({ name: 'n1' })
  await node.ready()
  const [unread, idle] = [node.store.watch({ key: 'large' }), node.store.watch({ key: 'idle' })]
  await Promise.all([unread.opened, idle.opened])
  while ((await node.admin.watches()).slow === 0) await node.store.put('large', new Uint8Array(500_000))
  const behind = async (): Promise<number[]> => (await node.admin.watches()).watches.map((one) => one.behind)
  const [before = 0] = await behind()
  await node.store.put('other', '')
  await node.store.get('other')
  expect(await behind()).toEqual([before + 1, 0])
  await unread.return?.()
  expect(await node.admin.watches()).toMatchObject({ count: 1, slow: 0 })
})
