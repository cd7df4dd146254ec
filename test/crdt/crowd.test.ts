/** Many replicas insert concurrently at the same position of a sequence. */
import { expect, test } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { must } from './support.ts'

const people = 100
const start = new Doc({ replica: 0 })
start.text('t').insert(0, '(-)')
start.list('l').insert(0, ['first', 'last'])
const beginning = must(start.commit())
const updates = Array.from({ length: people }, (_none, i) => {
  const doc = new Doc({ replica: i + 1 })
  doc.apply(beginning)
  doc.text('t').delete(1, 1)
  doc.text('t').insert(1, `${i},`)
  doc.list('l').insert(1, [i])
  return must(doc.commit())
})
const all = Array.from({ length: people }, (_none, i) => i)
const orders: Readonly<Record<string, readonly number[]>> = {
  'in their order': all,
  backwards: all.toReversed(),
  mixed: all.map((i) => (i * 37) % people),
}

test.each(Object.entries(orders))(
  'insertions at one place stand in the order of their replicas, when they come %s',
  (_name, order) => {
    const inOrder = order.map((i) => updates[i] as Uint8Array)
    const atOnce = new Doc({ replica: 500 })
    atOnce.applyAll([beginning, ...inOrder])
    const oneByOne = new Doc({ replica: 501 })
    for (const update of [beginning, ...inOrder]) oneByOne.apply(update)
    const inTwo = new Doc({ replica: 502 })
    inTwo.applyAll([beginning, ...inOrder.slice(0, people / 3)])
    inTwo.applyAll(inOrder.slice(people / 3))
    for (const doc of [atOnce, oneByOne, inTwo, Doc.decode(atOnce.encode(), { replica: 503 })]) {
      expect(doc.value()).toEqual({ t: `(${all.map((i) => `${i},`).join('')})`, l: ['first', ...all, 'last'] })
    }
  },
)
