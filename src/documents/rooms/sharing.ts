/** When an opening shares its changes with others, and when it brings theirs into the log. */
import { fraction, hex } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import type { Version } from '../../../crdt/index.ts'
import { spansIn } from '../../../crdt/internal.ts'
import type { Anchoring, PeerSharing } from '../anchoring.ts'
import { countOf, markShared } from '../shared.ts'
import { Exchange, lateMs } from './exchange.ts'
import { LogFloor } from './floor.ts'
import type { Lobby } from './lobby.ts'

/** Others' changes are left to their writers for at least so long, or all readers would send them. */
const carryMs = 1_000

export class Sharing implements PeerSharing {
  readonly floor: LogFloor
  readonly hasMesh: boolean
  private readonly anchoring: Anchoring
  private readonly exchanges: readonly Exchange[]
  private looking: Timer | undefined
  private carrying: Timer | undefined
  private isAboutToLook = false

  constructor(anchoring: Anchoring, lobbies: readonly Lobby[], hasMesh: boolean) {
    this.hasMesh = hasMesh
    this.anchoring = anchoring
    const id = lobbies.length === 0 ? '' : hex(anchoring.parts.ports.random.bytes(8))
    const floor = new LogFloor(anchoring)
    this.floor = floor
    const owner = { floor, release: () => this.release(), look: () => this.look(), taken: () => this.taken() }
    this.exchanges = lobbies.map((lobby) => new Exchange(anchoring, lobby, id, owner))
    this.look()
  }

  /** There is another own change. While the log answers in time, that costs one timer. */
  changed(): void {
    if (this.isAboutToLook) return
    if (!this.exchanges.some((one) => one.isLate)) return this.lookLater()
    this.isAboutToLook = true
    this.anchoring.parts.ports.scheduler.endOfTurn(() => this.look())
  }

  private lookLater(): void {
    if (this.exchanges.length === 0 || this.anchoring.ended !== undefined) return
    this.looking ??= this.anchoring.parts.ports.scheduler.after(lateMs, () => {
      this.looking = undefined
      this.look()
    })
  }

  private look(): void {
    const { changes, parts, ended } = this.anchoring
    this.isAboutToLook = false
    if (ended !== undefined) return
    for (const exchange of this.exchanges) exchange.look()
    if (changes.hasOwn && parts.ports.network?.isUp() !== false) this.lookLater()
  }

  /** Lets the open changes go to others. False as long as the device has not noted that, for it must know after a crash. */
  private release(): boolean {
    const { changes, copy } = this.anchoring
    const writers = changes.writers().filter(({ replica, shared }) => shared < countOf(copy.doc, replica))
    const unnoted = writers.flatMap(({ journal }) => (journal?.isNotedShared === false ? journal : []))
    if (unnoted.length > 0) {
      void Promise.all(unnoted.map((journal) => journal.share())).then(() => this.look())
      return false
    }
    for (const writer of writers) markShared(writer, countOf(copy.doc, writer.replica))
    const [first] = changes.all
    // Others build on it, so it counts even if the log turns out to have a document.
    if (first !== undefined) first.isInitial = false
    return true
  }

  private taken(): void {
    const { parts, sender } = this.anchoring
    this.lookLater()
    this.carrying ??= parts.ports.scheduler.after(carryMs * (1 + fraction(parts.ports.random)), () => {
      this.carrying = undefined
      sender.wake()
    })
  }

  private get hasForeign(): boolean {
    return this.anchoring.changes.writers().some(({ isForeign }) => isForeign)
  }

  private hasNewWriter(updates: readonly Uint8Array[]): boolean {
    return updates.some((update) => spansIn(update).some(({ rid }) => countOf(this.anchoring.copy.doc, rid) === 0))
  }

  /** Whether updates of the log must wait for {@link clear}. */
  holdsBack(updates: readonly Uint8Array[]): boolean {
    return this.hasForeign && this.hasNewWriter(updates)
  }

  /** Whether the copy may take what the log had at a revision. If not, it is about to be renewed. */
  async clear(revision: number): Promise<boolean> {
    if (!this.hasForeign) return true
    await this.floor.read()
    return this.floor.isClear(revision)
  }

  /** The log has these updates by this revision, whoever has sent them. */
  heard(updates: readonly Uint8Array[], revision: number): void {
    if (this.hasMesh) this.lookLater()
    if (this.hasNewWriter(updates)) this.floor.newWriter(revision)
    if (!this.anchoring.changes.isShared) return
    const version = new Map<number, number>()
    for (const { rid, seq, length } of updates.flatMap(spansIn))
      version.set(rid, Math.max(seq + length, version.get(rid) ?? 0))
    this.read(version, revision)
  }

  /** The log has these events by this revision. */
  read(version: Version, revision: number): void {
    const { changes } = this.anchoring
    this.lookLater()
    if (!changes.isShared) return
    for (const writer of changes.writers())
      writer.anchored = Math.max(writer.anchored, Math.min(writer.shared, version.get(writer.replica) ?? 0))
    changes.settle(revision)
    this.anchoring.settled()
  }

  close(): void {
    // What was changed in this turn still leaves.
    for (const exchange of this.exchanges) exchange.close()
    this.looking?.cancel()
    this.carrying?.cancel()
  }
}
