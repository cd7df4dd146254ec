/** Large trees: deep ones, and nodes with many children. What moves mean is in `types.test.ts`. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { Value } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { checkPosition, positionBetween } from '../../crdt/types/tree-position.ts'
import { Siblings } from '../../crdt/types/tree-siblings.ts'
import { codeOf, must } from './support.ts'

describe('a tree of 20,000 levels', () => {
  const levels = 20_000
  const doc = new Doc({ replica: 1 })
  let deepest = ''
  for (let level = 0; level < levels; level++) deepest = doc.tree('t').create(deepest)

  test('is read like any other, and the document around it', () => {
    let depth = 0
    let inside = (doc.value() as { readonly t: readonly Value[] }).t
    for (; inside.length > 0; inside = (inside[0] as readonly Value[])[2] as readonly Value[]) depth++
    expect(depth).toBe(levels)
    depth = 0
    for (let below = doc.tree('t').nodes(); below.length > 0; below = below[0]?.children as typeof below) depth++
    expect(depth).toBe(levels)
  })

  test('is stored and opened', () => {
    const copy = Doc.decode(doc.encode(), { replica: 2 })
    expect(copy.tree('t').has(deepest)).toBe(true)
    copy.tree('t').delete('1:0')
    expect(copy.tree('t').has(deepest)).toBe(false)
  })
})

test('a value that is nested too deeply, or in itself, is refused', () => {
  const doc = new Doc({ replica: 1 })
  let deep: Value = []
  for (let i = 0; i < 100_000; i++) deep = [deep]
  const endless: Value[] = []
  endless.push(endless, endless)
  for (const value of [deep, endless]) expect(codeOf(() => doc.map('m').set('k', value))).toBe('NotCanonical')
})

describe('siblings', () => {
  const count = 1000
  let seed = 1
  const random = (below: number): number => (seed = (seed * 48_271) % 0x7fff_ffff) % below
  const orders: Readonly<Record<string, (size: number) => number>> = {
    'each at the end': (size) => size,
    'each at the beginning': () => 0,
    'each in the middle of all': (size) => size >> 1,
    'each before the one that came last': (size) => Math.min(size, 7),
    'each at a third': (size) => Math.floor(size / 3),
    'each anywhere': (size) => random(size + 1),
    'at two places in turn': (size) => (size % 2 === 0 ? size >> 2 : size - (size >> 2)),
  }

  test.each(Object.entries(orders))('take five bytes more with the writer in their positions: %s', (_name, at) => {
    const doc = new Doc({ replica: 0xefff_ffff })
    doc.core.mayBeRebased = true
    const expected: string[] = []
    for (let i = 0; i < count; i++) {
      const index = at(i)
      expected.splice(index, 0, doc.tree('t').create('', index))
    }
    expect(Doc.decode(doc.encode(), { replica: 1 }).tree('t').children()).toEqual(expected)
    expect(doc.encode().length / count).toBeLessThan(21)
  })

  test.each(Object.entries(orders))('take a few bytes each: %s, by one replica and by three at once', (_name, at) => {
    for (const replicas of [1, 3]) {
      const docs = Array.from({ length: replicas }, (_none, replica) => new Doc({ replica }))
      const updates = docs.map((doc) => {
        const expected: string[] = []
        for (let i = 0; i < count; i++) {
          const index = at(i)
          expected.splice(index, 0, doc.tree('t').create('', index))
        }
        expect(doc.tree('t').children()).toEqual(expected)
        return must(doc.commit())
      })
      for (const doc of docs) doc.applyAll(updates)
      const [one] = docs
      for (const doc of docs) expect(doc.tree('t').children()).toEqual(one?.tree('t').children())
      // About 7 of these bytes encode the operation and the path of the tree.
      expect((one?.encode().length ?? 0) / (count * replicas)).toBeLessThan(16)
    }
  })

  test('that earlier versions have stored keep their order, and new ones come among them', () => {
    const stored =
      'TgEAqgIBAAEBAQEAIQABAAoBdAAiMAAKAggACAElGAoCCAAIASkYCgIIAAgBLRgKAggACAExGAoCCAAIATUYCgIIAAgBORgKAggACAE9GAoCCAAIAUEYCgII' +
      'AAgBRRgKAggACAFJGAoCCAAIAU0YCgIIAAgBURgKAggACAFVGAoCCAAIAVkYCgIIAAgBXRgKAggACAFhGAoCCAAIAWUYCgIIAAgBaRgKAggACAFtGAoCCAAI' +
      'AXEYCgIIAAgBdRgKAggACAF5GAoCCAAIAXwYCgIIAAgBfRgKAggACAF+GAoCCAAIAn4lGAoCCAAIASMYCgIIAAgBIhgKAggACAE/GAoCCAAIAT4YCgIIAAgC' +
      'PVAYCgIIAzE6MwgBJRkDMTo0CgIIAzE6NQgBJRoDMTo2'
    const update = 'AQACAQAhAgEBAQECAAABAAoBdAACUAAAAgoCCAAIAUAYCgIIAAgCfVA='
    const order = '27 26 0 1 2 3 5 30 29 28 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25'
    const nodes = order.split(' ').map((seq) => `1:${seq}`)
    const doc = Doc.decode(Buffer.from(stored, 'base64'), { replica: 3 })
    expect(doc.tree('t').children()).toEqual(nodes)
    const made = [0, 9, 11, 30, 32].map((index) => {
      const node = doc.tree('t').create('', index)
      nodes.splice(index, 0, node)
      return node
    })
    expect(doc.tree('t').children()).toEqual(nodes)
    doc.apply(Buffer.from(update, 'base64'))
    const others = doc
      .tree('t')
      .children()
      .filter((node) => !made.includes(node))
    expect(others.join(' ').replaceAll('1:', '')).toBe(order.replace(' 28 ', ' 28 2:0 ').replace(' 24 ', ' 2:1 24 '))
  })

  test('find room between any two positions, whoever made them', async () => {
    const position = fc.stringMatching(/^[!-~]{0,12}["-~]$/)
    await fc.assert(
      fc.property(position, position, fc.double({ min: 0, max: 1, noNaN: true }), (a, b, share) => {
        const [left, right] = a < b ? [a, b] : [b, a]
        for (const [from, to] of [
          [left, right],
          [undefined, left],
          [right, undefined],
        ] as const) {
          if (from === to) continue
          const made = positionBetween(from, to, share)
          checkPosition(made)
          expect((from ?? '') < made && (to === undefined || made < to)).toBe(true)
        }
      }),
    )
  })

  test.each([2, 3, 4, 5, 512])('are in order in chunks of %i', async (capacity) => {
    const step = fc.record({ at: fc.nat({ max: 60 }), node: fc.nat({ max: 3 }) })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 150 }), (steps) => {
        const siblings = new Siblings(capacity)
        const model: string[] = []
        for (const { at, node } of steps) {
          const position = String.fromCharCode(0x22 + at)
          const name = position + String(node)
          const found = model.indexOf(name)
          if (found < 0) {
            siblings.add(String(node), position)
            model.push(name)
            model.sort()
          } else {
            expect(siblings.indexOf(String(node), position)).toBe(found)
            siblings.remove(String(node), position)
            model.splice(found, 1)
          }
          expect(siblings.size).toBe(model.length)
        }
        expect(siblings.nodes()).toEqual(model.map((name) => name.slice(1)))
        expect(model.map((_name, i) => siblings.at(i)?.position)).toEqual(model.map((name) => name.slice(0, 1)))
        expect([siblings.at(-1), siblings.at(model.length)]).toEqual([undefined, undefined])
      }),
    )
  })
})
