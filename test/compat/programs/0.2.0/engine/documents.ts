/** Documents in the cluster: as updates alone, folded with and without their history, on a lease, and deleted. */
import { createHash } from 'node:crypto'
import type { DocumentChanges, Node } from 'nitrostate'
import { print, printVarying, until } from './output.ts'
import type { Subject } from './subject.ts'
import { append, contents, fill, revise, summary } from './values.ts'

const lease = 77
/** Text that does not compress, and is long enough that the leader folds its document at once. */
const longText = Array.from({ length: 1500 }, (_, at) => sha256(String(at))).join('')

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('base64')
}

/** Makes each change as a writer of its own. */
async function edit(node: Node, key: string, ...changes: ((doc: DocumentChanges) => void)[]): Promise<void> {
  for (const change of changes) {
    await using doc = await node.store.doc(key)
    await doc.change(change).anchored()
  }
}

export const documents: Subject = {
  async write({ node, folds }) {
    await edit(node, 'notes/folded', fill, revise)
    await edit(node, 'notes/long', (doc) => doc.text('body').insert(0, longText))
    await until('the leader folds the long document', () => folds() > 0)
    await edit(node, 'notes/long', append(' After the fold.'))
    await node.store.forgetDoc('notes/folded')
    await edit(node, 'notes/folded-then-changed', fill)
    await node.store.forgetDoc('notes/folded-then-changed')
    await edit(node, 'notes/folded-then-changed', revise, append(' After the fold.'))
    await edit(node, 'notes/unfolded', fill, revise, append(' Never folded.'))
    await edit(node, 'notes/deleted', fill)
    await node.store.deleteDoc('notes/deleted')
    await node.leases.grant({ ttl: 1_000_000_000, id: lease })
    await using leased = await node.store.doc('notes/leased', { lease, initial: append('Initial.') })
    await leased.change(append(' On a lease.')).anchored()
  },

  async read({ node }) {
    for await (const entry of node.store.docs({ prefix: 'notes/' })) {
      await using live = await node.store.doc(entry.key)
      const doc = await live.read()
      const body = doc.text('body').toString()
      if (entry.key === 'notes/long') print(entry.key, [body.startsWith(longText), body.slice(longText.length)])
      else if (entry.key === 'notes/leased') print(entry.key, [summary(doc), entry.lease])
      else print(entry.key, contents(doc))
      printVarying(entry.key, entry.createRevision)
    }
  },

  async extend({ node }) {
    for (const key of ['notes/folded', 'notes/folded-then-changed', 'notes/long', 'notes/unfolded']) {
      await edit(node, key, append(' Later.'))
    }
    // Each of these folds opens a stored base or stored updates, and another member checks it.
    await node.store.forgetDoc('notes/unfolded')
    await node.store.forgetDoc('notes/folded-then-changed')
    await node.leases.revoke(lease)
  },
}
