/**
 * Encodes the request with which the leader has another voter verify a fold (document compaction), and the response.
 *
 *   request    u8 0, uint id, blob key, uint created, uint after, uint upTo, blob document, [uint upload]
 *   response   u8 1, uint id, u8 verdict, string difference
 */
import { ByteReader, ByteWriter, NitroError } from '../../../base/index.ts'

/**
 * A new base and its inputs: the old base, which covers revisions up to `after`, and the updates from there to `upTo`.
 */
export interface FoldRequest {
  readonly id: number
  readonly key: Uint8Array
  readonly created: number
  readonly after: number
  readonly upTo: number
  readonly document: Uint8Array
  /** The upload in the log that holds the new base, in place of `document`. */
  readonly upload?: number | undefined
}

/** `unknown`: the voter could not compare, because it has a different base, is busy, or can't open the document. */
export type FoldVerdict = 'same' | 'differs' | 'unknown'

export interface FoldResponse {
  readonly id: number
  readonly verdict: FoldVerdict
  /** The difference, or why the voter could not compare. */
  readonly reason: string
}

const verdicts: readonly FoldVerdict[] = ['same', 'differs', 'unknown']
const reasonCharacters = 500

export function encodeFoldRequest({ id, key, created, after, upTo, document, upload }: FoldRequest): Uint8Array {
  const writer = new ByteWriter(document.length + key.length + 64)
  writer.u8(0)
  writer.uint(id)
  writer.blob(key)
  for (const number of [created, after, upTo]) writer.uint(number)
  writer.blob(document)
  if (upload !== undefined) writer.uint(upload)
  return writer.take()
}

export function encodeFoldResponse({ id, verdict, reason }: FoldResponse): Uint8Array {
  const writer = new ByteWriter()
  writer.u8(1)
  writer.uint(id)
  writer.u8(verdicts.indexOf(verdict))
  writer.string(reason.slice(0, reasonCharacters))
  return writer.take()
}

/** Decodes a request or a response. Throws `MalformedFrame`. */
export function decodeFoldFrame(
  payload: Uint8Array,
): { readonly ask: FoldRequest } | { readonly answer: FoldResponse } {
  const reader = new ByteReader(payload)
  const type = reader.u8()
  const id = reader.uint()
  if (type === 0) {
    const key = reader.blob()
    const created = reader.uint()
    const after = reader.uint()
    const upTo = reader.uint()
    const ask = { id, key, created, after, upTo, document: reader.blob() }
    const upload = reader.remaining > 0 ? { upload: reader.uint() } : {}
    reader.finish()
    return { ask: { ...ask, ...upload } }
  }
  const verdict = verdicts[reader.u8()]
  if (type !== 1 || verdict === undefined) throw new NitroError('MalformedFrame', `a message ${type} about a fold`)
  const answer = { id, verdict, reason: reader.string() }
  reader.finish()
  return { answer }
}
