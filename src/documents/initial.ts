/** What fills a document that is missing. Its writer is named by the content, so whoever does it does the same. */
import { Doc } from '../../crdt/index.ts'
import type { DocumentChanges } from '../api/index.ts'
import { checkLength, runChange } from './checks.ts'

/** Changes of a writer that nobody is. */
export interface Initial {
  readonly writer: number
  readonly update: Uint8Array
  readonly events: number
}

/** A replica id takes up to 5 bytes, and that of the first try takes 1. */
const idBytes = 4

/** Undefined if `fill` changes nothing. Throws `LimitExceeded` for more than one update holds, as it can't come in parts. */
export function initialOf(fill: (doc: DocumentChanges) => void): Initial | undefined {
  const made = (writer: number): Initial | undefined => {
    const doc = new Doc({ replica: writer })
    runChange(fill, doc)
    const update = doc.commit()
    return update && { writer, update, events: doc.events }
  }
  const first = made(0)
  if (first !== undefined) checkLength(first.update.length + idBytes)
  return first && made(nameOf(first.update))
}

/** A hash of 32 bits, FNV-1a. It names writers in stored documents, so it must not change. */
function nameOf(bytes: Uint8Array): number {
  let hash = 0x811c9dc5
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193)
  return hash >>> 0
}
