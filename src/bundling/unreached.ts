/** What the pages never do, though no tool can tell: code that stays names it, in a branch that is not taken or for another class. */
import { edited, parsed, propertyOf, walk } from './syntax.ts'
import type { Edit } from './syntax.ts'

/** Functions and methods, by their module. When the pages begin to need one, they show an error that names it. */
export const unreached: Readonly<Record<string, readonly string[]>> = {
  // They show trees, marks and bounded counters, but change none, so no such change is made again either.
  'crdt/doc/tree-handle.ts': ['create', 'move', 'delete', 'set'],
  'crdt/doc/redo-tree.ts': ['redoTree'],
  'crdt/doc/redo-cells.ts': ['redoRights'],
  'crdt/doc/redo-sequence.ts': ['mark'],
  'crdt/doc/sequence-handles.ts': ['mark', 'removeMark'],
  // They write by transactions and plain puts, open nothing of Yjs, and fetch no snapshot.
  'src/store/store.ts': ['putFor', 'update', 'updates'],
  'src/client/client.ts': ['stream'],
  // They show what the log has, so they enter no rooms. An opening goes on without, as when that code can't be loaded.
  'src/documents/rooms/rooms.ts': ['constructor', 'seat', 'share'],
  'src/documents/shared.ts': ['reopen'],
  // They have no identity files, and keep no documents on the device.
  'src/documents/database/index.ts': ['openDatabase'],
  'src/client/login/service-tls.ts': ['clientIdentity'],
}

/** The module, in which the functions and methods of these names only throw. Throws if one is not there. */
export function without(names: readonly string[], path: string, code: string): string {
  const missing = new Set(names)
  const edits: Edit[] = []
  walk(parsed(path, code), (node, parent) => {
    if (node.type !== 'FunctionDeclaration' && parent.type !== 'MethodDefinition') return true
    if (node.type !== 'FunctionDeclaration' && node.type !== 'FunctionExpression') return true
    const name = node.id?.name ?? propertyOf(parent)?.name ?? ''
    if (node.body === null || !names.includes(name)) return true
    missing.delete(name)
    edits.push({
      start: node.body.start,
      end: node.body.end,
      text: `{ throw Error('the dashboard is built without ${name}()') }`,
    })
    return false
  })
  if (missing.size > 0) throw new Error(`${path} has no ${[...missing].join(', ')}: see src/bundling/unreached.ts`)
  return edited(code, edits)
}
