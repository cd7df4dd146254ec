/** What members tell each other to sign names, as canonical maps. */
import { Fields, NitroError, decodeValue, encodeValue } from '../../../base/index.ts'
import { drawLimits } from '../../../execution/index.ts'

/** Asks a holder for its parts of these names, by its share of that round. */
export type Ask = {
  readonly kind: 'ask'
  readonly id: number
  readonly round: number
  readonly names: readonly Uint8Array[]
}

export type DrawFrame =
  | Ask
  /** The answer to an ask; empty if the holder can't give them. */
  | { readonly kind: 'parts'; readonly id: number; readonly parts: Uint8Array }
  /** From a member that can't compute: the receiver shall have these names signed in its place. */
  | { readonly kind: 'relay'; readonly names: readonly Uint8Array[] }

export function encodeDrawFrame(frame: DrawFrame): Uint8Array {
  return encodeValue(frame)
}

/** Throws `MalformedFrame`, `NotCanonical`. */
export function decodeDrawFrame(payload: Uint8Array): DrawFrame {
  const fields = new Fields(decodeValue(Uint8Array.from(payload)), 'a message about draws')
  const kind = fields.oneOf('kind', ['ask', 'parts', 'relay'])
  if (kind === 'parts') return { kind, id: fields.count('id'), parts: fields.bytes('parts') }
  const names = fields.list('names', (name) => new Fields({ name }, 'a draw').bytes('name'))
  if (names.length === 0 || names.length > drawLimits.batch) {
    throw new NitroError('MalformedFrame', `a message about ${names.length} draws`)
  }
  return kind === 'relay' ? { kind, names } : { kind, id: fields.count('id'), round: fields.count('round'), names }
}
