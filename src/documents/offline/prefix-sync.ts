/**
 * Implements `keepDocs`: downloads all documents under a key prefix to the device, and watches the prefix to keep them
 * current.
 */
import { fromLatin1, isNitroError, latin1 } from '../../../base/index.ts'
import { documentEventOf, documentWatchFilters, documentsBounds } from '../../../execution/format/document-codec.ts'
import type { KeptDocuments, WatchHandle } from '../../api/index.ts'
import { Reporter, pause } from '../../waiting/index.ts'
import type { BackgroundSync } from './background-sync.ts'
import type { DocumentLog } from '../log.ts'
import { areOtherClusters, clusterOf } from '../restore-gap.ts'
import { retryUnlessOver } from '../retry.ts'
import type { DocumentPorts } from '../sender.ts'
import type { Device } from './stored-document.ts'

/** Changes within this interval are synced in one batch. */
const gatherMs = 1_000
const pageDocuments = 1_000

export interface PrefixSyncParts {
  readonly prefix: string
  readonly trimsHistory: boolean
  readonly log: DocumentLog
  readonly ports: DocumentPorts
  readonly device: Device
  readonly backgroundSync: BackgroundSync
}

export class PrefixSync implements KeptDocuments {
  readonly fresh: Promise<void>
  private readonly parts: PrefixSyncParts
  private readonly changed = new Set<string>()
  private revision = 0
  private watch: WatchHandle | undefined
  private isGathering = false
  private isClosed = false

  constructor(parts: PrefixSyncParts) {
    this.parts = parts
    this.fresh = this.begin()
    this.fresh.catch(() => undefined)
  }

  /** Whether this document is kept with only its recent history. */
  trims(name: string): boolean {
    return !this.isClosed && this.parts.trimsHistory && name.startsWith(this.parts.prefix)
  }

  private async begin(): Promise<void> {
    await retryUnlessOver(
      this.parts.ports,
      () => this.syncAll(),
      () => this.isClosed,
    )
    if (!this.isClosed) this.follow()
  }

  /** Syncs every document whose stored record is missing or out of date. */
  private async syncAll(): Promise<void> {
    const { prefix, log, device, backgroundSync } = this.parts
    const gone = new Set(await device.names(prefix))
    const differing: string[] = []
    let revision = 0
    for (let after = '', more = true; more;) {
      const page = await log.list(prefix, after, pageDocuments)
      revision ||= page.revision
      for (const { key, created, changed } of page.documents) {
        after = latin1(key)
        gone.delete(after)
        const record = await device.read(after)
        const isOther = areOtherClusters(record?.cluster ?? 0, clusterOf(device.ports))
        if (isOther || record?.created !== created || record.revision < changed) differing.push(after)
      }
      more = page.more && page.documents.length > 0
    }
    await backgroundSync.sync([...differing, ...gone], revision)
    this.revision = revision
  }

  private follow(): void {
    const { prefix, log } = this.parts
    const [start, end] = documentsBounds(prefix)
    const handle = log.engine.watch(
      {
        range: { start: fromLatin1(start), end: fromLatin1(end) },
        fromRevision: this.revision + 1,
        ...documentWatchFilters,
        creditBytes: 1 << 20,
        progressMs: 0,
      },
      {
        opened: () => undefined,
        progress: () => undefined,
        delivered: (delivery) => {
          for (const { revision, events } of delivery.revisions()) {
            this.revision = revision
            for (const event of events) {
              const documentEvent = documentEventOf(event)
              if (documentEvent !== undefined) this.changed.add(latin1(documentEvent.key))
            }
          }
          handle.consumed(delivery.sizeBytes)
          void this.gather()
        },
        ended: (error) => {
          this.watch = undefined
          // The watch has ended, so we may miss changes. Compare everything again.
          if (isNitroError(error, 'Closed')) return
          pause(this.parts.ports.scheduler, gatherMs)
            .then(() => this.begin())
            .catch((cause: unknown) => {
              if (!isNitroError(cause, 'Closed'))
                new Reporter(this.parts.device.logger).error(
                  cause,
                  'documents are no longer kept current on this device',
                )
            })
        },
      },
    )
    this.watch = handle
  }

  private async gather(): Promise<void> {
    if (this.isGathering) return
    this.isGathering = true
    await pause(this.parts.ports.scheduler, gatherMs)
    this.isGathering = false
    if (this.isClosed) return
    const names = [...this.changed]
    this.changed.clear()
    await this.parts.backgroundSync.sync(names, this.revision)
  }

  close(): Promise<void> {
    this.isClosed = true
    this.watch?.close()
    return Promise.resolve()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
