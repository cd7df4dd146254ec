/** An embedded node never runs two slow callbacks of the application in one turn of the event loop. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { openNode } from '../../src/index.ts'
import { countedLoop } from '../support/counted-loop.ts'

const eight = Array.from('01234567')
const slowMs = 30
let loop, node, store, seen

beforeEach(async () => {
  loop = countedLoop()
  node = await openNode({ ports: { clock: loop.clock, scheduler: loop.scheduler } })
  await node.ready()
  store = node.store
  seen = []
  await Promise.all(eight.map((id) => store.put(`k/${id}`, id)))
})
afterEach(() => node.close())

function compute(id) {
  loop.compute(slowMs)
  return seen.push(id)
}
const each = (call) => Promise.all(eight.map((id) => call(id).then(() => compute(id))))
const barrier = () => store.put('other', '')

const callers = {
  'results of puts': () => each((id) => store.put(id, id)),
  'results of reads': () => each((id) => store.get(id)),
  errors: () => each(() => node.leases.revoke(12345).catch(() => {})),
  'committed reads in a loop': async () => {
    for (const id of eight) compute((await store.get(`k/${id}`, { consistency: 'committed' })).text())
  },
  'entries of a page': async () => {
    for await (const entry of store.entries({ prefix: 'k/' })) compute(entry.text())
  },
  'revisions in the backlog of a watch': async () => {
    for await (const { events } of store.watch({ prefix: 'k/', fromRevision: 1 })) {
      if (compute(events[0].entry.text()) === 8) break
    }
  },
  'watches of one key': async () => {
    const watches = eight.map(() => store.watch({ key: 'other' }))
    await Promise.all(watches.map(({ opened }) => opened))
    await Promise.all([each((id) => watches[id].next()), barrier()])
  },
  'observers of an election': async () => {
    const observers = eight.map(() => node.sync.observe('e'))
    await Promise.all(observers.map((one) => one.next()))
    await Promise.all([each((id) => observers[id].next()), node.sync.leader('e')])
  },
  'grants of locks': async () => {
    const held = await Promise.all(eight.map((id) => node.sync.lock(id)))
    // Different locks have no order.
    const granted = Promise.all(eight.map((id) => node.sync.lock(id).then(() => compute(String(seen.length)))))
    await barrier()
    await Promise.all([granted, ...held.map((lock) => lock[Symbol.asyncDispose]())])
  },
  'assigned items': () =>
    new Promise((done) => {
      node.sync.assign({ group: 'g', items: eight }, () => compute(String(seen.length)) === 8 && done())
    }),
}

test.each(Object.keys(callers))('%s come in order, in turns of their own', async (name) => {
  await callers[name]()
  expect(seen).toEqual(eight)
  expect(loop.longestMs).toBe(slowMs)
})

test('a mirror paces its schema and its listeners, and shows a transaction whole', async () => {
  const sizes = new Set()
  const look = () => {
    sizes.add(mirror.size)
    return compute('')
  }
  const schema = { '~standard': { version: 1, vendor: 'test', validate: (value) => look() && { value } } }
  const mirror = await store.collection('m/', { schema }).mirror()
  const notified = new Promise((done) => eight.map((id) => mirror.subscribe(() => look() && id === '7' && done())))
  await store
    .txn()
    .then(...eight.map((id) => store.collection('m/').op.put(id, 1)))
    .commit()
  await notified
  expect([...sizes]).toEqual([0, 8])
  expect(loop.longestMs).toBe(slowMs)
})

test('a loop over a watch that throws ends only that watch', async () => {
  const loopOver = async () => {
    for await (const { events } of store.watch({ prefix: 'k/', fromRevision: 1 })) JSON.parse(events[0].keyText())
  }
  await expect(loopOver()).rejects.toThrow(SyntaxError)
  await callers['watches of one key']()
  expect(seen).toEqual(eight)
})
