/** The document methods of a store. They load the document code and open the device's storage on first use. */
import { NitroError, copyData, silentLogger, systemRandom, untraced } from '../../base/index.ts'
import type { Logger, Random } from '../../base/index.ts'
import type {
  BytesLike,
  DocumentEntry,
  DocumentOptions,
  DocumentStore,
  DocumentWarning,
  DocumentsOptions,
  Engine,
  KeepDocumentsOptions,
  KeptDocuments,
  LiveDocument,
  OpenPresence,
  RequestOptions,
} from '../api/index.ts'
import type { DocumentStorage, Documents, DocumentsParts, Network } from '../documents/index.ts'
import { Reporter, notifyAll } from '../waiting/index.ts'
import type { UpdatePorts } from './conditional.ts'
import { deleteDocRules, docRules, docsRules, keepDocsRules } from './options.ts'

export interface DocumentsPorts extends UpdatePorts {
  readonly random?: Random | undefined
  readonly logger?: Logger | undefined
  /** The state of the connection to the cluster. */
  readonly network?: Network | undefined
  readonly lines?: DocumentsParts['lines']
  /** Opens this device's document storage. */
  readonly storage?: (() => Promise<DocumentStorage>) | undefined
  readonly onWarning?: ((warning: DocumentWarning) => void) | undefined
}

export type DocumentsCode = typeof import('../documents/index.ts')

/** Loads the code for documents, which is as large as the rest of a client. */
export type LoadDocuments = () => Promise<DocumentsCode>

export class LazyDocuments implements DocumentStore {
  private readonly engine: Engine
  private readonly ports: DocumentsPorts
  private readonly loadCode: LoadDocuments
  private loading: Promise<Documents> | undefined
  private isClosed = false

  constructor(engine: Engine, ports: DocumentsPorts, loadCode: LoadDocuments) {
    this.engine = engine
    this.ports = ports
    this.loadCode = loadCode
  }

  private load(): Promise<Documents> {
    if (this.isClosed) return Promise.reject(new NitroError('Closed', 'the engine is closed'))
    this.loading ??= untraced(() => this.loaded()).catch((error: unknown) => {
      // The next call tries again: a page may have lost its network while it loaded.
      this.loading = undefined
      throw error
    })
    return this.loading
  }

  private async loaded(): Promise<Documents> {
    const { logger = silentLogger, storage, random = systemRandom, lines = [], onWarning, ...ports } = this.ports
    const warn = (warning: DocumentWarning): void => {
      const [fields, message] = [
        { key: warning.key, reason: warning.error.message },
        'changes of a document are at risk',
      ]
      if (onWarning === undefined) return new Reporter(logger).warn(message, fields)
      logger.warn(fields, message)
      // Deferred, because the listener may change the document.
      void Promise.resolve().then(() => notifyAll(logger, [onWarning], warning))
    }
    const parts = { engine: this.engine, ports: { ...ports, random, warn, logger }, lines }
    if (storage === undefined) return new (await this.loadCode()).Documents(parts)
    const [{ Documents, DeviceMaintenance }, opened] = await Promise.all([this.loadCode(), storage()])
    return new Documents({
      ...parts,
      lines: [...lines, opened.line],
      maintenance: (host) => new DeviceMaintenance(host, opened, logger),
    })
  }

  async doc(key: BytesLike, options?: DocumentOptions): Promise<LiveDocument> {
    docRules.check(options, 'doc')
    const args = [copyData(key), docRules.copy(options)] as const
    const documents = await this.load()
    return untraced(() => documents.doc(...args))
  }

  async presence(key: BytesLike): Promise<OpenPresence> {
    const own = copyData(key)
    const documents = await this.load()
    return untraced(() => documents.presence(own))
  }

  docs(options?: DocumentsOptions): AsyncGenerator<DocumentEntry, void, undefined> {
    return this.list(docsRules.copy(options))
  }

  private async *list(options?: DocumentsOptions): AsyncGenerator<DocumentEntry, void, undefined> {
    docsRules.check(options, 'docs')
    yield* (await this.load()).docs(options)
  }

  async deleteDoc(
    key: BytesLike,
    options?: RequestOptions,
  ): Promise<{ readonly revision: number; readonly deleted: boolean }> {
    deleteDocRules.check(options, 'deleteDoc')
    const args = [copyData(key), deleteDocRules.copy(options)] as const
    return (await this.load()).deleteDoc(...args)
  }

  async forgetDoc(key: BytesLike, options?: RequestOptions): Promise<{ readonly revision: number }> {
    deleteDocRules.check(options, 'forgetDoc')
    const args = [copyData(key), deleteDocRules.copy(options)] as const
    return (await this.load()).forgetDoc(...args)
  }

  keepDocs(options: KeepDocumentsOptions): KeptDocuments {
    keepDocsRules.check(options, 'keepDocs')
    if (this.ports.storage === undefined) {
      throw new NitroError(
        'InvalidArgument',
        "keepDocs needs local storage: give connect a storage, as in storage: 'notes'",
      )
    }
    const own = keepDocsRules.copy(options)
    const kept = this.load().then((documents) => documents.keepDocs(own))
    const fresh = kept.then((one) => one.fresh)
    fresh.catch(() => undefined)
    const close = async (): Promise<void> => (await kept).close()
    return { fresh, close, [Symbol.asyncDispose]: close }
  }

  /** With storage, loads eagerly, so that changes left from an earlier run are sent even if no document is opened. */
  start(): void {
    if (this.ports.storage !== undefined) this.load().catch(() => undefined)
  }

  /** Called when the cluster is reachable again. */
  retryNow(): void {
    this.loading?.then((documents) => documents.retryNow()).catch(() => undefined)
  }

  /** Closes all documents, after sending uncommitted changes if possible. Throws at the end if changes are not saved. */
  async close(): Promise<void> {
    this.isClosed = true
    await this.loading?.then(
      (documents) => documents.close(),
      () => undefined,
    )
  }
}
