/** What a device does beside opening documents. */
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

/** How often a device looks for changes that others have left. */
const sweepMs = 30_000

/** The documents of a process that has a device. */
export interface UpkeepHost {
  readonly log: DocumentLog
  readonly ports: DocumentPorts
  readonly openings: ReadonlySet<Opening>
  /** The names of documents that programs are about to have open: these take over what was left. */
  readonly wanted: readonly string[]
  /** Opens a document without a program that could be told of anything. */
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

  /** Takes a document for an opening. */
  open(name: string): Promise<Shelf> {
    return this.device.open(name)
  }

  /** What an opening begins with that has this shelf; `filling` is for a document that is missing. */
  begin(name: string, shelf: Shelf, filling: Initial | undefined, options: RequestOptions): Promise<Beginning> {
    return beginOnDevice(this.host, name, shelf, filling, options)
  }

  /** A program is about to open this document. */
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

  /** Sends what others have left on this device, now and from time to time. */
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
      // The storage is closed, or fails; whoever opens a document is told.
    }
  }

  /** Ends what the device does by itself. */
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
