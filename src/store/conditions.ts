/** The builders for the conditions of store transactions: `key`, `keys` and `unchanged`. */
import { NitroError, utf8 } from '../../base/index.ts'
import type { KeyRange as CodedRange, NumberTarget, Relation } from '../../execution/codec.ts'
import type {
  BytesLike,
  Condition,
  DocumentMoment,
  KeyRange,
  KeyTest,
  LiveDocument,
  NumberTest,
  ValueTest,
} from '../api/index.ts'
import { codedRange, keyBytes, requireNumber, valueBytes } from './input.ts'
import { exactRangeRules } from './options.ts'

/**
 * Conditions on one key: `key('a').version.eq(0)`, `key('a').exists()`. Throws `KeyTooLarge`, `InvalidArgument`; the comparisons
 * throw `ValueTooLarge`, `InvalidArgument`.
 */
export function key(key: BytesLike): KeyTest {
  return testsOf({ start: new Uint8Array(keyBytes(key)) })
}

/** Conditions on every key of a range: `keys({ prefix: 'a/' }).missing()`. Throws as `key`. */
export function keys(range: KeyRange): KeyTest {
  exactRangeRules.check(range, 'keys')
  const { start, end, fromKey } = codedRange(range)
  // Copied, because the caller may reuse its buffers before the transaction runs.
  return testsOf({ start: new Uint8Array(start), end: end && new Uint8Array(end), fromKey })
}

/**
 * A condition that holds if the document has not changed since this copy's `revision`. After your own changes, wait
 * until that revision includes them, or the condition fails: `await note.reach((await receipt.anchored()).revision)`.
 * `exclusive` does this automatically.
 *
 * Throws `InvalidArgument` while the document has uncommitted changes, because the transaction would depend on state
 * that other clients can't see.
 */
export function unchanged(document: DocumentMoment | LiveDocument): Condition {
  if (typeof document !== 'object' || document === null) {
    throw new NitroError('InvalidArgument', 'unchanged takes an open document, or what its read() gave')
  }
  const { key: name, createRevision: created, revision } = document
  if ('open' in document && document.open > 0) {
    const message = `the log does not have all changes of ${name} yet: wait for anchored() of the last receipt, then for reach()`
    throw new NitroError('InvalidArgument', message)
  }
  return { target: 'unchanged', document: utf8(name), created, revision }
}

function testsOf(range: CodedRange): KeyTest {
  return Object.freeze<KeyTest>({
    value: valueTest(range),
    version: numberTest('version', range),
    create: numberTest('create', range),
    mod: numberTest('mod', range),
    lease: numberTest('lease', range),
    exists: () => ({ target: 'exists', range, exists: true }),
    missing: () => ({ target: 'exists', range, exists: false }),
  })
}

function numberTest(target: NumberTarget, range: CodedRange): NumberTest {
  const compare =
    (relation: Relation) =>
    (number: number): Condition => ({ target, range, relation, number: requireNumber(number, target) })
  return Object.freeze({ eq: compare('='), ne: compare('!='), lt: compare('<'), gt: compare('>') })
}

function valueTest(range: CodedRange): ValueTest {
  const compare =
    (relation: Relation) =>
    (value: BytesLike): Condition => ({ target: 'value', range, relation, value: new Uint8Array(valueBytes(value)) })
  return Object.freeze({ eq: compare('='), ne: compare('!='), lt: compare('<'), gt: compare('>') })
}
