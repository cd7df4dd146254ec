/**
 * Arguments of the draws program (the random beacon). The argument of `draw` is the name. Every other method takes a
 * *statement*, a message signed by a member:
 *
 *   64 bytes         the member's signature, which a node checks before the command may enter the log
 *   canonical map    `by`, the member's id, and the fields of the method
 */
import { Fields, NitroError, decodeValue, latin1, sharedKeyBytes, sharedSignatureBytes } from '../../base/index.ts'

/** The limits of draws. They are the same in every cluster. */
export const drawLimits = {
  nameBytes: 1024,
  names: 1_000_000,
  /** A larger cluster shares its key among the voters with the lowest ids. */
  holders: 15,
  /** Names that are signed and settled together. */
  batch: 64,
} as const

/** Bytes of the signature that begins a statement. */
export const statementSignatureBytes = 64

/** A member's request for a round of key generation. */
export type WantStatement = {
  readonly cluster: Uint8Array
  /** The number of rounds that the member knows of. A later round has already satisfied the request. */
  readonly rounds: number
  /** The round whose share it has lost; 0 for none. */
  readonly lost: number
}

/** The leader's statement that starts a round and aborts any round in progress. */
export type BeginStatement = {
  readonly cluster: Uint8Array
  readonly round: number
  /** The members that are to get a share, in the order of their share indexes. */
  readonly members: readonly number[]
  readonly isNew: boolean
}

/** A member's statement that it joins a round, or why it cannot. */
export type EnterStatement = {
  readonly by: number
  /** Ephemeral public keys to which the member's shares are encrypted in this round; empty if it gets no share. */
  readonly keys: Uint8Array
  readonly deals: boolean
  readonly unable: string
}

/** A dealer's commitments and the encrypted shares for all members of a round. */
export type SealedDealing = {
  readonly by: number
  readonly commitments: Uint8Array
  readonly proof: Uint8Array
  /** By share index; empty for a member that has not joined the round. */
  readonly sealed: readonly Uint8Array[]
}

/** The dealers whose dealings a member has found valid. It accuses all other dealers. */
export type Verdict = { readonly by: number; readonly good: readonly number[] }

/** The shares of a dealer's accusers, in the order of the accusation. */
export type RevealStatement = { readonly by: number; readonly shares: readonly Uint8Array[] }

/** A member's statement that it has durably stored its share for these commitments. */
export type HoldStatement = { readonly by: number; readonly commitments: Uint8Array }

/** Signatures of drawn names, made with the key whose number is `key`. */
export type SettleStatement = {
  readonly key: number
  readonly drawn: readonly { readonly name: Uint8Array; readonly signature: Uint8Array }[]
}

/** Validates the name of a draw and returns it as a latin1 key. Throws `InvalidArgument`. */
export function drawnKey(name: Uint8Array): string {
  const limit = drawLimits.nameBytes
  if (name.length === 0 || name.length > limit) {
    const message = `the name of a draw has ${name.length} bytes; it must have 1 to ${limit}`
    throw new NitroError('InvalidArgument', message, { details: { bytes: name.length, limit } })
  }
  if (name[0] === 0) throw new NitroError('InvalidArgument', 'names that begin with a zero byte are reserved')
  return latin1(name)
}

/** Decodes the fields of a statement from a copy of its bytes. Throws `MalformedFrame`, `NotCanonical`. */
export function statementFields(args: Uint8Array): Fields {
  return new Fields(decodeValue(Uint8Array.from(args.subarray(statementSignatureBytes))), 'a statement about draws')
}

const fieldLengthMax = 256

/**
 * A decoder for each kind of statement. All field sizes are bounded, to keep the state small. They throw
 * `MalformedFrame`.
 */
export const statements = {
  want: (fields: Fields): WantStatement => ({
    cluster: checkLength(fields.bytes('cluster')),
    rounds: fields.count('rounds'),
    lost: fields.count('lost'),
  }),
  begin(fields: Fields): BeginStatement {
    const members = ids(fields, 'members')
    if (members.length === 0) throw malformed()
    const cluster = checkLength(fields.bytes('cluster'))
    const round = fields.count('round')
    const isNew = fields.isTrue('isNew')
    return { cluster, round, members, isNew }
  },
  enter: (fields: Fields): EnterStatement => ({
    by: fields.count('by'),
    keys: checkLength(fields.bytes('keys')),
    deals: fields.isTrue('deals'),
    unable: checkLength(fields.text('unable')),
  }),
  deal: (fields: Fields): SealedDealing => ({
    by: fields.count('by'),
    commitments: commitments(fields),
    proof: checkLength(fields.bytes('proof')),
    sealed: pieces(fields, 'sealed'),
  }),
  judge: (fields: Fields): Verdict => ({ by: fields.count('by'), good: ids(fields, 'good') }),
  reveal: (fields: Fields): RevealStatement => ({ by: fields.count('by'), shares: pieces(fields, 'shares') }),
  hold: (fields: Fields): HoldStatement => ({ by: fields.count('by'), commitments: commitments(fields) }),
  settle(fields: Fields): SettleStatement {
    const drawn = fields.list('drawn', (item) => {
      const one = new Fields(item, 'a drawn name')
      const signature = one.bytes('signature')
      if (signature.length !== sharedSignatureBytes) throw malformed()
      return { name: one.bytes('name'), signature }
    })
    return { key: fields.count('key'), drawn: checkLength(drawn, drawLimits.batch) }
  },
}

function ids(fields: Fields, name: string): readonly number[] {
  const list = fields.list(name, (id) => new Fields({ id }, 'a member').count('id'))
  if (new Set(list).size !== list.length) throw malformed()
  return checkLength(list, drawLimits.holders)
}

function pieces(fields: Fields, name: string): readonly Uint8Array[] {
  const list = fields.list(name, (piece) => checkLength(new Fields({ piece }, 'a share').bytes('piece')))
  return checkLength(list, drawLimits.holders)
}

function commitments(fields: Fields): Uint8Array {
  return checkLength(fields.bytes('commitments'), drawLimits.holders * sharedKeyBytes)
}

function checkLength<T extends { readonly length: number }>(value: T, lengthMax = fieldLengthMax): T {
  if (value.length > lengthMax) throw malformed()
  return value
}

function malformed(): NitroError {
  return new NitroError('MalformedFrame', 'a statement about draws has a field of an impossible size')
}
