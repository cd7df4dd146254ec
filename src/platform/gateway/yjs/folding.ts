/**
 * Folds (compacts) a Yjs document's base and updates into a new base, and verifies the result before it may replace
 * them.
 */
import { isDeepStrictEqual } from 'node:util'
import * as Y from 'yjs'
import type { StoredUpdates } from '../../../api/index.ts'
import { loadDocument } from './load.ts'
import { valuesIn } from './updates.ts'

/**
 * Returns a base for all that was read. If the compact base opens to different contents, the updates are merged instead, which drops
 * nothing. Throws `UnsupportedFormat` rather than return a base that can't be opened.
 */
export function folded(read: StoredUpdates): Uint8Array {
  const reopen = (bytes: Uint8Array): Y.Doc => loadDocument({ ...read, base: { revision: 0, bytes }, updates: [] }).doc
  const { doc, applied } = loadDocument(read)
  const compact = Y.encodeStateAsUpdate(doc)
  if (isDeepStrictEqual(contentsOf(reopen(compact)), contentsOf(doc))) return compact
  const merged = Y.mergeUpdates(applied)
  // This only checks that the merged updates open.
  reopen(merged)
  return merged
}

/**
 * All that a document holds, as a value that can be compared. `toJSON` won't do, because only the editors know the type of a root. Nested
 * types are listed side by side and not inside each other, because they may be nested deeper than the stack allows.
 */
function contentsOf(doc: Y.Doc): unknown {
  const types = new Map<string, Y.ContentType['type']>()
  for (const [name, type] of doc.share) types.set(`root ${name}`, type)

  const valuesOf = (item: Y.Item): unknown[] => {
    const { id, deleted, content } = item
    if (deleted) return []
    if (content instanceof Y.ContentString) return content.getContent()
    if (content instanceof Y.ContentType) {
      // The loop below also visits the types that are added while it runs.
      types.set(`${id.client} ${id.clock}`, content.type)
      return [id]
    }
    return valuesIn(item)
  }

  const contents = new Map<string, unknown>()
  for (const [name, type] of types) {
    const entries = new Map([...type['_map']].map(([key, item]) => [key, valuesOf(item)]))
    const children = Y.getTypeChildren(type).flatMap(valuesOf)
    contents.set(name, { children, entries })
  }
  return { snapshot: Y.encodeSnapshot(Y.snapshot(doc)), contents }
}
