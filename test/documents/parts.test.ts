/** Documents in parts in whole clusters under virtual time: sent, watched, folded and read. */
import { describe, expect, test } from 'vitest'
import { NitroError, equalBytes, fromLatin1, utf8 } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { documentBounds, encodeFoldPartArgs } from '../../execution/index.ts'
import { DocumentLog, openState } from '../../src/documents/log.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

const key = utf8('a')
const partSizes = { wholeBytes: 100, partBytes: 100 }
const folds = { updateBytes: 1 << 20, quietMs: 2_000, againMs: 500, keepBytes: 256 << 10, partSizes }

async function formed(consensus = 'raft', options = {}) {
  const world = cluster(consensus === 'bft' ? 4 : 3, { seed: 1, consensus, folds, ...options })
  world.startAll()
  const isOn = (name) => world.node(name)?.status().active.includes('flag 16') === true
  expect(await world.until(() => world.names.every(isOn), 20_000)).toBe(true)
  const client = await world.answer(world.client('ann').connect())
  const doc = new Doc({ replica: 7 })
  const log = new DocumentLog(client.engine, 64)
  const change = (run) => ({ key, created: 0, fresh: 0, only: 0, lease: 0, update: doc.transact(run) })
  const typed = (text) => change(() => doc.text('body').insert(0, text))
  const read = async (from = log) =>
    openState(await world.answer(from.read('a', 0)), { replica: 0 })
      .text('body')
      .toString()
  const failure = (promise) =>
    world.answer(
      promise.then(
        () => undefined,
        (error) => error,
      ),
    )
  return { world, client, doc, log, change, typed, read, failure }
}

/** An engine that calls `before` ahead of each request. */
const intercepted = (engine, before) => ({
  command: async (...args) => (await before(args[1]), engine.command(...args)),
  query: async (...args) => (await before(args[1]), engine.query(...args)),
  watch: (...args) => engine.watch(...args),
})

describe.each(['raft', 'bft'])('on %s', (consensus) => {
  test('a long update reaches an open document, and is folded into a base in parts', async () => {
    const { world, client, log, typed, read } = await formed(consensus)
    const other = await world.answer(client.store.doc('a'))
    const text = 'x'.repeat(500)
    await world.answer(log.merge(typed(text)))
    expect(await world.until(() => other.text('body').toString() === text, 1_000)).toBe(true)
    await world.run(6_000)
    const { base, updates } = await world.answer(log.read('a', 0))
    expect([base.document.length > 500, updates]).toEqual([true, []])
    await world.answer(log.merge(typed('more ')))
    world.crash(world.names[0])
    world.start(world.names[0])
    expect(await world.until(() => world.converged(), 20_000)).toBe(true)
    expect([await read(), other.text('body').toString()]).toEqual([`more ${text}`, `more ${text}`])
    expect(world.violations.found).toEqual([])
  })

  test('a client cannot send the part of a fold', async () => {
    const { client, failure } = await formed(consensus)
    const args = encodeFoldPartArgs({ key, created: 1, upTo: 1, totalBytes: 1, index: 0, part: key })
    expect(await failure(client.engine.command('nitro documents', 'foldPart', args))).toMatchObject({
      code: 'InvalidArgument',
    })
  })
})

test('a watch of a client that knows no parts ends with UnsupportedFormat, and only that of this document', async () => {
  const { world, client, log, typed } = await formed()
  const ends = []
  for (const name of ['a', 'b']) {
    const [start, end] = documentBounds(name).map(fromLatin1)
    const filters = { puts: true, deletes: true, emits: false, previous: false, creditBytes: 1 << 20, progressMs: 0 }
    const listener = {
      opened() {},
      progress() {},
      delivered: () => ends.push('an event'),
      ended: ({ code }) => ends.push(`${name} ${code}`),
    }
    client.engine.watch({ range: { start, end }, fromRevision: 1, ...filters }, listener)
  }
  await world.answer(log.merge(typed('x'.repeat(100))))
  await world.run(500)
  expect(ends).toEqual(['a UnsupportedFormat'])
})

test('an upload that fails halfway changes nothing, and leaves nothing behind', async () => {
  const { world, client, typed, read, failure } = await formed()
  let parts = 0
  const engine = intercepted(client.engine, (method) => {
    if (method === 'part' && ++parts === 3) throw new NitroError('Timeout', 'the network is gone')
  })
  const error = await failure(new DocumentLog(engine, 64).merge(typed('x'.repeat(500))))
  expect(error).toMatchObject({ code: 'Timeout', executed: 'no' })
  await world.run(100)
  expect([await read(), (await world.answer(client.admin.usage())).bytes]).toEqual(['', 0])
})

test('a read begins again if a fold takes its parts away', async () => {
  const { world, client, log, typed, read } = await formed()
  await world.answer(log.merge(typed('x'.repeat(500))))
  const methods = []
  const engine = intercepted(client.engine, async (method) => {
    if (methods.push(method) === 3) await client.store.forgetDoc('a')
  })
  expect(await read(new DocumentLog(engine))).toBe('x'.repeat(500))
  expect(methods).toEqual(['read', 'outline', 'parts', 'outline', 'parts'])
})

test('a document at its limit is compacted once before a change is refused, and takes it after a deletion', async () => {
  const { world, client, doc, change, typed, failure } = await formed('raft', { folds: undefined })
  await world.answer(client.admin.configure({ documentBytes: 1 << 20 }))
  const log = new DocumentLog(client.engine)
  const outcomes = async (args) => {
    const codes = []
    do {
      const error = await failure(log.merge(args))
      codes.push(error === undefined ? 'ok' : `${error.code} ${error.details.reason ?? error.details.name}`)
      await world.run(3_000)
    } while (codes.at(-1).startsWith('Overloaded'))
    return codes
  }
  await outcomes(typed('x'.repeat(700_000)))
  await outcomes(typed('y'))
  const bob = Doc.decode(doc.encode(), { replica: 8 })
  const update = bob.transact(() => bob.text('body').insert(0, 'z'.repeat(400_000)))
  const tooMuch = { ...typed('w'), update }
  expect(await outcomes(tooMuch)).toEqual(['Overloaded folding', 'LimitExceeded documentBytes'])
  await outcomes({ ...change(() => doc.text('body').delete(0, 600_000)), update: doc.since(bob.version()) })
  expect(await outcomes(typed('z'.repeat(400_000)))).toEqual(['Overloaded folding', 'ok'])
})

test('the updates and the base of a Yjs document arrive whole, also by follow', async () => {
  const { world, client } = await formed('raft', { sizes: {} })
  const log = await client.store.updates('y')
  const [long, base] = [1, 2].map((step) => new Uint8Array(1_100_000).map((_, at) => 1 + ((at * step) % 251)))
  const followed = []
  log.follow(({ updates }) => followed.push(...updates.map(({ bytes }) => bytes))).catch(() => undefined)
  for (const update of [key, long, key]) await world.answer(log.append(update))
  await world.run(500)
  expect(followed.map(({ length }) => length)).toEqual([1, long.length, 1])
  expect(equalBytes(followed[1], long)).toBe(true)
  const read = await world.answer(log.read())
  expect(await world.answer(log.fold(read, base))).toMatchObject({ folded: true })
  expect(await world.answer(log.fold(read, long))).toMatchObject({ folded: false })
  expect(equalBytes((await world.answer(log.read())).base.bytes, base)).toBe(true)
  expect((await world.answer(client.admin.usage())).bytes).toBeLessThan(1_101_000)
})
