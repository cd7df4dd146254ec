/** Encodes an earlier version of a document, as devices do whenever they save while changes are pending. */
import type { VersionVector } from '../graph/graph.ts'
import type { Doc } from './doc.ts'
import { sealEnvelope } from './envelope.ts'

/** The bytes of `doc.at(version).encode()`, without merging the whole history again. Throws as `Doc.at`. */
export function encodeAt(doc: Doc, version: VersionVector): Uint8Array {
  return sealEnvelope(doc['updateAt'](version), undefined)
}
