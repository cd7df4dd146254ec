/** Test fixture: devices in a mesh under virtual time, each with a connection to one log that the test can cut. */
import { ByteWriter, NitroError, silentLogger, utf8 } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import type { Version } from '../../crdt/index.ts'
import { settleRetaining } from '../../crdt/internal.ts'
import { decode, encode, roomMessage } from '../../net/gossip/codec.ts'
import type { RelayConnection, RelayHandle, RelayListener } from '../../net/gossip/codec.ts'
import { MemoryNetwork } from '../../net/index.ts'
import type {
  DocumentOptions,
  DocumentWarning,
  Engine,
  LiveDocument,
  RefusedChange,
  WatchHandle,
  WatchListener,
  WatchRequest,
} from '../../src/api/index.ts'
import { MemoryDisk, MemoryStorage } from '../../src/documents/offline/memory.ts'
import { DeviceMaintenance } from '../../src/documents/offline/maintenance.ts'
import { Documents } from '../../src/documents/index.ts'
import { openMesh } from '../../src/platform/mesh/index.ts'
import type { Mesh, MeshOptions } from '../../src/platform/mesh/index.ts'
import { FakeLog } from '../documents/fake-log.ts'
import { VirtualTime, seededRandom } from '../net/schedulers.ts'

/** A device's connection to the log. Watches resume after a reconnect, as a client's do. */
class LogConnection implements Engine {
  isUp = false
  private readonly log: FakeLog
  private readonly watches = new Set<() => void>()

  constructor(log: FakeLog) {
    this.log = log
  }

  set(isUp: boolean): void {
    this.isUp = isUp
    for (const renew of [...this.watches]) renew()
  }

  private async through(work: () => Promise<Uint8Array>): Promise<Uint8Array> {
    this.check('no')
    return work().finally(() => this.check('maybe'))
  }

  private check(executed: 'no' | 'maybe'): void {
    if (!this.isUp) throw new NitroError('Unavailable', 'offline', { executed })
  }

  command: Engine['command'] = (program, method, args) => this.through(() => this.log.command(program, method, args))
  query: Engine['query'] = (program, method, args) => this.through(() => this.log.query(program, method, args))

  watch(request: WatchRequest, listener: WatchListener): WatchHandle {
    let { fromRevision } = request
    let handle: WatchHandle | undefined
    const delivered: WatchListener['delivered'] = (delivery) => {
      for (const { revision } of delivery.revisions()) fromRevision = revision + 1
      listener.delivered(delivery)
    }
    const renew = (): void => {
      handle?.close()
      handle = this.isUp ? this.log.watch({ ...request, fromRevision }, { ...listener, delivered }) : undefined
    }
    this.watches.add(renew)
    renew()
    const close = (): void => {
      this.watches.delete(renew)
      handle?.close()
    }
    return { close, consumed: () => undefined, requestProgress: () => undefined }
  }
}

/** A member's relay that only admits its client, and so tells it the time. */
class MemberLine implements RelayConnection {
  readonly kind = 'member'
  private readonly time: VirtualTime
  private listener: RelayListener | undefined
  private isUp = false

  constructor(time: VirtualTime) {
    this.time = time
  }

  set(isUp: boolean): void {
    this.isUp = isUp
    this.listener?.reset()
  }

  open(listener: RelayListener): RelayHandle {
    this.listener = listener
    const send = (frame: Uint8Array): void => {
      const message = decode(roomMessage, frame)
      if (!this.isUp || message?.type !== 'enter') return
      const entered = { type: 'entered', room: message.room, wallMs: this.time.wallMs() } as const
      this.time.after(1, () => listener.frame(encode(roomMessage, entered)))
    }
    return { send, close: () => (this.listener = undefined) }
  }
}

export interface Device {
  readonly note: LiveDocument
  readonly refused: RefusedChange[]
  readonly warnings: DocumentWarning[]
  readonly text: string
  type(text: string): ReturnType<LiveDocument['change']>
  online(isUp?: boolean): void
  forget(): Promise<unknown>
  kill(): Promise<void>
}

export class MeshFixture {
  readonly time = new VirtualTime()
  readonly log = new FakeLog(this.time)
  readonly network: MemoryNetwork
  readonly disks = new Map<string, MemoryDisk>()
  readonly random: ReturnType<typeof seededRandom>
  /** By host, how far its wall clock is ahead. */
  readonly aheadMs = new Map<string, number>()
  /** Whether a frame that a device sends to its mesh gets there. */
  passes: (frame: Uint8Array) => boolean = () => true
  private writers = 0
  private readonly lives = new Map<string, number>()

  constructor(seed = 1) {
    this.random = seededRandom(seed)
    this.network = new MemoryNetwork({ clock: this.time, scheduler: this.time, random: this.random })
  }

  portsOf(host: string) {
    const { time, random, lives } = this
    const life = lives.get(host)
    const after = (ms: number, run: () => void) => time.after(ms, () => lives.get(host) === life && run())
    const scheduler = { after, endOfTurn: (run: () => void) => void after(0, run) }
    const clock = { wallMs: () => time.wallMs() + (this.aheadMs.get(host) ?? 0), monotonicMs: () => time.monotonicMs() }
    return { clock, scheduler, random, transport: this.network.transport(host) }
  }

  mesh(host: string, options: Partial<MeshOptions> = {}): Promise<Mesh> {
    const ports = this.portsOf(host)
    return openMesh({ name: 'shed', label: host, listen: `${host}:1`, join: ['a:1', 'b:1'], ports, ...options })
  }

  private filtered(line: RelayConnection): RelayConnection {
    const open = (listener: RelayListener): RelayHandle => {
      const handle = line.open(listener)
      return { send: (frame) => void (this.passes(frame) && handle.send(frame)), close: () => handle.close() }
    }
    return { kind: line.kind, open }
  }

  kill(host: string): void {
    this.lives.set(host, (this.lives.get(host) ?? 0) + 1)
    this.network.killHost(host)
  }

  /** Starts offline, with the document `n` open. */
  async device(host: string, options: DocumentOptions = {}, hasMesh = true): Promise<Device> {
    const disk = this.disks.get(host) ?? new MemoryDisk()
    this.disks.set(host, disk)
    const storage = new MemoryStorage(disk)
    const way = new LogConnection(this.log)
    const warnings: DocumentWarning[] = []
    const member = new MemberLine(this.time)
    const network = { isUp: () => way.isUp, known: () => Promise.resolve() }
    const documents = new Documents({
      engine: way,
      ports: { ...this.portsOf(host), network, warn: (warning) => void warnings.push(warning) },
      lines: hasMesh ? [member, this.filtered((await this.mesh(host)).line)] : [member],
      maintenance: (parts) => new DeviceMaintenance(parts, storage, silentLogger),
    })
    const note = await this.time.until(documents.doc('n', options))
    const refused: RefusedChange[] = []
    note.on('refused', (one) => refused.push(one))
    return {
      note,
      refused,
      warnings,
      get text() {
        return note.text('body').toString()
      },
      type: (text) => note.change((doc) => doc.text('body').insert(doc.text('body').length, text)),
      online: (isUp = true) => {
        way.set(isUp)
        member.set(isUp)
        if (isUp) documents.retryNow()
      },
      forget: () => documents.forgetDoc('n'),
      kill: () => {
        this.kill(host)
        way.set(false)
        return storage.close()
      },
    }
  }

  /** From now on, compacts the document whenever it is held, as the leader does. Returns the count of those folds. */
  foldWhenHeld(): { count: number } {
    const folds = { count: 0 }
    const look = (): void => {
      if (this.log.documents.get('n')?.isHeld === true) {
        folds.count++
        this.forget()
      }
      this.time.after(200, look)
    }
    look()
    return folds
  }

  /** Compacts the document's history in the log, by default all of it. */
  forget(frontierOf = (doc: Doc): Version => doc.version()): void {
    const retention = { day: Math.floor(this.time.wallMs() / 86_400_000), writersMax: Infinity, orderBytesMax: 1 << 20 }
    this.log.fold('n', (doc) => settleRetaining(doc, frontierOf(doc), retention))
  }

  /** Commits one change each of so many new writers, and compacts the history. */
  addWriters(count: number): void {
    this.log.fold('n')
    const { base, created } = this.log.documents.get('n')
    const doc = Doc.decode(base, { replica: 0 })
    for (let left = count; left > 0; left -= 100) {
      const before = doc.version()
      for (let i = 0; i < Math.min(100, left); i++) {
        doc.core.replica = ++this.writers
        doc.core.allGiven()
        doc.transact((one) => one.counter('views').add(1))
      }
      this.log['merge'](
        { key: utf8('n'), created, fresh: 0, only: 0, lease: 0, update: doc.since(before) },
        new ByteWriter(),
      )
    }
    this.forget()
  }
}
