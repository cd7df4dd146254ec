/**
 * Connects the components that maintain a running member's on-disk state: background flushes, log compaction, sending
 * snapshots to peers, and installing theirs.
 */
import { withRoom } from '../../../base/index.ts'
import type { Message } from '../../../consensus/index.ts'
import type { BlockReader, Machine } from '../../../execution/index.ts'
import type { DiskSpace } from '../../disk/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { Applier } from '../commands/applier.ts'
import type { Ordering } from '../commands/ordering.ts'
import { Compactor } from '../data/compaction.ts'
import { Flusher } from '../data/flusher.ts'
import type { MemberData } from '../data/member-data.ts'
import { Reclaimer } from '../data/reclaimer.ts'
import type { StateView } from '../data/state-checks.ts'
import type { Health } from '../health/health.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { Peers } from '../members/peers.ts'
import type { ReplicaPorts, ReplicaSizes } from '../ports/ports.ts'
import { BackgroundRepair } from './background-repair.ts'
import { LogHolds } from './log-holds.ts'
import { OwnState } from './own-state.ts'
import { Snapshots } from './snapshots.ts'
import { StateDamage } from './state-damage.ts'
import { StateExchange } from './state-exchange.ts'

export interface StoredStateOptions {
  readonly ports: ReplicaPorts
  readonly sizes: ReplicaSizes
  /** An empty machine that reads its blocks through the function given. */
  readonly newMachine: (readBlock: BlockReader) => Machine
  readonly data: MemberData
  readonly space: DiskSpace
  readonly applier: Applier
  readonly peers: Peers
  readonly health: Health
  readonly memberStatus: MemberStatus
  /** Ids of all members. */
  readonly members: () => readonly number[]
  readonly ordering: Ordering
  /** Whether this member is short of disk or memory. The retained log takes both. */
  readonly isShort: () => boolean
  /** Whether memory is short at this moment; `isShort` learns that through the log. */
  readonly isMemoryShort: () => boolean
  /** Whether peers may get this member's state. */
  readonly mayShare: () => boolean
  /** Another machine is in place; `repaired` if the core does not know of the new state. */
  readonly exchanged: (machine: Machine, repaired: boolean, chosenFrom: number | undefined) => void
  /** The same machine is back in use, after its database was reopened. */
  readonly reopened: () => void
  readonly failed: (error: unknown) => void
}

export class StoredState {
  readonly flusher: Flusher
  readonly snapshots: Snapshots
  readonly holds: LogHolds
  readonly damage: StateDamage
  private readonly backgroundRepair: BackgroundRepair
  private readonly ownState: OwnState
  private readonly options: StoredStateOptions
  private readonly compactor: Compactor
  private readonly reclaimer: Reclaimer
  private readonly exchange: StateExchange
  /** Index of a snapshot that the core has accepted, with its configuration, but that is not in place yet; 0 for none. */
  private restoringTo = 0
  private isHeld = false
  /** The index up to which the last flush has made the log obsolete. */
  private compactableIndex = 0

  constructor(options: StoredStateOptions) {
    this.options = options
    const { applier, failed, newMachine, ordering, data, peers, ports, sizes } = options
    this.compactor = new Compactor(data.log, sizes, failed)
    this.flusher = new Flusher(data.machine, data.position, data.state, ports, sizes, {
      flushed: () => this.flushed(),
      erased: () => ports.logger.info({}, 'deleted data is erased from the state of this member'),
      failed,
      diskFull: (error) => void options.space.retryWithRoom(error, () => this.flushAgain()).catch(failed),
      atBoundary: () => applier.atBoundary,
      isPoolFull: () => ports.files.isPoolFull?.() === true,
      rewrite: () => (data.state.keepsGarbage ? undefined : this.reclaimer.rewrite()),
    })
    this.reclaimer = new Reclaimer({
      clock: ports.clock,
      space: options.space,
      state: data.state,
      flusher: this.flusher,
      sizes,
      failed,
    })
    this.damage = new StateDamage(ports, () => this.backgroundRepair.reset())
    const connected = (): readonly number[] =>
      options.members().filter((id) => id !== data.raftId && peers.connected(id))
    this.snapshots = new Snapshots({
      ports,
      selfId: data.raftId,
      flusher: this.flusher,
      state: data.state,
      newMachine,
      send: (to, channel, kind, payload) => peers.send(to, channel, kind, payload),
      sendChunk: (to, frame) => peers.sendParts(to, 'bulk', frameKinds.snapshotChunk, frame),
      batchBytes: sizes.flushBytes / 2,
      buffered: (to) => peers.bufferedBytes(to, 'bulk'),
      askable: connected,
      received: (state) => {
        if (state.message !== undefined) ordering.snapshotReceived(state.message)
        else this.exchange.install(state).catch(failed)
      },
      finished: (to, ok) => ordering.snapshotSent(to, ok),
      delivered: (to, index) => this.holds.hold(to, index),
      isShort: options.isShort,
      mayShare: () => options.mayShare() && this.damage.readError === undefined,
      term: () => ordering.term,
      unable: failed,
      damaged: (error) => this.damage.report(error, 'a snapshot'),
      checks: ordering.states,
    })
    this.holds = new LogHolds({
      ports,
      sizes,
      log: data.log,
      connected: (id) => peers.connected(id),
      matchOf: (id) => (ordering.isBft ? undefined : ordering.view().progress(id)?.match),
    })
    this.ownState = new OwnState({ ports, state: data.state, snapshots: this.snapshots, newMachine })
    this.exchange = new StateExchange({
      ports,
      applier,
      flusher: this.flusher,
      snapshots: this.snapshots,
      exchanged: (machine, repaired, chosenFrom) => {
        if (machine.appliedIndex >= this.restoringTo) this.restoringTo = 0
        data.machine = undefined
        options.exchanged(machine, repaired, chosenFrom)
        this.damage.replaced()
      },
      overtaken: (from) => this.backgroundRepair.overtaken(from),
    })
    this.backgroundRepair = new BackgroundRepair({
      ports,
      ordering,
      connected,
      memberStatus: options.memberStatus,
      health: options.health,
      snapshots: this.snapshots,
      peerDelays: () => ordering.states?.delaysFor(data.state.kv.fileUsage.liveBytes) ?? { betweenMs: 0, prepareMs: 0 },
      obstacle: () => this.obstacleToRepair(),
      resumeApplying: () => applier.resume(),
      failed: (why) => this.damage.repairFailed(why),
    })
  }

  tick(): void {
    this.snapshots.tick()
    this.ownState.tick()
    this.holds.tick()
    const { applier, data, space } = this.options
    if (this.flusher.waitsForPool) applier.resume()
    // Moving a damaged block would take the state out of use, so garbage stays for as long as there is room.
    data.state.keepsGarbage = this.damage.readError !== undefined && space.level === 'ok'
    if (this.damage.found !== undefined && this.flusher.isIntact) this.backgroundRepair.tick()
  }

  /** Whether the state is whole and stored on a disk with room, and no work on it is under way. */
  get isIdle(): boolean {
    const { flusher } = this
    const { space } = this.options
    return (
      flusher.isIdle &&
      flusher.isIntact &&
      this.damage.found === undefined &&
      space.level === 'ok' &&
      !space.isWaiting &&
      this.snapshots.isIdle &&
      this.holds.isEmpty &&
      this.reclaimer.isIdle
    )
  }

  linkUp(peer: number): void {
    this.snapshots.linkUp(peer)
    this.backgroundRepair.linkUp()
  }

  /** Whether applying waits for the state that replaces a damaged one. */
  get isHeldForRepair(): boolean {
    return this.backgroundRepair.isHolding
  }

  private obstacleToRepair(): string | undefined {
    const { isMemoryShort, isShort, mayShare, data, space } = this.options
    if (!mayShare()) return 'the states of the members differ'
    const fits = this.snapshots.isReceiving || data.state.kv.fileUsage.liveBytes <= space.spareBytes
    return fits && !isShort() && !isMemoryShort() ? undefined : 'disk or memory has no room for a second state'
  }

  /** Whether there is a machine, even if it is out of use while its database is reopened. */
  get hasMachine(): boolean {
    return this.exchange.machine !== undefined
  }

  /** Whether applying has to wait: for the disk, or for a state that replaces this one. */
  get mustWait(): boolean {
    return this.flusher.behind || this.isHeld || this.restoringTo > 0 || this.isHeldForRepair
  }

  /**
   * Flushes the current state and returns a view of it, pausing the applier meanwhile. Call between two entries.
   * Returns undefined while the state is damaged or being replaced. Throws `Unavailable` if the flush fails.
   */
  async viewHere(): Promise<StateView | undefined> {
    if (this.damage.readError !== undefined) return undefined
    this.isHeld = true
    try {
      return (await this.flusher.flushAll()) ? await this.flusher.snapshot() : undefined
    } finally {
      this.isHeld = false
      this.options.applier.resume()
    }
  }

  /** Gives room back to the disk. Call it at each tick; `isQuiet` says that no entry was applied since the last one. */
  reclaim(isQuiet: boolean): void {
    if (this.restoringTo > 0 || !this.flusher.isIntact) return
    if (!this.options.data.state.keepsGarbage) this.reclaimer.tick(isQuiet)
    // A peer that held the log back at the last flush may have caught up since.
    if (isQuiet) this.compactLog(this.compactableIndex)
  }

  /** The core has accepted the received snapshot at `index`. */
  accepted(index: number): void {
    this.restoringTo = index
    this.snapshots.accepted(index)
  }

  /** Switches durably to the accepted snapshot, before the log records that snapshot. */
  install(message: Message): Promise<void> {
    return this.exchange.installForCore(message)
  }

  /** Fetches the state from a peer, because it is damaged here. */
  repair(reason: unknown): Promise<void> {
    this.options.data.machine = undefined
    const repaired = this.exchange.repair(reason)
    this.backgroundRepair.reset()
    return repaired
  }

  /** Drops the state from memory, and with `fromDisk` also from the disk, to make room for that of a peer. */
  async drop(fromDisk: boolean): Promise<void> {
    const { applier, data } = this.options
    while (!applier.atBoundary) await applier.boundary()
    data.machine = undefined
    if (this.hasMachine) await this.exchange.fetchAnew()
    else await this.exchange.idle()
    // A snapshot that was complete already may have taken the place of the state.
    if (!fromDisk || applier.machine !== undefined) return
    this.options.ports.observer?.discards?.()
    await withRoom(this.options.ports.files, () => this.snapshots.emptyDatabase())
  }

  private async flushAgain(): Promise<void> {
    const { data, reopened } = this.options
    if (data.state.kv.mustReopen) {
      await this.exchange.whileDetached(() => data.state.kv.reopen())
      reopened()
    }
    await this.flusher.repeat()
  }

  private flushed(): void {
    const { applier, data, ports } = this.options
    ports.metrics.set('nitrostate_disk_durable_applied_index', this.flusher.durable.index)
    applier.resume()
    const acknowledgedIndex = Math.max(applier.acknowledgedIndex, data.position.index)
    this.compactableIndex = Math.min(this.flusher.durable.index, acknowledgedIndex)
    this.compactLog(this.compactableIndex)
  }

  private get neededByPeers(): number {
    const { isShort, ordering } = this.options
    if (isShort()) return Infinity
    return Math.min(this.snapshots.neededFrom, this.holds.neededFrom, ordering.states?.neededFrom ?? Infinity)
  }

  private compactLog(done: number): void {
    const { ordering, data, sizes, space } = this.options
    // Entries that are held for peers must not make the disk short.
    const mayHold = data.log.retainedBytes < Math.max(2 * sizes.logRetainBytes, space.spareBytes)
    this.compactor.run(done, mayHold ? Math.min(this.neededByPeers, ordering.neededFrom) : Infinity)
  }
}
