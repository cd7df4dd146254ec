/** Documents hold any finite number. Their format version says whether they have one that earlier releases cannot read. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { Value } from '../../base/index.ts'
import { Doc, Ledger, Store, cellTypes, documentHasFractions, hasFractions } from '../../crdt/index.ts'
import { openEnvelope, sealEnvelope } from '../../crdt/doc/envelope.ts'

const refusedAs = (code: string): unknown => expect.objectContaining({ code })
const open = (bytes: Uint8Array): Doc => Doc.decode(bytes, { replica: 9 })

/** Every position that a value can have. */
const holders: Readonly<Record<string, (doc: Doc, value: Value) => unknown>> = {
  map: (doc, value) => doc.map('it').set('k', value),
  register: (doc, value) => doc.register('it').set({ deep: [value] }),
  multiValue: (doc, value) => doc.multiValue('it').set(value),
  addWinsSet: (doc, value) => doc.addWinsSet('it').add(value),
  removeWinsSet: (doc, value) => doc.removeWinsSet('it').add([value]),
  tree: (doc, value) => doc.tree('it').set(doc.tree('it').create(), value),
  list: (doc, value) => doc.list('it').push(value),
  movableList: (doc, value) => (doc.movableList('it').push(0), doc.movableList('it').set(0, value)),
  text: (doc, value) => (doc.text('it').insert(0, 'a'), doc.text('it').mark(0, 1, 'size', value)),
}

describe.each(Object.entries(holders))('a fraction in a %s', (kind, put) => {
  test.each(['whole', 'compact', 'settle'] as const)(
    'is in the version of the document (%s), and only while it is there',
    (how) => {
      for (const [value, expected] of [
        [1.5, true],
        [7, false],
      ] as const) {
        const doc = new Doc({ replica: 1 })
        const update = doc.transact(() => put(doc, value)) as Uint8Array
        expect(hasFractions(update)).toBe(expected)
        expect(new Ledger().judge(update).unknown).toBe(doc.events)
        if (how !== 'whole') doc[how](doc.version())
        const bytes = doc.encode()
        expect(documentHasFractions(bytes)).toBe(expected)
        expect(open(bytes).value()).toEqual(doc.value())
        expect(open(bytes).encode()).toEqual(bytes)
        expect(doc.apply(openEnvelope(bytes, undefined))).toEqual([])

        const forged = openEnvelope(bytes, undefined).slice()
        forged[0] = (forged[0] as number) + (expected ? -3 : 3)
        expect(() => open(sealEnvelope(forged, undefined))).toThrow(refusedAs('NotCanonical'))

        doc.transact(() => doc.fence(kind as 'map', 'it'))
        expect(open(doc.encode()).value()).toEqual({})
        doc.settle(doc.version())
        expect(documentHasFractions(doc.encode())).toBe(false)
      }
    },
  )
})

test('every finite number arrives as it was written', async () => {
  const edges = [-2.2062063918362897e50, 2 ** 53, -(2 ** 53), 2 ** 64, Number.MAX_VALUE, Number.MIN_VALUE, 0.1 + 0.2]
  const arrives = (number: number): void => {
    const [doc, other] = [new Doc({ replica: 1 }), new Doc({ replica: 2 })]
    other.apply(doc.transact(() => doc.list('it').insert(0, [number, { number }])) as Uint8Array)
    expect(other.list('it').values()).toEqual([number + 0, { number: number + 0 }])
  }
  edges.forEach(arrives)
  await fc.assert(fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), arrives))
})

test('equal numbers have equal bytes: -0 is 0, and 3.0 is 3', () => {
  const bytesOf = (value: Value): Uint8Array | undefined =>
    new Doc({ replica: 1 }).transact((doc) => doc.addWinsSet('it').add([value]))
  expect(bytesOf(-0)).toEqual(bytesOf(0))
  expect(hasFractions(bytesOf(1.5 * 2) as Uint8Array)).toBe(false)
})

test.each([3, -0, Number.NaN, Infinity])('%d is refused in the form of a fraction', (number) => {
  const update = new Doc({ replica: 1 }).transact((doc) => doc.register('it').set(1.5)) as Uint8Array
  new DataView(update.buffer, update.byteOffset).setFloat64(update.length - 8, number, true)
  expect(() => new Doc({ replica: 2 }).apply(update)).toThrow(refusedAs('NotCanonical'))
  expect(() => new Ledger().judge(update)).toThrow(refusedAs('NotCanonical'))
})

test('a ledger refuses an update whose version is wrong about its fractions', () => {
  for (const [value, version] of [
    [1.5, 1],
    [1, 4],
  ] as const) {
    const update = new Doc({ replica: 1 }).transact((doc) => doc.register('it').set(value)) as Uint8Array
    update[0] = version
    expect(() => new Ledger().judge(update)).toThrow(refusedAs('NotCanonical'))
  }
})

test('rights cannot be transferred to a fraction of a replica', () => {
  const transfer = { rid: 1, seq: 0, kind: 2, high: 0, low: 0, key: '', value: [1, 2.5] }
  expect(() => cellTypes.get(5)?.check(transfer)).toThrow(refusedAs('NotCanonical'))
})

test('a store with a fraction has a version of its own', () => {
  for (const [value, version] of [
    [1, 1],
    [1.5, 2],
  ] as const) {
    const store = new Store(cellTypes)
    store.mutate([{ tag: 2, name: 'it' }], { kind: 0, value }, { rid: 1, seq: 0, high: 0, low: 0 })
    const bytes = store.encode()
    expect(bytes[0]).toBe(version)
    expect(Store.decode(bytes, cellTypes).encode()).toEqual(bytes)
    bytes[0] = 3 - version
    expect(() => Store.decode(bytes, cellTypes)).toThrow(refusedAs('NotCanonical'))
  }
})
