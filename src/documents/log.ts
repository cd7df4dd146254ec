/**
 * A typed client for the state machine's documents program: merges, reads, lists and deletes documents through any
 * engine.
 */
import { NitroError, emptyBytes, fromLatin1, isNitroError, latin1 } from '../../base/index.ts'
import type { DocOptions } from '../../crdt/index.ts'
import { Doc } from '../../crdt/index.ts'
import {
  decodeDocumentDeleted,
  decodeDocumentState,
  decodeDocuments,
  decodeMergeResult,
  documentKinds,
  encodeDocumentKey,
  encodeDocumentList,
  encodeDocumentRead,
  encodeMergeArgs,
} from '../../execution/format/document-codec.ts'
import type {
  DocumentList,
  DocumentState,
  DocumentUpdate,
  MergeArgs,
  MergeResult,
} from '../../execution/format/document-codec.ts'
import { decodeDocumentOutline, uploadPurposes } from '../../execution/format/document-parts-codec.ts'
import type { DocumentOutline } from '../../execution/format/document-parts-codec.ts'
import { decodeDocumentSizes } from '../../execution/format/document-sizes-codec.ts'
import type { DocumentSizes } from '../../execution/format/document-sizes-codec.ts'
import type { Engine, ReadOptions, RequestOptions } from '../api/index.ts'
import { readStored, sendInParts, usualPartBytes, withoutEffect } from './parts.ts'

const readAttemptsMax = 8

/** Names of documents are bytes as latin1, here and in all of this folder. */
export class DocumentLog {
  readonly engine: Engine
  private readonly partBytes: number
  /** The documents that were compacted to make room for a change whose outcome is still open. */
  private readonly compacted = new Set<string>()

  /** An update that is longer than `partBytes` is sent in parts of that length. */
  constructor(engine: Engine, partBytes: number = usualPartBytes) {
    this.engine = engine
    this.partBytes = partBytes
  }

  /**
   * Merges an update of any allowed length. If only the document's history may be in its way, this has the history
   * discarded and throws `Overloaded`, once: the next refusal is final.
   */
  async merge(args: MergeArgs, options?: RequestOptions): Promise<MergeResult> {
    try {
      const result =
        args.update.length > this.partBytes ? await this.mergeLong(args, options) : await this.mergeWhole(args, options)
      if (this.compacted.size > 0) this.compacted.delete(latin1(args.key))
      return result
    } catch (error) {
      throw isNitroError(error, 'LimitExceeded') ? await this.makeRoom(args.key, error, options) : error
    }
  }

  private async mergeWhole(args: MergeArgs, options?: RequestOptions): Promise<MergeResult> {
    return decodeMergeResult(await this.engine.command('nitro documents', 'merge', encodeMergeArgs(args), options))
  }

  private async mergeLong(args: MergeArgs, options?: RequestOptions): Promise<MergeResult> {
    const { update: bytes, ...others } = args
    const command = { ...others, purpose: uploadPurposes.merge, bytes, partBytes: this.partBytes }
    const sent = await sendInParts(this.engine, command, options)
    if ('payload' in sent) return decodeMergeResult(sent.payload)
    if (args.fresh === 0) return { revision: sent.known.revision, created: sent.known.created }
    throw new NitroError('Conflict', 'its replica id is in use', { details: { reason: 'replica' }, executed: 'no' })
  }

  /** Returns the error for an update that was too large. */
  private async makeRoom(key: Uint8Array, refusal: NitroError, options?: RequestOptions): Promise<NitroError> {
    const name = latin1(key)
    if (this.compacted.delete(name) || refusal.details['hasHistory'] !== true) return explained(refusal)
    try {
      await this.engine.command('nitro documents', 'hold', encodeDocumentKey(key), options)
    } catch (error) {
      return isNitroError(error, 'SignatureRequired') ? explained(refusal) : withoutEffect(error)
    }
    this.compacted.add(name)
    return new NitroError('Overloaded', 'the document is being compacted to make room', {
      details: { reason: 'folding' },
      executed: 'no',
    })
  }

  async delete(
    name: string,
    options?: RequestOptions,
  ): Promise<{ readonly revision: number; readonly deleted: boolean }> {
    const args = encodeDocumentKey(fromLatin1(name))
    return decodeDocumentDeleted(await this.engine.command('nitro documents', 'delete', args, options))
  }

  /** Reads a whole document, or the updates after a revision, fetching all pages. */
  async read(name: string, after: number, options?: ReadOptions): Promise<DocumentState> {
    const page = (from: number): Promise<DocumentState> => this.readPage(fromLatin1(name), from, options)
    let state = await page(after)
    let { base } = state
    let updates: DocumentUpdate[] = [...state.updates]
    while (state.more) {
      const next = await page(updates.at(-1)?.revision ?? after)
      // The document was folded or replaced between two pages, so the response started over.
      if (next.base !== undefined || next.created !== state.created) {
        base = next.base
        updates = []
      }
      for (const update of next.updates) updates.push(update)
      state = next
    }
    return { ...state, base, updates }
  }

  private async readPage(key: Uint8Array, after: number, options?: ReadOptions): Promise<DocumentState> {
    const args = encodeDocumentRead(key, after)
    try {
      // Copied, because the memory of an answer belongs to its frame.
      return decodeDocumentState(new Uint8Array(await this.query('read', args, options)))
    } catch (error) {
      if (!isNitroError(error, 'UnsupportedFormat') || error.details['reason'] !== 'parts') throw error
    }
    for (let attempt = 0; attempt < readAttemptsMax; attempt++) {
      const outline = decodeDocumentOutline(new Uint8Array(await this.query('outline', args, options)))
      const state = await this.readParts(key, outline, options)
      if (state !== undefined) return state
    }
    throw new NitroError('Unavailable', 'the document is compacted faster than it can be read; try again')
  }

  /** Undefined if the document was folded or deleted meanwhile. */
  private async readParts(
    key: Uint8Array,
    outline: DocumentOutline,
    options?: ReadOptions,
  ): Promise<DocumentState | undefined> {
    const document = await readStored(this.engine, key, outline.base?.document ?? emptyBytes, options)
    if (document === undefined) return undefined
    const updates: DocumentUpdate[] = []
    for (const { revision, update: stored } of outline.updates) {
      const update = await readStored(this.engine, key, stored, options)
      if (update === undefined) return undefined
      updates.push({ revision, update })
    }
    return { ...outline, base: outline.base && { ...outline.base, document }, updates }
  }

  async list(prefix: string, after: string, limit: number, options?: ReadOptions): Promise<DocumentList> {
    const args = encodeDocumentList(fromLatin1(prefix), fromLatin1(after), limit)
    return decodeDocuments(new Uint8Array(await this.query('list', args, options)))
  }

  /** Reads the limits that are in force. */
  async limits(options?: ReadOptions): Promise<DocumentSizes> {
    return decodeDocumentSizes(await this.query('limits', emptyBytes, options))
  }

  private query(method: string, args: Uint8Array, options?: ReadOptions): Promise<Uint8Array> {
    return this.engine.query('nitro documents', method, args, options)
  }
}

/** Adds the next step to the cluster's refusal of a document that is too large. */
export function explained(refusal: NitroError): NitroError {
  const { details, executed } = refusal
  if (details['name'] !== 'documentBytes') return refusal
  const message =
    `the document would have more than ${String(details['limit'])} bytes: delete some of its content in a change of its own, ` +
    'or raise the limit with "nitrostate config cluster set document-bytes"'
  return new NitroError('LimitExceeded', message, { details, executed })
}

/** The bytes of a base, which are empty if nothing has been folded. Throws `UnsupportedFormat` for a document of another kind. */
export function baseBytesOf(base: DocumentState['base']): Uint8Array {
  if (base !== undefined && base.kind !== documentKinds.nitro) {
    throw new NitroError(
      'UnsupportedFormat',
      'this is a document of Yjs, which only its gateway and store.updates open',
      { details: { kind: base.kind } },
    )
  }
  return base?.document ?? emptyBytes
}

/** Builds a `Doc` from a complete {@link DocumentLog.read}. Throws as {@link baseBytesOf}. */
export function openState({ base, updates }: Pick<DocumentState, 'base' | 'updates'>, options: DocOptions): Doc {
  const bytes = baseBytesOf(base)
  const doc = bytes.length === 0 ? new Doc(options) : Doc.decode(bytes, options)
  doc.load(updates.map(({ update }) => update))
  return doc
}

/** The state from which a document handle starts. */
export interface StartState {
  /** The cluster of a state that does not come from the log; 0 if it is unknown. */
  readonly cluster?: number
  readonly created: number
  readonly revision: number
  readonly open: (options: DocOptions) => Doc
}

/** Returns the start state for a document that was read completely from the log. */
export function startStateOf(state: DocumentState): StartState {
  return { created: state.created, revision: state.revision, open: (writer) => openState(state, writer) }
}
