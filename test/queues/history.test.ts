/** What watches and past reads notice of busy queues and programs, whose keys have a short history. */
import { expect, test } from 'vitest'
import { rangeHistory } from '../../src/cli/range-history.ts'
import { defineProgram } from '../../src/index.ts'
import { cluster } from '../../src/testing/index.ts'

const counter = defineProgram({
  name: 'counter',
  version: 1,
  shortHistory: ['counter/'],
  methods: {
    set(tx, value: string) {
      tx.put('counter/value', value)
      tx.emit('counter/told', value)
    },
  },
})

async function begin() {
  const world = cluster(3, { seed: 1, programs: [counter] })
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const node = world.node('n1')
  await world.answer(node.admin.configure({ historyRevisions: 20, historyBytes: 32_000 }))
  const { revision } = await world.answer(node.store.put('config', 'old'))
  await world.answer(node.store.put('config', 'new'))
  const firstBatch = async (options) => {
    await using watch = world.node('n2').store.watch(options)
    for await (const batch of watch) if (batch.events.length > 0) return batch
  }
  return { world, node, revision, firstBatch }
}

test('a watch of an ordinary key, or of all keys, resumes after many jobs', async () => {
  const { world, node, revision, firstBatch } = await begin()
  const queue = node.queue('q')
  let done = 0
  const worker = queue.work(() => void done++)
  // One job at a time, so that each also wakes the worker.
  for (let job = 1; job <= 60; job++) {
    await world.answer(queue.add(job))
    await world.run(100)
  }
  await world.answer(worker.close())
  expect(done).toBe(60)
  for (const range of [{ key: 'config' }, { prefix: '' }]) {
    const batch = await world.answer(firstBatch({ ...range, fromRevision: revision + 1 }))
    expect(batch.events.map(({ entry }) => entry.text())).toEqual(['new'])
  }
  expect((await world.answer(node.admin.usage())).historyBytes).toBeLessThan(32_000)
})

test('watches of a program see every change and survive a short break, and a long one ends them', async () => {
  const { world, node, revision, firstBatch } = await begin()
  const seen = []
  const live = world.node('n3').store.watch({ prefix: 'counter/', prev: true })
  await world.answer(live.opened)
  const reading = (async () => {
    for await (const { events } of live)
      seen.push(events.map(({ entry, previous }) => [entry.text(), previous?.text()]))
  })()
  for (let n = 0; n < 60; n++) {
    await world.answer(node.programs.call('counter', 'set', `${n}`))
    await world.run(100)
  }
  live.close()
  await world.answer(reading)
  expect(seen).toEqual(
    Array.from({ length: 60 }, (_, n) => [
      [`${n}`, n === 0 ? undefined : `${n - 1}`],
      [`${n}`, undefined],
    ]),
  )

  const recent = revision + 55
  expect((await world.answer(firstBatch({ prefix: 'counter/', fromRevision: recent }))).revision).toBe(recent)
  const resumed = [{ key: 'counter/told' }, { prefix: '' }, { key: 'config' }].map((range) =>
    firstBatch({ ...range, fromRevision: revision }).then(
      (batch) => batch.revision,
      (error) => error.message,
    ),
  )
  const refusal = expect.stringContaining('keys with a short history')
  expect(await world.answer(Promise.all(resumed))).toEqual([refusal, refusal, revision])
  await expect(world.answer(node.store.get('counter/value', { revision: revision + 2 }))).rejects.toThrow(
    'short history',
  )

  const listing = { prefix: '', revision: undefined, limit: 100, onlyDeletes: false, timeoutMs: 5_000 }
  expect((await world.answer(rangeHistory(node.store, listing))).isShort).toBe(true)
})
