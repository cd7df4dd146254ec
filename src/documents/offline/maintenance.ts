/**
 * Connects a client's documents to its offline storage, and runs two background jobs: uploading unsent changes left by
 * processes that have exited, and downloading the documents under the key prefixes passed to `keepDocs`.
 */
import { NitroError, isNitroError, latin1, utf8 } from '../../../base/index.ts'
import type { Logger, Timer } from '../../../base/index.ts'
import type { DocumentOptions, KeptDocuments, RequestOptions } from '../../api/index.ts'
import { startStateOnDevice } from './start-state.ts'
import type { InitialContent } from '../initial-content.ts'
import { BackgroundSync } from './background-sync.ts'
import { PrefixSync } from './prefix-sync.ts'
import { syncAfterRestore } from './restore-check.ts'
import type { DocumentHandle } from '../document-handle.ts'
import type { StartState, DocumentLog } from '../log.ts'
import type { DocumentPorts } from '../sender.ts'
import { Device } from './stored-document.ts'
import type { StoredDocument } from './stored-document.ts'
import type { DocumentStorage } from './storage.ts'
import { warn } from './warnings.ts'

/** How often a device looks for orphaned journals. */
const sweepMs = 30_000

/** The parts of `Documents` that the background work needs. */
export interface MaintenanceHost {
  readonly log: DocumentLog
  readonly ports: DocumentPorts
  readonly handles: ReadonlySet<DocumentHandle>
  /** The names of documents that applications are opening. Those handles take over orphaned journals themselves. */
  readonly wanted: readonly string[]
  /** Opens a document in the background, with no application to notify. */
  readonly openInBackground: (name: string, options: DocumentOptions) => Promise<DocumentHandle>
}

export class DeviceMaintenance {
  private readonly host: MaintenanceHost
  private readonly device: Device
  private readonly backgroundSync: BackgroundSync
  private readonly kept = new Set<PrefixSync>()
  /** The documents whose unsent changes the application has been told of. */
  private readonly reported = new Set<string>()
  private sweeping: Timer | undefined
  private isStopped = false
  private hasCheckFailed = false

  constructor(host: MaintenanceHost, storage: DocumentStorage, logger: Logger) {
    this.host = host
    this.device = new Device(storage, logger, host.ports, host.log)
    const open = (name: string): Promise<DocumentHandle> =>
      host.openInBackground(name, { history: [...this.kept].some((kept) => kept.trims(name)) ? 'recent' : 'all' })
    this.backgroundSync = new BackgroundSync(open, (name) => this.isOpen(name))
  }

  private isOpen(name: string): boolean {
    const { handles, wanted } = this.host
    return wanted.includes(name) || [...handles].some((one) => !one.isBackground && nameOf(one) === name)
  }

  /** Loads a stored document for a new handle. */
  async open(name: string): Promise<StoredDocument> {
    return this.device.open(name)
  }

  /**
   * Returns the state that a new handle starts from. `filling` is the initial content for a document that does not
   * exist.
   */
  begin(
    name: string,
    stored: StoredDocument,
    filling: InitialContent | undefined,
    options: RequestOptions,
  ): Promise<StartState> {
    return startStateOnDevice(this.host, name, stored, filling, options)
  }

  /** Stops background sync of a document that an application is about to open. */
  release(name: string): Promise<void> {
    this.reported.delete(name)
    return this.backgroundSync.release(name)
  }

  keep(prefix: string, trimsHistory: boolean): KeptDocuments {
    const { device, backgroundSync } = this
    const { log, ports } = this.host
    const kept = new PrefixSync({ prefix, trimsHistory, log, ports, device, backgroundSync })
    this.kept.add(kept)
    return kept
  }

  /** Sends the changes in orphaned journals, now and periodically. */
  async sweep(): Promise<void> {
    const { device, backgroundSync } = this
    const { ports, handles } = this.host
    this.sweeping?.cancel()
    this.sweeping = ports.scheduler.after(sweepMs, () => void this.sweep())
    if (this.hasCheckFailed) void this.checkForLosses()
    const isOffline = ports.network?.isUp() === false
    const refusal = ports.network?.refusal
    if (isOffline && refusal === undefined) return
    try {
      const names = await device.storage.left()
      if (isOffline) return this.reportUnsent(names, refusal)
      const left = [...handles].filter((handle) => names.includes(nameOf(handle)))
      await Promise.all(left.map((handle) => handle.adoptNewOrphans()))
      await backgroundSync.sync(names, 0)
      if (names.length > 0) this.reportUnsent((await device.storage.left()).filter((name) => names.includes(name)))
    } catch {
      // The storage is closed or failing. The next attempt to open a document reports that.
    }
  }

  /** Reports the kept copies, and looks for documents that the cluster has lost. Call this on each new connection. */
  async checkForLosses(): Promise<void> {
    const { log, ports } = this.host
    this.hasCheckFailed = false
    try {
      await this.device.copies.remind()
      if (ports.network?.isUp() !== false) await syncAfterRestore(this.device, log, this.backgroundSync)
    } catch {
      this.hasCheckFailed = true
    }
  }

  /** Background sync leaves refused changes on the device, since only an open document can hand them over. */
  private reportUnsent(names: readonly string[], refusal?: NitroError): void {
    const { ports } = this.host
    for (const name of names) {
      if (this.isStopped || this.isOpen(name) || this.reported.has(name)) continue
      this.reported.add(name)
      const failure = refusal ?? this.backgroundSync.failures.get(name)
      const cause = isNitroError(failure) ? failure : undefined
      const why = cause?.message ?? 'they belong to another state of the document'
      const message = `changes on this device could not be sent (${why}); open the document to get them`
      warn({ name, ports }, 'unsent', new NitroError(cause?.code ?? 'Conflict', message, { cause }))
    }
  }

  /** Stops the background work. */
  async stop(): Promise<void> {
    this.isStopped = true
    this.sweeping?.cancel()
    await Promise.all([this.backgroundSync.close(), ...[...this.kept].map((kept) => kept.close())])
  }

  /** Closes the storage. Only when no document is open. */
  close(): Promise<void> {
    return this.device.storage.close()
  }
}

function nameOf({ key }: DocumentHandle): string {
  return latin1(utf8(key))
}
