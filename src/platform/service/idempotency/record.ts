/**
 * The storage format of an idempotency key: first the claim of the instance that runs the call, then the response.
 * Store keys include the user, so the keys of different users never collide.
 */
import {
  ByteReader,
  ByteWriter,
  NitroError,
  equalBytes,
  hash128,
  hashBytes,
  keyTags,
  utf8,
} from '../../../../base/index.ts'
import type { KeyedCall } from '../serve/idempotency.ts'

/** The limit that other APIs use for idempotency keys. */
const keyBytesMax = 255
const hashBytesCount = 16

/** `claimed`: it runs. `answered`: `answer` is its answer. `tooLong`: it is done, but the answer is too long to be kept. */
const states = ['claimed', 'answered', 'tooLong'] as const

export interface IdempotencyRecord {
  readonly state: (typeof states)[number]
  /** Identifies the run: the claim's lease, and a number that is unique within that lease. */
  readonly lease: number
  readonly claim: number
  /** A hash of the input. A deliberate collision affects only the user who caused it. */
  readonly input: Uint8Array
  readonly answer: Uint8Array
}

/** The largest response that is stored: the store's value limit minus the record header. */
const answerBytesMax: number = 1024 * 1024 - 64

/** The name under which the store keeps a call. Throws `InvalidArgument`. */
export function storeKeyOf(namespace: string, { service, endpoint, user = '', key }: KeyedCall): Uint8Array {
  if (key === '' || utf8(key).length > keyBytesMax) {
    throw new NitroError('InvalidArgument', `an idempotency key has 1 to ${keyBytesMax} bytes`)
  }
  // Only the last part may contain slashes.
  const who = user.replaceAll('%', '%25').replaceAll('/', '%2F')
  return utf8(`\0${keyTags.product}${namespace}/once/${service}/${endpoint}/${who}/${key}`)
}

export function hashOf(input: Uint8Array): Uint8Array {
  return hashBytes(hash128(input))
}

export function encodeRecord({ state, lease, claim, input, answer }: IdempotencyRecord): Uint8Array {
  const isKept = state === 'answered' && answer.length <= answerBytesMax
  const writer = new ByteWriter(64 + (isKept ? answer.length : 0))
  writer.u8(states.indexOf(state === 'answered' && !isKept ? 'tooLong' : state))
  writer.uint(lease)
  writer.uint(claim)
  writer.raw(input)
  if (isKept) writer.raw(answer)
  return writer.take()
}

/** Throws `MalformedFrame`. */
export function decodeRecord(bytes: Uint8Array): IdempotencyRecord {
  const reader = new ByteReader(bytes)
  const state = states[reader.u8()]
  if (state === undefined) throw new NitroError('MalformedFrame', 'an idempotency key of an unknown kind')
  const lease = reader.uint()
  const claim = reader.uint()
  const input = reader.raw(hashBytesCount).slice()
  return { state, lease, claim, input, answer: reader.raw(reader.remaining).slice() }
}

/** The answer of a call that is done. Throws `RequestTooLarge`. */
export function answerOf({ state, answer }: IdempotencyRecord): Uint8Array {
  if (state === 'answered') return answer
  const message = `the call was done before; its answer is gone, because only answers of up to ${answerBytesMax} bytes are kept`
  throw new NitroError('RequestTooLarge', message, { executed: 'yes' })
}

/** Throws `InvalidArgument` if the key belongs to another input. */
export function checkInput(key: string, theirs: Uint8Array, ours: Uint8Array): void {
  if (equalBytes(theirs, ours)) return
  throw new NitroError('InvalidArgument', `the idempotency key "${key}" was used with another input`)
}
