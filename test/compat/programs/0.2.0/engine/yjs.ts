/** Documents of Yjs: one as updates alone, and one as a base with a later update. */
import type { UpdateLog } from 'nitrostate'
import { Doc, applyUpdate, encodeStateAsUpdate, encodeStateVector } from 'yjs'
import { print } from './output.ts'
import type { Subject } from './subject.ts'

const keys = ['yjs/folded', 'yjs/unfolded'] as const

async function load(log: UpdateLog): Promise<Doc> {
  const { base, updates } = await log.read()
  const doc = new Doc()
  for (const { bytes } of base === undefined ? updates : [base, ...updates]) applyUpdate(doc, bytes)
  return doc
}

async function append(log: UpdateLog, words: string): Promise<void> {
  const doc = await load(log)
  const before = encodeStateVector(doc)
  const body = doc.getText('body')
  body.insert(body.length, words, { bold: body.length === 0 })
  doc.getMap('last').set('words', words)
  await log.append(encodeStateAsUpdate(doc, before))
}

async function fold(log: UpdateLog): Promise<void> {
  await log.fold(await log.read(), encodeStateAsUpdate(await load(log)))
}

export const yjs: Subject = {
  async write({ node }) {
    for (const key of keys) {
      const log = await node.store.updates(key)
      await append(log, 'One.')
      await append(log, ' Two.')
      if (key === 'yjs/folded') await fold(log)
      await append(log, ' Three.')
    }
  },

  async read({ node }) {
    for await (const { key } of node.store.docs({ prefix: 'yjs/' })) {
      const log = await node.store.updates(key)
      const { base, updates } = await log.read()
      const doc = await load(log)
      const stored = { hasBase: base !== undefined, updates: updates.length }
      print(key, [stored, doc.getText('body').toDelta(), doc.getMap('last').toJSON()])
    }
  },

  async extend({ node }) {
    for (const key of keys) {
      const log = await node.store.updates(key)
      if (key === 'yjs/unfolded') await fold(log)
      await append(log, ' Later.')
    }
  },
}
