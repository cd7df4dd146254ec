/**
 * Implements the store's API for collaborative documents (open, list, delete, presence) on any engine, client or
 * embedded node.
 */
import { NitroError, fromLatin1, latin1, text, utf8 } from '../../base/index.ts'
import type { RelayConnection } from '../../net/gossip/codec.ts'
import type {
  BytesLike,
  DocumentEntry,
  DocumentOptions,
  DocumentStore,
  DocumentsOptions,
  Engine,
  KeepDocumentsOptions,
  KeptDocuments,
  LiveDocument,
  OpenPresence,
  RequestOptions,
} from '../api/index.ts'
import { Pacer } from '../waiting/index.ts'
import { checkDocumentOptions, checkListOptions, keyOf, toBytes } from './checks.ts'
import { forget } from './forget.ts'
import { initialOf } from './initial-content.ts'
import { DocumentHandle } from './document-handle.ts'
import type { DocumentHandleParts } from './document-handle.ts'
import { DocumentLog, startStateOf } from './log.ts'
import { DocumentPresence } from './presence.ts'
import { Rooms } from './rooms/rooms.ts'
import type { DocumentPorts } from './sender.ts'
import type { DeviceMaintenance, MaintenanceHost } from './offline/maintenance.ts'

/** The page size for listing documents. */
const pageDocuments = 1_000
export interface DocumentsParts {
  readonly engine: Engine
  readonly ports: DocumentPorts
  /** Connections to relays, through which peers with the same documents open reach each other. */
  readonly lines?: readonly (RelayConnection | undefined)[] | undefined
  /** Creates the link to local storage; absent if the client has none. */
  readonly maintenance?: ((host: MaintenanceHost) => DeviceMaintenance) | undefined
}

export class Documents implements DocumentStore {
  private readonly log: DocumentLog
  private readonly ports: DocumentPorts
  private readonly handles = new Set<DocumentHandle>()
  /** The names of documents that applications are opening, one entry for each call. */
  private readonly wanted: string[] = []
  private readonly maintenance: DeviceMaintenance | undefined
  private readonly lines: NonNullable<DocumentsParts['lines']>
  private rooms: Rooms | undefined
  private isClosed = false

  constructor({ engine, ports, maintenance, lines = [] }: DocumentsParts) {
    this.lines = lines
    const log = new DocumentLog(engine)
    this.log = log
    this.ports = ports
    const openInBackground = (name: string, options: DocumentOptions): Promise<DocumentHandle> =>
      this.open(text(fromLatin1(name)), options, true)
    const { handles, wanted } = this
    this.maintenance = maintenance?.({ log, ports, handles, wanted, openInBackground })
    this.retryNow()
  }

  async doc(given: BytesLike, options: DocumentOptions = {}): Promise<LiveDocument> {
    const key = keyOf(given)
    checkDocumentOptions(options)
    const name = latin1(utf8(key))
    this.wanted.push(name)
    try {
      await this.maintenance?.release(name)
      // Otherwise the new handle would lack the pending changes of one that is closing.
      const earlier = [...this.handles].filter((handle) => handle.key === key)
      if (earlier.length > 0) await Promise.all(earlier.map((handle) => handle.finishClosing(options)))
      return await this.open(key, options, false)
    } finally {
      this.wanted.splice(this.wanted.indexOf(name), 1)
    }
  }

  private async open(key: string, options: DocumentOptions, isBackground: boolean): Promise<DocumentHandle> {
    const name = latin1(utf8(key))
    const { initial, lease = 0 } = options
    const filling = initial && initialOf(initial)
    const stored = await this.maintenance?.open(name)
    const { log, ports } = this
    let handle: DocumentHandle
    const closed = (): void => void this.handles.delete(handle)
    const parts: DocumentHandleParts = {
      name,
      key,
      log,
      ports,
      lease,
      stored,
      trimsHistory: options.history === 'recent',
      isBackground,
      closed,
      rooms: () => this.openRooms(),
    }
    try {
      const kept = stored && (await this.maintenance?.begin(name, stored, filling, options))
      const state = kept ?? startStateOf(await log.read(name, 0, options))
      // Nothing would wait for the changes of a handle that comes so late.
      if (this.isClosed) throw new NitroError('Closed', 'the node or client was closed')
      handle = new DocumentHandle(parts, state)
    } catch (error) {
      await stored?.close()
      throw error
    }
    this.handles.add(handle)
    handle.start(stored === undefined && handle.createRevision === 0 ? filling : undefined)
    return handle
  }

  private openRooms(): Rooms {
    this.rooms ??= new Rooms(this.lines, this.ports)
    return this.rooms
  }

  async presence(key: BytesLike): Promise<OpenPresence> {
    const name = latin1(utf8(keyOf(key)))
    const presence = new DocumentPresence(this.ports.random, this.ports.logger)
    this.openRooms().seat(name, presence)
    return presence
  }

  async *docs(options: DocumentsOptions = {}): AsyncGenerator<DocumentEntry, void, undefined> {
    // A prefix given by mistake would count as options without one, and list everything.
    checkListOptions(options)
    const { prefix = '', limit = Infinity } = options
    if (options.limit !== undefined && !(Number.isSafeInteger(limit) && limit >= 1)) {
      throw new NitroError('InvalidArgument', `limit is ${limit}; it must be a whole number from 1 on`)
    }
    const start = latin1(toBytes(prefix))
    const pacer = new Pacer(this.ports)
    let after = ''
    for (let left = limit; left > 0;) {
      const page = await this.log.list(start, after, Math.min(left, pageDocuments), options)
      for (const { key, created, changed, lease, sizeBytes } of page.documents) {
        if (pacer.isDue()) await pacer.turn()
        yield { key: text(key), createRevision: created, modRevision: changed, lease, sizeBytes }
      }
      const last = page.documents.at(-1)
      if (!page.more || last === undefined) return
      after = latin1(last.key)
      left -= page.documents.length
    }
  }

  async deleteDoc(
    key: BytesLike,
    options?: RequestOptions,
  ): Promise<{ readonly revision: number; readonly deleted: boolean }> {
    return this.log.delete(latin1(utf8(keyOf(key))), options)
  }

  async forgetDoc(key: BytesLike, options: RequestOptions = {}): Promise<{ readonly revision: number }> {
    const name = latin1(utf8(keyOf(key)))
    return forget(this.log, this.ports, name, options)
  }

  keepDocs({ prefix, history }: KeepDocumentsOptions): KeptDocuments {
    if (this.maintenance === undefined) throw new NitroError('InvalidArgument', 'keepDocs needs the option storage')
    checkDocumentOptions({ history })
    return this.maintenance.keep(latin1(toBytes(prefix)), history === 'recent')
  }

  /**
   * Called when the log becomes reachable. Sends all pending changes, including those of stored documents that are not
   * open.
   */
  retryNow(): void {
    for (const handle of this.handles) handle.retryNow()
    // While it closes, only the open documents are still sent.
    if (this.isClosed) return
    void this.maintenance?.sweep()
    void this.maintenance?.checkForLosses()
  }

  /** Closes all documents. If one has changes that are not saved, this throws its error at the end. */
  async close(): Promise<void> {
    this.isClosed = true
    await this.maintenance?.stop()
    const closed = [...this.handles].map((handle) => handle.close())
    await Promise.allSettled(closed)
    this.rooms?.close()
    // The handles have written all that they had.
    await this.maintenance?.close().catch(() => undefined)
    await Promise.all(closed)
  }
}
