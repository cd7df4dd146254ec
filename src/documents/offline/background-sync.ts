/**
 * Background sync of a device's documents that no application has open. Each is opened briefly to send the changes that
 * earlier handles left behind and to fetch new ones.
 */
import type { DocumentHandle } from '../document-handle.ts'

/** How many documents are synced concurrently. */
const concurrency = 4

interface SyncRun {
  /** Cancels the sync. */
  stop(): void
  readonly over: Promise<void>
}

export class BackgroundSync {
  private readonly open: (name: string) => Promise<DocumentHandle>
  private readonly isOpen: (name: string) => boolean
  /** By name, why the last sync has failed. */
  readonly failures = new Map<string, unknown>()
  private readonly visits = new Map<string, SyncRun>()
  private isClosed = false

  /**
   * `open` opens a document in the background. `isOpen` reports whether an application has it open, in which case it is
   * skipped.
   */
  constructor(open: (name: string) => Promise<DocumentHandle>, isOpen: (name: string) => boolean) {
    this.open = open
    this.isOpen = isOpen
  }

  /** Keeps each document open until it has reached `revision` and its local changes are committed. Never rejects. */
  async sync(names: Iterable<string>, revision: number): Promise<void> {
    const rest = [...new Set(names)]
    const work = async (): Promise<void> => {
      for (let name = rest.pop(); name !== undefined; name = rest.pop()) {
        for (let visit = this.visits.get(name); visit !== undefined; visit = this.visits.get(name)) await visit.over
        if (!this.isClosed && !this.isOpen(name)) await this.begin(name, revision).over
      }
    }
    await Promise.all(Array.from({ length: concurrency }, work))
  }

  private begin(name: string, revision: number): SyncRun {
    let handle: DocumentHandle | undefined
    let isStopped = false
    const stop = (): void => {
      isStopped = true
      handle?.stop()
    }
    const run = async (): Promise<void> => {
      try {
        handle = await this.open(name)
        if (!isStopped) await handle.refresh(revision)
        this.failures.delete(name)
      } catch (error) {
        if (!isStopped) this.failures.set(name, error)
        // It cannot be synced now. Pending changes stay on the device for the next sync or for an application.
      } finally {
        handle?.stop()
        await handle?.close()
        this.visits.delete(name)
      }
    }
    const visit = { stop, over: run() }
    this.visits.set(name, visit)
    return visit
  }

  /** Stops syncing a document because an application is about to open it. */
  async release(name: string): Promise<void> {
    const visit = this.visits.get(name)
    visit?.stop()
    await visit?.over
  }

  async close(): Promise<void> {
    this.isClosed = true
    await Promise.all([...this.visits.keys()].map((name) => this.release(name)))
  }
}
