/** Fixture for offline documents: client processes with device storage that share one fake log and may crash. */
import type {
  DocumentWarning,
  Engine,
  LiveDocument,
  WatchDelivery,
  WatchHandle,
  WatchListener,
  WatchRequest,
} from '../../src/api/index.ts'
import { silentLogger } from '../../base/index.ts'
import { Documents } from '../../src/documents/index.ts'
import { MemoryDisk, MemoryStorage } from '../../src/documents/offline/memory.ts'
import { DeviceMaintenance } from '../../src/documents/offline/maintenance.ts'
import type { MaintenanceHost } from '../../src/documents/offline/maintenance.ts'
import { VirtualTime, seededRandom } from '../net/schedulers.ts'
import { FakeLog } from './fake-log.ts'

/** One process's connection to the log. */
class LogConnection implements Engine {
  isCut = false
  isUp: () => void = () => undefined
  private readonly log: FakeLog

  constructor(log: FakeLog) {
    this.log = log
  }

  private through(work: () => Promise<Uint8Array>): Promise<Uint8Array> {
    return this.isCut ? new Promise(() => undefined) : work()
  }

  command(program: string, method: string, args: Uint8Array): Promise<Uint8Array> {
    return this.through(() => this.log.command(program, method, args))
  }

  query(program: string, method: string, args: Uint8Array): Promise<Uint8Array> {
    return this.through(() => this.log.query(program, method, args))
  }

  watch(request: WatchRequest, listener: WatchListener): WatchHandle {
    const heard =
      <Args extends readonly unknown[]>(tell: (...args: Args) => void) =>
      (...args: Args): void => {
        if (!this.isCut) tell(...args)
      }
    return this.log.watch(request, {
      opened: heard((revision: number) => listener.opened(revision)),
      delivered: heard((delivery: WatchDelivery) => listener.delivered(delivery)),
      progress: heard((revision: number) => listener.progress(revision)),
      ended: heard((error: Error) => listener.ended(error)),
    })
  }
}

/** A log, and a device whose processes can crash. */
export class Fixture {
  readonly time = new VirtualTime()
  readonly log = new FakeLog(this.time)
  readonly disk = new MemoryDisk()
  /** Those of all processes. */
  readonly warnings: DocumentWarning[] = []
  /** While it is empty, devices have only the revisions to go by. */
  clusterId = new Uint8Array()
  private readonly lines = new Set<LogConnection>()
  private seed: number

  constructor(seed = 1) {
    this.seed = seed
  }

  process(disk: MemoryDisk | null = this.disk): {
    readonly documents: Documents
    cut(): void
    crash(): Promise<void>
  } {
    const { time, log } = this
    const storage = disk === null ? undefined : new MemoryStorage(disk)
    let known = new Uint8Array()
    const clusterId = (): Uint8Array => (log.network === 'down' ? known : (known = this.clusterId))
    const network = { clusterId, isUp: () => log.network !== 'down', known: () => Promise.resolve() }
    const warn = (warning: DocumentWarning): void => void this.warnings.push(warning)
    const ports = { clock: time, scheduler: time, random: seededRandom(this.seed++), network, warn }
    const line = new LogConnection(log)
    this.lines.add(line)
    const upkeep = storage && ((host: MaintenanceHost) => new DeviceMaintenance(host, storage, silentLogger))
    const documents = new Documents({ engine: line, ports, maintenance: upkeep })
    line.isUp = () => documents.retryNow()
    const crash = async (): Promise<void> => {
      line.isCut = true
      await storage?.close()
    }
    return { documents, crash, cut: () => void (line.isCut = true) }
  }

  /** Everybody can reach the log again. */
  reconnect(): void {
    this.log.network = 'up'
    for (const line of this.lines) if (!line.isCut) line.isUp()
  }

  open(documents: Documents, key = 'n'): Promise<LiveDocument> {
    return this.time.until(documents.doc(key))
  }
}
