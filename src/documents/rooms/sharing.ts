/**
 * Decides when a document handle shares its uncommitted changes with peers, and when it commits their changes on their
 * behalf.
 */
import { fraction, hex } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import type { Version } from '../../../crdt/index.ts'
import { spansIn } from '../../../crdt/internal.ts'
import type { Anchoring, PeerSharing } from '../anchoring.ts'
import { countOf, markShared } from '../shared.ts'
import { Exchange, lateMs } from './exchange.ts'
import type { ExchangeOwner } from './exchange.ts'
import { LogFloor } from './floor.ts'
import type { Lobby } from './lobby.ts'

/** A peer gets at least this long to commit its own changes. Otherwise every reader would send them too. */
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
    const owner: ExchangeOwner = {
      floor,
      release: () => this.release(),
      look: () => this.look(),
      taken: () => this.taken(),
    }
    this.exchanges = lobbies.map((lobby) => new Exchange(anchoring, lobby, id, owner))
    this.look()
  }

  /** Called for each local change. While the log responds in time, it costs only one timer. */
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

  /**
   * Marks the pending changes as shared. Returns false until the journals have stored that mark, which must survive a
   * crash.
   */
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
    // Peers will build on the initial content, so it must be committed even if the document turns out to exist.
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

  /**
   * Resolves to whether the working copy may apply the log's state at a revision. If not, the copy is about to be
   * rebuilt.
   */
  async clear(revision: number): Promise<boolean> {
    if (!this.hasForeign) return true
    await this.floor.read()
    return this.floor.isClear(revision)
  }

  /** Records that these updates were committed by this revision, whichever peer sent them. */
  heard(updates: readonly Uint8Array[], revision: number): void {
    if (this.hasMesh) this.lookLater()
    if (this.hasNewWriter(updates)) this.floor.newWriter(revision)
    if (!this.anchoring.changes.isShared) return
    const version = new Map<number, number>()
    for (const { rid, seq, length } of updates.flatMap(spansIn))
      version.set(rid, Math.max(seq + length, version.get(rid) ?? 0))
    this.read(version, revision)
  }

  /** Records that this version was committed by this revision. */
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
    // Closing still sends the changes of the current turn of the event loop.
    for (const exchange of this.exchanges) exchange.close()
    this.looking?.cancel()
    this.carrying?.cancel()
  }
}
