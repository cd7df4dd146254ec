/**
 * The command handlers of the built-in documents program: merge updates, fold (compact), hold and delete. The machine
 * stores the changes of a document without ever materializing its content.
 */
import { emptyBytes, ByteWriter, NitroError, isNitroError, latin1 } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import type { Judged, Ledger } from '../../crdt/index.ts'
import { revisionOf, valueBytes } from '../documents/documents.ts'
import type { DocumentHead, Documents } from '../documents/documents.ts'
import { ledgerOf } from '../documents/ledger-cache.ts'
import { baseOf } from '../documents/unfolded.ts'
import {
  decodeDocumentKey,
  decodeFoldArgs,
  decodeMergeArgs,
  documentKinds,
  documentLimits,
  encodeDocumentBase,
} from '../format/document-codec.ts'
import type { FoldArgs, MergeArgs } from '../format/document-codec.ts'
import { baseKey, updateKey } from '../format/document-key.ts'
import { signedBatchesFlag } from '../format/flags.ts'
import type { MachineLimits } from '../format/limits.ts'
import { isReserved, reservedKey } from '../format/reserved.ts'
import { okStatus } from '../format/result.ts'
import { decodeUpdateArgs } from '../format/update-codec.ts'
import type { State } from '../keys/state.ts'
import type { Space } from '../space/space.ts'
import type { TxnContext } from './txn.ts'

/** The name of a document as latin1. Throws `KeyTooLarge`, and `InvalidArgument` for a reserved one. */
export function documentName(key: Uint8Array, { keyBytes }: MachineLimits): string {
  const name = latin1(key)
  // Zero bytes take two in the keys of records, whose length has 16 bits.
  const isTooLong = key.length > keyBytes || (key.length > 0x7000 && baseKey(name).length > 0xfff0)
  if (key.length === 0 || isTooLong) {
    const details = { bytes: key.length, limit: keyBytes }
    throw new NitroError('KeyTooLarge', `${key.length} bytes; the limit is ${keyBytes}`, { details })
  }
  if (isReserved(name)) throw reservedKey()
  return name
}

export function merge(context: TxnContext, reader: ByteReader): Uint8Array {
  const args = decodeMergeArgs(reader)
  const { state, documents, leases, limits } = context
  const name = documentName(args.key, limits)
  const head = documents.find(name)
  if (args.created !== 0 && args.created !== head?.created) throw documentGone(head)
  // The writer opened the name before the Yjs document existed. This answer closes its document handle, and gives the
  // user a copy.
  if (head?.kind === documentKinds.yjs) throw documentGone(head)
  checkLength('updateBytes', args.update.length)
  // The ledger may have to be read from the whole document. It is mostly cached, so a byte costs little.
  if (head !== undefined && context.meter.isOn)
    context.meter.charge((valueBytes(documents.open().records, head.base) + (head.tail?.bytes ?? 0)) >> 2)
  const ledger = head === undefined ? ledgerOf(emptyBytes) : documents.ledgers.of(documents.open(), head)
  // On BFT a member may forge updates. Raft's logs have accepted such updates, and must replay as they ran.
  const isStrict = context.activation.flagOn(signedBatchesFlag)
  const base = isStrict ? () => baseOf(documents, name)?.document ?? emptyBytes : undefined
  const judged = inspectUpdate(ledger, args.update, base)
  if (judged.unknown < args.fresh) throw conflict('replica')
  if (judged.unknown === 0) return answer(head?.changed ?? state.revision, head?.created ?? 0)
  checkMerge(context, args, judged, head)
  if (head === undefined && args.lease !== 0) leases.checkAttach(args.lease, 1)
  checkRoom(context.space, name, head, args.update)
  const revision = state.revision + 1
  if (head === undefined) documents.begin(name, documentKinds.nitro, args.lease, revision)
  const key = head?.key ?? baseKey(name)
  documents.merge(key, documentKinds.nitro, args.update, revision)
  documents.latestMs = Math.max(documents.latestMs, judged.latestMs)
  state.revision = revision
  ledger.admit(judged)
  documents.ledgers.keep(key, ledger)
  return answer(revision, head?.created ?? revision)
}

/**
 * Determines which events of an update are new. Error details are replicated and can never change, so they are reduced
 * to the id of the missing event.
 */
function inspectUpdate(ledger: Ledger, update: Uint8Array, base: (() => Uint8Array) | undefined): Judged {
  try {
    return ledger.judge(update, base)
  } catch (thrown) {
    if (!isNitroError(thrown)) throw thrown
    const { rid, seq } = thrown.details
    throw new NitroError(
      thrown.code,
      thrown.message,
      rid === undefined || seq === undefined ? {} : { details: { rid, seq } },
    )
  }
}

function checkMerge(
  { sync, documents }: TxnContext,
  { update, created, only }: MergeArgs,
  { latestMs }: Judged,
  head: DocumentHead | undefined,
): void {
  const { aheadMs } = documentLimits
  // A change is timestamped slightly later than its predecessors, which a leader with a wrong clock may have accepted.
  if (latestMs > Math.max(sync.wallTime + aheadMs, documents.latestMs + 1)) {
    const details = { reason: 'ahead', latestMs, wallMs: sync.wallTime }
    throw new NitroError('InvalidArgument', 'the times in the update are too far ahead', { details })
  }
  if (head?.tail?.hold !== undefined) throw overloaded('folding')
  if (head !== undefined) checkSize(documents, head, update.length)
  // A writer that knows of no document has seen no change, not even one at revision 1.
  const seen = created === 0 ? 0 : only
  if (only !== 0 && (head?.changed ?? 0) > seen) throw conflict('changed')
}

/**
 * An oversized document accepts only small updates, which may shrink it. Base and updates together must fit into one
 * fold.
 */
function checkSize(documents: Documents, { base, kind, tail }: DocumentHead, bytes: number): void {
  const { baseBytes, smallBytes, wholeBytes, tailUpdates } = documentLimits
  const folded = valueBytes(documents.open().records, base)
  if (kind === documentKinds.nitro && folded > baseBytes && bytes > smallBytes) throw tooLarge('baseBytes', folded)
  const whole = folded + (tail?.bytes ?? 0) + bytes
  if (whole <= wholeBytes && (tail?.updates.length ?? 0) < tailUpdates) return
  throw tail === undefined ? tooLarge('wholeBytes', whole) : overloaded('tail')
}

const emptyBaseBytes = encodeDocumentBase({ kind: documentKinds.nitro, upTo: 0, document: emptyBytes }).length

/** Throws `NoSpace` unless the update fits, together with the base of a new document. */
function checkRoom(space: Space, name: string, head: DocumentHead | undefined, update: Uint8Array): void {
  const growth = space.growth()
  if (growth === undefined) return
  const key = baseKey(name)
  if (head === undefined) growth.record(key.length + emptyBaseBytes, 1)
  growth.record(updateKey(key, 0).length + update.length, 0).check()
}

export function fold({ state, documents, limits }: TxnContext, reader: ByteReader): Uint8Array {
  const args = decodeFoldArgs(reader)
  const head = documents.find(documentName(args.key, limits))
  if (head === undefined || head.created !== args.created) throw documentGone(head)
  checkKind(head, documentKinds.nitro)
  const { upTo, document } = args
  const hasNothing = upTo === 0 && head.tail?.hold === undefined
  if (hasNothing) return answer(state.revision)
  const revision = state.revision + 1
  if (upTo !== 0) {
    checkLength('foldedBytes', document.length)
    if (upTo < head.upTo || upTo > state.revision) {
      throw new NitroError('InvalidArgument', `the document was folded up to ${head.upTo}`, {
        details: { upTo: head.upTo },
      })
    }
    const ledger = ledgerWith(documents.open(), head, args)
    documents.fold(head, document, upTo, revision)
    documents.ledgers.keep(head.key, ledger)
  }
  // A hold that was placed after `upTo` needs another fold.
  const held = documents.heldAt(head)
  if (upTo === 0 || held <= upTo) documents.release(head, revision)
  // A hold is a request to erase the document's past, which includes the watch history.
  if (held !== 0 && held <= upTo) documents.forgetBefore(revision)
  state.revision = revision
  return answer(revision)
}

/**
 * Builds the ledger of the new base plus the updates that arrived during the fold. Throws `Conflict` if one of them is
 * concurrent with the history that the fold discards, since it could no longer be merged.
 */
function ledgerWith(state: State, { tail }: DocumentHead, { document, upTo }: FoldArgs): Ledger {
  const ledger = ledgerOf(document)
  try {
    for (const update of tail?.updates ?? []) {
      if (revisionOf(state.records, update) > upTo) ledger.admit(ledger.judge(state.readValue(update)))
    }
  } catch (thrown) {
    if (isNitroError(thrown) && thrown.code !== 'StateDamaged') throw conflict('changed')
    throw thrown
  }
  return ledger
}

/** Stores a Yjs update (kind 2). The engine cannot split it, so it may be as large as a base. */
export function append({ state, documents, limits, space }: TxnContext, reader: ByteReader): Uint8Array {
  const { key, created, update } = decodeUpdateArgs(reader)
  const name = documentName(key, limits)
  const head = documents.find(name)
  if (created !== 0 && created !== head?.created) throw documentGone(head)
  checkKind(head, documentKinds.yjs)
  checkLength('baseBytes', update.length)
  checkRoom(space, name, head, update)
  const revision = state.revision + 1
  if (head === undefined) documents.begin(name, documentKinds.yjs, 0, revision)
  else checkSize(documents, head, update.length)
  documents.merge(head?.key ?? baseKey(name), documentKinds.yjs, update, revision)
  state.revision = revision
  return answer(revision, head?.created ?? revision)
}

/**
 * Applies a client's fold of a Yjs document. A fold that covers no stored update has lost a race and is ignored, since
 * it may lack content of the current base.
 */
export function replace({ state, documents, limits }: TxnContext, reader: ByteReader): Uint8Array {
  const { key, created, upTo, document } = decodeFoldArgs(reader)
  const head = documents.find(documentName(key, limits))
  if (head === undefined || head.created !== created) throw documentGone(head)
  checkKind(head, documentKinds.yjs)
  checkLength('baseBytes', document.length)
  if (upTo > state.revision) throw new NitroError('InvalidArgument', `there is no revision ${upTo} yet`)
  const first = head.tail?.updates[0]
  if (first === undefined || revisionOf(documents.open().records, first) > upTo) return answer(state.revision, 0)
  const revision = state.revision + 1
  documents.fold(head, document, upTo, revision)
  state.revision = revision
  return answer(revision, 1)
}

function checkKind(head: DocumentHead | undefined, kind: number): void {
  if (head === undefined || head.kind === kind) return
  throw new NitroError('UnsupportedFormat', 'the document is of another kind', { details: { kind: head.kind } })
}

export function remove({ state, documents, limits }: TxnContext, reader: ByteReader): Uint8Array {
  const name = documentName(decodeDocumentKey(reader), limits)
  const key = baseKey(name)
  const revision = state.revision + 1
  if (!documents.remove(key, revision)) return answer(state.revision, 0)
  documents.ledgers.forget(key)
  state.revision = revision
  return answer(revision, 1)
}

export function hold({ state, documents, limits }: TxnContext, reader: ByteReader): Uint8Array {
  const name = documentName(decodeDocumentKey(reader), limits)
  const head = documents.find(name)
  if (head === undefined) throw documentGone(head)
  checkKind(head, documentKinds.nitro)
  if (head.tail?.hold !== undefined) return answer(state.revision)
  const revision = state.revision + 1
  documents.hold(head, revision)
  state.revision = revision
  return answer(revision)
}

function answer(...numbers: readonly number[]): Uint8Array {
  const writer = new ByteWriter(16)
  writer.u8(okStatus)
  for (const number of numbers) writer.uint(number)
  return writer.take()
}

function checkLength(name: 'updateBytes' | 'baseBytes' | 'foldedBytes', bytes: number): void {
  if (bytes > documentLimits[name]) throw tooLarge(name, bytes)
}

function tooLarge(name: 'updateBytes' | 'foldedBytes' | 'baseBytes' | 'wholeBytes', bytes: number): NitroError {
  const limit = documentLimits[name]
  const what = name === 'updateBytes' ? 'a change' : 'the document'
  return new NitroError('LimitExceeded', `${what} has ${bytes} bytes; the limit is ${limit}`, {
    details: { name, limit },
  })
}

function documentGone(head: DocumentHead | undefined): NitroError {
  const details = { created: head?.created ?? 0 }
  return new NitroError('DocumentGone', 'the document was deleted', { details })
}

function conflict(reason: 'replica' | 'changed'): NitroError {
  return new NitroError('Conflict', reason === 'replica' ? 'its replica id is in use' : 'the document has changed', {
    details: { reason },
  })
}

function overloaded(reason: 'folding' | 'tail'): NitroError {
  return new NitroError('Overloaded', 'the document must be compacted first', { details: { reason } })
}
