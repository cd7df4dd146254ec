/** `store.updates` on a node and on a client. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { NitroError, text, utf8 } from '../../base/index.ts'
import type { Store, StoredUpdates } from '../../src/api/index.ts'
import type { Node } from '../../src/node/index.ts'
import { EngineUpdates } from '../../src/store/updates.ts'
import { TrustWorld, until } from './trust/world.ts'

const world = new TrustWorld()
afterAll(() => world.close())
const textsOf = ({ base, updates }: StoredUpdates): string[] =>
  [base ?? [], updates].flat().map(({ bytes }) => text(bytes))
const codeOf = (work: Promise<unknown>): Promise<unknown> => work.catch((error: NitroError) => error.code)

describe.each(['node', 'client'])('on a %s', (where) => {
  let node: Node
  let store: Store
  beforeAll(async () => {
    node = await world.bareNode()
    store = (where === 'node' ? node : await world.client(node)).store
  })

  test('a follower gets each update once, nothing of folds, and the end', async () => {
    const log = await store.updates('followed')
    const got: string[][] = []
    const ended = codeOf(log.follow((news) => got.push(textsOf(news))))
    await until(node, () => got.length === 1)
    const { createRevision } = await log.append(utf8('a'))
    const read = await log.read()
    await log.append(utf8('b'))
    expect([(await log.fold(read, utf8('A'))).folded, (await log.fold(read, utf8('late'))).folded]).toEqual([
      true,
      false,
    ])
    expect(textsOf(await log.read())).toEqual(['A', 'b'])
    await store.deleteDoc('followed')
    expect([await ended, got]).toEqual(['DocumentGone', [[], ['a'], ['b']]])
    expect(await codeOf(log.append(utf8('c'), { createRevision }))).toBe('DocumentGone')
  })

  test('a follower that history has left behind reads on', async () => {
    const log = await store.updates('behind')
    await log.append(utf8('a'))
    let watches = 0
    const ending = async (): Promise<NitroError> => {
      if (watches++ > 0) return new NitroError('Closed', 'enough')
      await log.fold(await log.append(utf8('b')), utf8('ab'))
      await log.append(utf8('c'))
      return new NitroError('Compacted', 'too late')
    }
    const watch: typeof node.engine.watch = (_, listener) => {
      void ending().then((error) => listener.ended(error))
      return { close() {}, consumed() {}, requestProgress() {} }
    }
    const got: string[][] = []
    await new EngineUpdates({ ...node.engine, watch }, 'behind').follow((news) => got.push(textsOf(news)))
    expect(got).toEqual([['a'], ['ab', 'c']])
  })

  test('what is longer than one answer is read whole, and a base above the limit is refused', async () => {
    const log = await store.updates('long')
    for (const length of [1 << 20, 1]) await log.append(new Uint8Array(length))
    const read = await log.read()
    expect(read.updates.map(({ bytes }) => bytes.length)).toEqual([1 << 20, 1])
    expect(await codeOf(log.fold(read, new Uint8Array(33 << 20)))).toBe('LimitExceeded')
  })

  test('a key is valid Unicode', async () => {
    for (const key of ['\ud800', Uint8Array.of(255)]) expect(await codeOf(store.updates(key))).toBe('InvalidArgument')
  })

  test('each kind says so to whoever takes it for the other', async () => {
    await using early = await store.doc('yjs')
    await (await store.updates('yjs')).append(utf8('a'))
    await using ours = await store.doc('ours')
    await ours.change((doc) => doc.counter('n').add(1)).anchored()
    const log = await store.updates('ours')
    expect(await codeOf(early.change((doc) => doc.counter('n').add(1)).anchored())).toBe('DocumentGone')
    const wrong = [store.doc('yjs'), store.forgetDoc('yjs'), log.read(), log.append(utf8('a'))]
    expect(await Promise.all(wrong.map(codeOf))).toEqual(wrong.map(() => 'UnsupportedFormat'))
  })
})
