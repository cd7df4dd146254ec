/**
 * The frames with which a BFT member collects signatures. They are sent only once the flag of signed batches is on.
 *
 *   request    u8 0, uint id, uint the asker's applied index, the co-signed command without signatures
 *   signature  u8 1, uint id, 64 bytes
 *   refusal    u8 2, uint id, string reason
 */
import { ByteReader, ByteWriter, NitroError, escapeText, truncated } from '../../../base/index.ts'
import { decodeCosigned, encodeCosigned } from '../../../execution/index.ts'
import type { CosignedCommand } from '../../../execution/index.ts'

export interface CosignRequest {
  readonly appliedIndex: number
  readonly command: CosignedCommand
}

export type CosignAnswer = { readonly signature: Uint8Array } | { readonly refusal: string }

export type CosignFrame = { readonly id: number } & (CosignRequest | CosignAnswer)

const types = { request: 0, signature: 1, refusal: 2 } as const
const reasonCharacters = 300

export function encodeCosignFrame(frame: CosignFrame): Uint8Array {
  const writer = new ByteWriter(128)
  writer.u8('command' in frame ? types.request : 'signature' in frame ? types.signature : types.refusal)
  writer.uint(frame.id)
  if ('command' in frame) {
    writer.uint(frame.appliedIndex)
    writer.raw(encodeCosigned({ ...frame.command, signatures: [] }))
  } else if ('signature' in frame) writer.raw(frame.signature)
  else writer.string(truncated(frame.refusal, reasonCharacters))
  return writer.take()
}

/** The result does not refer to `payload`. Throws `MalformedFrame`. */
export function decodeCosignFrame(payload: Uint8Array): CosignFrame {
  const reader = new ByteReader(new Uint8Array(payload))
  const type = reader.u8()
  const id = reader.uint()
  if (type === types.request) return { id, appliedIndex: reader.uint(), command: decodeCosigned(reader) }
  if (type > types.refusal) throw new NitroError('MalformedFrame', `a message ${type} about a co-signed command`)
  const answer =
    type === types.signature
      ? { signature: reader.raw(64) }
      : { refusal: escapeText(truncated(reader.string(), reasonCharacters)) }
  reader.finish()
  return { id, ...answer }
}
