/**
 * The builders for the operations of store transactions: `put`, `del`, `get` and `range`. Arguments are validated and
 * copied immediately, and an operation can be reused in several transactions.
 */
import { NitroError, isArrayCallback, isBytes } from '../../base/index.ts'
import type { KeyRange as CodedRange, OperationAnswer } from '../../execution/codec.ts'
import type {
  AllKeys,
  BytesLike,
  DeleteOpResult,
  GetOpResult,
  KeyRange,
  Op,
  PutOpResult,
  RangeOpResult,
  RangeQuery,
} from '../api/index.ts'
import { entriesOf, entryOf, pageOf } from './entry.ts'
import { checkNumber, keyBytes, putOperation, rangeRequest, rangeToDelete } from './input.ts'
import { deleteRules, getRules, putOpRules, rangeOpRules } from './options.ts'
import type { PutOpOptions } from './options.ts'

/** Writes a key. Throws `KeyTooLarge`, `ValueTooLarge`, `InvalidArgument`. */
export function put(key: BytesLike, value: BytesLike, options: PutOpOptions = {}): Op<PutOpResult> {
  putOpRules.check(options, 'put in a transaction')
  const operation = putOperation(key, value, options)
  // The bytes of a text are new already.
  const isText = typeof key === 'string' && typeof value === 'string'
  return {
    operation: isText
      ? operation
      : { ...operation, key: new Uint8Array(operation.key), value: new Uint8Array(operation.value) },
    result: (answer) => ({ previous: entryOf(expected(answer, 'put').previous) }),
  }
}

/** Deletes one key, or all keys of a range; deleting everything is `del({ all: true })`. Throws `KeyTooLarge`, `InvalidArgument`. */
export function del(
  target: BytesLike | KeyRange | AllKeys,
  options: { readonly prev?: boolean | undefined } = {},
): Op<DeleteOpResult> {
  const isKey = typeof target === 'string' || isBytes(target)
  const given = isArrayCallback(arguments) ? undefined : options
  if (isKey) deleteRules.check(given, 'del')
  const range = ownRange(isKey ? { start: keyBytes(target) } : rangeToDelete(target, given, 'del'))
  return {
    operation: { kind: 'delete', range, prevKv: (options.prev ?? (target as typeof options).prev) === true },
    result: (answer) => {
      const { deleted, previous } = expected(answer, 'delete')
      return { deleted, previous: entriesOf(previous) }
    },
  }
}

/** Reads one key. Throws `KeyTooLarge`, `InvalidArgument`. */
export function get(key: BytesLike, options: { readonly revision?: number | undefined } = {}): Op<GetOpResult> {
  if (!isArrayCallback(arguments)) getRules.check(options, 'get')
  const request = { ...ownRange({ start: keyBytes(key) }), revision: checkNumber(options.revision, 'revision') }
  return {
    operation: { kind: 'range', request },
    result: (answer) => entryOf(expected(answer, 'range').records[0]),
  }
}

/**
 * Reads a range, and all of it unless there is a `limit`. With a revision, it reads that past state, without the
 * transaction's own changes. Throws as `Store.range`.
 *
 * `commit` throws `LimitExceeded`, with `executed: 'yes'`, for a range that is too large for `Store.range`, or that has
 * more than 4 MiB and is changed by the transaction both before and after this read.
 */
export function range(query: RangeQuery = {}): Op<RangeOpResult> {
  rangeOpRules.check(query, 'range')
  const request = rangeRequest(query)
  return {
    operation: { kind: 'range', request: { ...request, ...ownRange(request) } },
    result: (answer) => pageOf(expected(answer, 'range')),
  }
}

/** Checks the kind of an answer. Throws `MalformedFrame` for another kind, which only a violation of the protocol can cause. */
export function expected<Kind extends OperationAnswer['kind']>(
  answer: OperationAnswer,
  kind: Kind,
): Extract<OperationAnswer, { readonly kind: Kind }> {
  if (answer.kind === kind) return answer as Extract<OperationAnswer, { readonly kind: Kind }>
  throw new NitroError('MalformedFrame', `the answer of a ${kind} is one of a ${answer.kind}`)
}

export function ownRange({ start, end, fromKey }: CodedRange): CodedRange {
  return { start: new Uint8Array(start), end: end && new Uint8Array(end), fromKey }
}
