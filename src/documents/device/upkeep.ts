/**
 * Connects a client's documents to its local storage and runs the background work: sending changes that ended processes
 * left behind, and keeping the prefixes of `keepDocs` current.
 */
import { latin1, utf8 } from '../../../base/index.ts'
import type { Logger, Timer } from '../../../base/index.ts'
import type { KeptDocuments, RequestOptions } from '../../api/index.ts'
import { beginOnDevice } from './beginning.ts'
import type { Initial } from '../initial.ts'
import { Keeper } from './keeper.ts'
import { KeptPrefix } from './kept.ts'
import type { Opening } from '../live.ts'
import type { Beginning, DocumentLog } from '../log.ts'
import type { DocumentPorts } from '../sender.ts'
import { Device } from './shelf.ts'
import type { Shelf } from './shelf.ts'
import type { DocumentStorage } from './storage.ts'

/** How often a device looks for orphaned journals. */
const sweepMs = 30_000

/** The parts of `Documents` that the background work needs. */
export interface UpkeepHost {
  readonly log: DocumentLog
  readonly ports: DocumentPorts
  readonly openings: ReadonlySet<Opening>
  /** The names of documents that applications are opening. Those handles take over orphaned journals themselves. */
  readonly wanted: readonly string[]
  /** Opens a document in the background, with no application to notify. */
  readonly openQuietly: (name: string) => Promise<Opening>
}

export class Upkeep {
  private readonly host: UpkeepHost
  private readonly device: Device
  private readonly keeper: Keeper
  private readonly kept = new Set<KeptPrefix>()
  private sweeping: Timer | undefined

  constructor(host: UpkeepHost, storage: DocumentStorage, logger: Logger) {
    this.host = host
    this.device = new Device(storage, logger)
    const isOpen = (name: string): boolean =>
      host.wanted.includes(name) || [...host.openings].some((one) => !one.isQuiet && nameOf(one) === name)
    this.keeper = new Keeper(host.openQuietly, isOpen)
  }

  /** Loads a stored document for a new handle. */
  open(name: string): Promise<Shelf> {
    return this.device.open(name)
  }

  /**
   * Returns the state that a new handle starts from. `filling` is the initial content for a document that does not
   * exist.
   */
  begin(name: string, shelf: Shelf, filling: Initial | undefined, options: RequestOptions): Promise<Beginning> {
    return beginOnDevice(this.host, name, shelf, filling, options)
  }

  /** Stops background sync of a document that an application is about to open. */
  release(name: string): Promise<void> {
    return this.keeper.release(name)
  }

  keep(prefix: string): KeptDocuments {
    const { device, keeper } = this
    const { log, ports } = this.host
    const kept = new KeptPrefix({ prefix, log, ports, device, keeper })
    this.kept.add(kept)
    return kept
  }

  /** Sends the changes in orphaned journals, now and periodically. */
  async sweep(): Promise<void> {
    const { device, keeper } = this
    const { ports, openings } = this.host
    this.sweeping?.cancel()
    this.sweeping = ports.scheduler.after(sweepMs, () => void this.sweep())
    if (ports.network?.isUp() === false) return
    try {
      const names = await device.storage.left()
      const left = [...openings].filter((opening) => names.includes(nameOf(opening)))
      await Promise.all(left.map((opening) => opening.takeMore()))
      await keeper.visit(names, 0)
    } catch {
      // The storage is closed or failing. The next attempt to open a document reports that.
    }
  }

  /** Stops the background work. */
  async stop(): Promise<void> {
    this.sweeping?.cancel()
    await Promise.all([this.keeper.close(), ...[...this.kept].map((kept) => kept.close())])
  }

  /** Closes the storage. Only when no document is open. */
  close(): Promise<void> {
    return this.device.storage.close()
  }
}

function nameOf({ key }: Opening): string {
  return latin1(utf8(key))
}
