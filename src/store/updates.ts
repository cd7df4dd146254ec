/**
 * Implements the update log of Yjs documents (document kind 2) on top of an `Engine`. It depends on the document code,
 * so it is loaded on first use.
 */
import {
  ByteReader,
  NitroError,
  bindContext,
  fromLatin1,
  isBytes,
  isClosedByOwner,
  isNitroError,
  latin1,
  text,
  utf8,
} from '../../base/index.ts'
import type { Logger } from '../../base/index.ts'
import {
  decodeDocumentBase,
  decodeMergeResult,
  documentBounds,
  documentKinds,
  documentLimits,
  documentWatchFilters,
  encodeDocumentKey,
  encodeFoldArgs,
  inPartsVersion,
  readDocumentKey,
} from '../../execution/format/document-codec.ts'
import type { DocumentBase } from '../../execution/format/document-codec.ts'
import { uploadPurposes } from '../../execution/format/document-parts-codec.ts'
import { largeDocumentLimits } from '../../execution/format/document-sizes-codec.ts'
import type { DocumentSizes } from '../../execution/format/document-sizes-codec.ts'
import { decodeWriters, encodeUpdateArgs } from '../../execution/format/update-codec.ts'
import type {
  AppendUpdateOptions,
  BytesLike,
  Engine,
  ReadOptions,
  RequestOptions,
  StoredUpdate,
  StoredUpdates,
  UpdateLog,
  WatchDelivery,
} from '../api/index.ts'
import { DocumentLog, explained, sendInParts, usualPartBytes, withoutEffect } from '../documents/index.ts'
import type { LongCommand } from '../documents/index.ts'
import { Reporter } from '../waiting/index.ts'
import { keyBytes } from './input.ts'
import { appendUpdateRules } from './options.ts'

const program = 'nitro documents'
const watching = { ...documentWatchFilters, creditBytes: 1 << 20, progressMs: 0 }

type Position = Pick<StoredUpdates, 'createRevision' | 'revision'>

export class EngineUpdates implements UpdateLog {
  private readonly engine: Engine
  /** The key as latin1. */
  private readonly name: string
  private readonly reporter: Reporter

  constructor(engine: Engine, key: BytesLike, logger?: Logger) {
    this.reporter = new Reporter(logger)
    const bytes = keyBytes(key)
    this.engine = engine
    this.name = latin1(bytes)
    if (typeof key === 'string' ? text(bytes) === key : latin1(utf8(text(bytes))) === this.name) return
    // `docs` could not name such a document, nor `deleteDoc` delete it.
    throw new NitroError('InvalidArgument', 'the key of a document is text; this is no valid Unicode')
  }

  sizes(options?: ReadOptions): Promise<DocumentSizes> {
    return new DocumentLog(this.engine).limits(options)
  }

  /** The writers of the deleted documents that had this name. */
  async deletedWriters(options?: ReadOptions): Promise<number[]> {
    const args = encodeDocumentKey(fromLatin1(this.name))
    return decodeWriters(await this.engine.query(program, 'deletedWriters', args, options))
  }

  read(options?: ReadOptions): Promise<StoredUpdates> {
    return this.readAfter(0, options)
  }

  private async readAfter(after: number, options?: ReadOptions): Promise<StoredUpdates> {
    const { created, revision, base, updates } = await new DocumentLog(this.engine).read(this.name, after, options)
    const stored = updates.map((one) => ({ revision: one.revision, bytes: one.update }))
    return { createRevision: created, revision, base: base && baseOf(base), updates: stored }
  }

  async append(update: Uint8Array, options?: AppendUpdateOptions): Promise<Position> {
    appendUpdateRules.check(options, 'append')
    const created = checkRevision(options?.createRevision ?? 0)
    const key = fromLatin1(this.name)
    const sent = isLong(update, 'an update')
      ? this.sendLong({ key, created, purpose: uploadPurposes.append, bytes: update }, options)
      : this.engine.command(program, 'append', encodeUpdateArgs({ key, created, update }), options)
    const result = decodeMergeResult(await sent.catch(explain))
    return { revision: result.revision, createRevision: result.created }
  }

  /**
   * Appends an update that fits only because it also deletes. The caller has measured that the folded document will be
   * within its limit or no larger than before, and folds it next.
   */
  async appendMeasured(update: Uint8Array, createRevision: number): Promise<Position> {
    const command = { key: fromLatin1(this.name), created: createRevision, purpose: uploadPurposes.appendMeasured }
    const result = decodeMergeResult(await this.sendLong({ ...command, bytes: update }).catch(explain))
    return { revision: result.revision, createRevision: result.created }
  }

  async fold(read: Position, base: Uint8Array, options?: RequestOptions): ReturnType<UpdateLog['fold']> {
    const created = checkRevision(read?.createRevision)
    const upTo = checkRevision(read.revision)
    const key = fromLatin1(this.name)
    const sent = isLong(base, 'a base')
      ? this.sendLong({ key, created, upTo, purpose: uploadPurposes.replace, bytes: base }, options)
      : this.engine.command(program, 'replace', encodeFoldArgs({ key, created, upTo, document: base }), options)
    const reader = new ByteReader(await sent.catch(explain))
    return { revision: reader.uint(), folded: reader.u8() === 1 }
  }

  private async sendLong(command: Omit<LongCommand, 'partBytes'>, options?: RequestOptions): Promise<Uint8Array> {
    // Copied, because the caller may reuse its buffer as soon as the call has returned its promise.
    const bytes = new Uint8Array(command.bytes)
    const { documentBytes } = await this.sizes(options).catch(withoutEffect)
    if (bytes.length > usualPartBytes * largeDocumentLimits.parts)
      throw new NitroError('LimitExceeded', '', {
        details: { name: 'documentBytes', limit: documentBytes },
        executed: 'no',
      })
    const sent = await sendInParts(this.engine, { ...command, bytes, partBytes: usualPartBytes }, options)
    if ('known' in sent) throw new NitroError('MalformedFrame', 'an upload without an id')
    return sent.payload
  }

  async follow(take: (updates: StoredUpdates) => unknown, options: RequestOptions = {}): Promise<void> {
    if (typeof take !== 'function') throw new NitroError('InvalidArgument', 'follow takes a function')
    const bound = bindContext(take)
    let at: Position = { createRevision: 0, revision: 0 }
    const deliver = (next: StoredUpdates): void => {
      const { createRevision, revision } = next
      if (at.createRevision !== 0 && createRevision !== at.createRevision) throw gone()
      at = { createRevision, revision }
      this.reporter.ifRejected(bound(next), 'the callback of follow has failed')
    }
    for (;;) {
      await this.readAfter(at.revision, options).then(deliver)
      try {
        if ((await this.watchFrom(at, deliver, options.signal)) === 'closed') return
      } catch (error) {
        if (!isNitroError(error, 'Compacted')) throw error
      }
    }
  }

  /**
   * Uses the engine's listener API directly. A gateway has thousands of these watches, and an iterator takes several
   * times the memory. Resolves with `long` at an update that is stored in parts, which must be read.
   */
  private watchFrom(
    from: Position,
    deliver: (next: StoredUpdates) => void,
    signal?: AbortSignal,
  ): Promise<'closed' | 'long'> {
    signal?.throwIfAborted()
    const [start, end] = documentBounds(this.name)
    const range = { start: fromLatin1(start), end: fromLatin1(end) }
    let { createRevision } = from
    return new Promise((resolve, reject) => {
      const close = (): void => {
        watch.close()
        signal?.removeEventListener('abort', aborted)
      }
      const ended = (error: unknown): void => {
        close()
        if (isClosedByOwner(error)) resolve('closed')
        else reject(error)
      }
      const aborted = (): void => ended(signal?.reason)
      const delivered = (delivery: WatchDelivery): void => {
        try {
          for (const { revision, events } of delivery.revisions()) {
            for (const { key, entry } of events) {
              signal?.throwIfAborted()
              if (entry === undefined) throw gone()
              if (entry.version > inPartsVersion) {
                close()
                return resolve('long')
              }
              const bytes = new Uint8Array(entry.value)
              if (readDocumentKey(latin1(key))?.kind === 'base') {
                baseOf(decodeDocumentBase(bytes))
                createRevision = revision
              } else deliver({ createRevision, revision, base: undefined, updates: [{ revision, bytes }] })
            }
          }
          watch.consumed(delivery.sizeBytes)
        } catch (error) {
          ended(error)
        }
      }
      const listener = { opened: ignore, progress: ignore, delivered, ended }
      const watch = this.engine.watch({ range, fromRevision: from.revision + 1, ...watching }, listener)
      signal?.addEventListener('abort', aborted)
    })
  }
}

function ignore(): void {}

/** Throws `UnsupportedFormat`. */
function baseOf({ kind, upTo, document }: DocumentBase): StoredUpdate | undefined {
  if (kind !== documentKinds.yjs) throw otherKind()
  return upTo === 0 ? undefined : { revision: upTo, bytes: document }
}

/** Whether bytes must be sent in parts. Throws `InvalidArgument`. */
function isLong(bytes: Uint8Array, what: string): boolean {
  if (!isBytes(bytes)) throw new NitroError('InvalidArgument', `${what} must be a Uint8Array`)
  return bytes.length > documentLimits.baseBytes
}

function checkRevision(revision: number): number {
  if (Number.isSafeInteger(revision) && revision >= 0) return revision
  throw new NitroError('InvalidArgument', `${revision} is no revision`)
}

/** Adds a message to the cluster's error, which carries only a code. */
function explain(error: unknown): never {
  if (isNitroError(error, 'UnsupportedFormat')) throw otherKind()
  if (isNitroError(error, 'LimitExceeded') && error.details['name'] === 'documentBytes') throw explained(error)
  throw error
}

function otherKind(): NitroError {
  return new NitroError('UnsupportedFormat', 'this is no document of Yjs: store.doc opens it')
}

function gone(): NitroError {
  return new NitroError('DocumentGone', 'the document was deleted')
}
