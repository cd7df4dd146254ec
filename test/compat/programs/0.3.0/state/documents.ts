/** A document with numbers that are no safe integers, and one that is stored in parts. */
import { createHash } from 'node:crypto'
import { print } from '../../0.2.0/engine/output.ts'
import type { Subject } from './subject.ts'

export const documents: Subject = {
  async write({ node: { store } }) {
    await using numbers = await store.doc('numbers')
    await numbers.change((doc) => doc.list('all').push(1.5, -1e-300, 2 ** 60)).anchored()
    await using large = await store.doc('large')
    await large.change((doc) => doc.register('image').set('0123456'.repeat(250_000))).anchored()
  },

  async read({ node: { store } }) {
    await using numbers = await store.doc('numbers', { history: 'recent' })
    print('numbers', (await numbers.read()).value())
    await using large = await store.doc('large')
    const text = JSON.stringify((await large.read()).value())
    print('the large document', [text.length, createHash('sha256').update(text).digest('hex')])
  },

  async extend({ node: { store } }) {
    await using large = await store.doc('large')
    await large.change((doc) => doc.register('scale').set(0.25)).anchored()
  },
}
