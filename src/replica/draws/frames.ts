/**
 * Encodes the peer messages that request and return partial signatures for draws (the random beacon), as canonical
 * maps.
 */
import { Fields, NitroError, decodeValue, encodeValue } from '../../../base/index.ts'
import { drawLimits } from '../../../execution/index.ts'

/** Requests a holder's partial signatures of these names, made with its share from `round`. */
export type SignRequest = {
  readonly kind: 'ask'
  readonly id: number
  readonly round: number
  readonly names: readonly Uint8Array[]
}

export type DrawFrame =
  | SignRequest
  /** The response to a request; empty if the holder can't sign. */
  | { readonly kind: 'parts'; readonly id: number; readonly parts: Uint8Array }
  /** Sent by a member that can't run the cryptography. The receiver collects the signatures instead. */
  | { readonly kind: 'relay'; readonly names: readonly Uint8Array[] }
  /** On BFT only: the operator's order to replace the key. */
  | { readonly kind: 'order'; readonly order: Uint8Array }

export function encodeDrawFrame(frame: DrawFrame): Uint8Array {
  return encodeValue(frame)
}

/** Throws `MalformedFrame`, `NotCanonical`. */
export function decodeDrawFrame(payload: Uint8Array): DrawFrame {
  const fields = new Fields(decodeValue(Uint8Array.from(payload)), 'a message about draws')
  const kind = fields.oneOf('kind', ['ask', 'parts', 'relay', 'order'])
  if (kind === 'order') return { kind, order: fields.bytes('order') }
  if (kind === 'parts') return { kind, id: fields.count('id'), parts: fields.bytes('parts') }
  const names = fields.list('names', (name) => new Fields({ name }, 'a draw').bytes('name'))
  if (names.length === 0 || names.length > drawLimits.batch) {
    throw new NitroError('MalformedFrame', `a message about ${names.length} draws`)
  }
  return kind === 'relay' ? { kind, names } : { kind, id: fields.count('id'), round: fields.count('round'), names }
}
