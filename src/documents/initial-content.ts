/**
 * Builds the initial content of a document that does not exist yet. The writer id is a hash of the content, so clients
 * that create the same content concurrently produce identical events, and it appears only once.
 */
import { Doc } from '../../crdt/index.ts'
import type { DocumentChanges } from '../api/index.ts'
import { checkLength, runChange } from './checks.ts'

/** Initial content, as the changes of a synthetic writer. */
export interface InitialContent {
  readonly writer: number
  readonly update: Uint8Array
  readonly events: number
}

/** Room for the real writer id: it takes up to 5 bytes, while the placeholder 0 takes 1. */
const idBytes = 4

/**
 * Returns undefined if `fill` changes nothing. Throws `LimitExceeded` if the content exceeds one update, since it
 * cannot be split.
 */
export function initialOf(fill: (doc: DocumentChanges) => void): InitialContent | undefined {
  const made = (writer: number): InitialContent | undefined => {
    const doc = new Doc({ replica: writer })
    runChange(fill, doc)
    const update = doc.commit()
    return update && { writer, update, events: doc.events }
  }
  const first = made(0)
  if (first !== undefined) checkLength(first.update.length + idBytes)
  return first && made(writerIdOf(first.update))
}

/** A hash of 32 bits, FNV-1a. It names writers in stored documents, so it must not change. */
function writerIdOf(bytes: Uint8Array): number {
  let hash = 0x811c9dc5
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193)
  return hash >>> 0
}
