/**
 * The member's side of running short: it watches disk and memory, warns, reports, and carries out the steps of a
 * suspension. The manual has the rules, in `docs/reference/limits.md`.
 */
import { NitroError } from '../../../base/index.ts'
import { type DiskSpace, diskLimits } from '../../disk/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { MemberContext } from '../part/member-context.ts'
import type { FrameHandlers, MemberPart } from '../part/member-part.ts'
import { diskLevelOf, levels, sizeOf } from './levels.ts'
import type { Level, Reclaimed, Resource, StateSize } from './levels.ts'
import { MemoryWatch } from './memory-watch.ts'
import { PeerStatuses } from './peer-statuses.ts'
import { Reporter } from './reporter.ts'
import { decodeStatus } from './status-frame.ts'
import type { SpaceStatus } from './status-frame.ts'
import { Suspension } from './suspension.ts'
import type { Situation } from './suspension.ts'
import { Warnings, suspensionReason, waitingReason } from './warnings.ts'

export type MemberSpaceOptions = Pick<
  MemberContext,
  | 'memberStatus'
  | 'ports'
  | 'settings'
  | 'dataDirectory'
  | 'stored'
  | 'peers'
  | 'addressBook'
  | 'ordering'
  | 'proposals'
  | 'applier'
  | 'health'
  | 'quorumOf'
  | 'refuseRequests'
  | 'wakeParts'
  | 'failed'
>

/** How long a member that starts full waits to hear whether it is needed, before it applies more of its log. */
const startWaitMs = 3_000
/** A reading of the memory takes system calls, so a member whose state does not change takes one only this often. */
const idleReadingMs = 500
/** A flush, or a new segment of the log, takes its room all at once. */
const diskMarginBytesMax = 32 << 20

export class MemberSpace implements MemberPart {
  readonly frames: FrameHandlers = { [frameKinds.space]: (from, payload) => this.message(from, payload) }
  private readonly options: MemberSpaceOptions
  private readonly disk: DiskSpace
  private readonly memory: MemoryWatch | undefined
  private readonly statuses: PeerStatuses
  private readonly reporter: Reporter
  private readonly warnings: Warnings
  private readonly suspension = new Suspension()
  private readonly startedMs: number
  private lastReading: { readonly index?: number | undefined; readonly atMs: number } = { atMs: -Infinity }
  private suspendedMs = 0
  private receivingSinceMs: number | undefined
  /** The resource for which the state was dropped. The shortage lasts until the member has a state again. */
  private droppedFor: Resource | undefined
  private isDropping = false
  private isPaused = false
  private isFullSinceStart = true
  private hasStoredState = true
  /** A member that starts may have been suspended before, and has to catch up like one that resumes. */
  private reviewedDiskLevel: Level = levels.full

  constructor(options: MemberSpaceOptions) {
    this.options = options
    this.disk = options.dataDirectory.space
    const { clock, logger, memory, metrics } = options.ports
    this.startedMs = clock.monotonicMs()
    const indexBytes = (): number => options.memberStatus.machine?.indexBytes ?? 0
    this.memory = memory && new MemoryWatch({ memory, mode: options.settings.watchMemory, clock, metrics, indexBytes })
    this.statuses = new PeerStatuses({ ...options, clock, selfId: options.memberStatus.selfId })
    this.reporter = new Reporter({ ...options, clock, statuses: this.statuses })
    this.warnings = new Warnings(logger, clock)
  }

  /** Whether applying has to wait. A backlog must not fill the disk before its new level is reviewed. */
  mustWait(): boolean {
    this.isPaused ||= this.diskLevel > this.reviewedDiskLevel
    return this.isPaused
  }

  start(): void {
    this.tick()
  }

  tick(): void {
    const { disk } = this
    const { health, memberStatus } = this.options
    if (memberStatus.halted) return
    if (memberStatus.machine !== undefined) disk.keepForDeletes(memberStatus.machine.deletionBytes)
    health.set('disk', disk.isWaiting ? waitingReason : undefined)
    this.watchMemory()
    this.statuses.expire()
    if (this.suspension.resource !== undefined) this.statuses.checkProgress()
    this.review()
    this.warnings.tick(disk, this.memory, memberStatus.machine?.space)
  }

  nextTickMs(nowMs: number): number {
    if (this.resource !== undefined || this.isPaused || !this.statuses.isEmpty || !this.reporter.isIdle) return nowMs
    return this.memory?.isBlameless === false ? this.lastReading.atMs + idleReadingMs : Infinity
  }

  measure(): void {
    if (this.options.ports.clock.monotonicMs() - this.lastReading.atMs > idleReadingMs) this.memory?.measure()
  }

  get isMemoryShort(): boolean {
    return this.memoryPressure >= levels.short
  }

  /** By how much the state can grow, with a margin, before this member is short. It may be negative or infinite. */
  spareBytes(): Record<Resource, number> {
    const { availableBytes, limits, spareBytes, totalBytes } = this.disk
    const lackingBytes = Math.max(0, limits.reserveBytes + limits.shortBytes - availableBytes)
    const marginBytes = Math.min(diskMarginBytesMax, diskLimits(totalBytes).shortBytes / 4)
    const disk = spareBytes - lackingBytes - marginBytes
    if (this.suspension.resource !== undefined || this.droppedFor !== undefined)
      return { disk: Math.min(0, disk), memory: 0 }
    const memory = this.memory?.spareBytes(this.options.memberStatus.machine?.space.footprint) ?? Infinity
    return { disk, memory }
  }

  private watchMemory(): void {
    const { memberStatus, ports, stored } = this.options
    const { isReceiving } = stored.snapshots
    const { machine } = memberStatus
    const index = machine?.appliedIndex
    const nowMs = ports.clock.monotonicMs()
    const isIdle = index === this.lastReading.index && !isReceiving && this.memoryPressure === levels.ok
    if (isIdle && nowMs - this.lastReading.atMs < idleReadingMs) return
    this.lastReading = { index, atMs: nowMs }
    this.memory?.tick(isReceiving ? undefined : machine?.space.footprint, !memberStatus.baseline.isHolding)
  }

  /** Call in each turn of consensus, before waiting requests are taken. */
  turn(): void {
    const { health, peers, refuseRequests } = this.options
    if (peers.isWithdrawn)
      refuseRequests(
        new NitroError('Unavailable', health.reason ?? 'this member has started without room', { executed: 'no' }),
      )
  }

  /** Reacts to a new level of the disk without waiting for the tick, since a fast network fills a disk within one. */
  checkDisk(): void {
    if (this.diskLevel <= this.reviewedDiskLevel || this.options.memberStatus.halted) return
    this.review()
    this.options.wakeParts()
  }

  /** Takes a peer's status. Throws `MalformedFrame`. */
  private message(from: number, payload: Uint8Array): void {
    const { memberStatus, peers } = this.options
    const { purpose, status } = decodeStatus(payload)
    this.statuses.add(from, status)
    if (purpose === 'answer' || memberStatus.halted) return
    const own = this.ownStatus()
    if (purpose === 'question') this.statuses.send(from, 'answer', own)
    else if (own.isLeader) this.reporter.propose(peers.nameOf(from), status)
  }

  private get size(): StateSize | undefined {
    return sizeOf(this.options.memberStatus.machine)
  }

  private get diskLevel(): Level {
    return diskLevelOf(this.disk, this.reviewedDiskLevel)
  }

  private get memoryLevel(): Level {
    return this.memory?.level ?? levels.ok
  }

  private get memoryPressure(): Level {
    return this.memory?.pressure ?? levels.ok
  }

  private get resource(): Resource | undefined {
    const { diskLevel, memoryLevel, memoryPressure } = this
    const measured = diskLevel > levels.ok && diskLevel >= memoryLevel ? 'disk' : 'memory'
    return this.suspension.resource ?? (Math.max(diskLevel, memoryPressure) > levels.ok ? measured : this.droppedFor)
  }

  private ownStatus(): SpaceStatus {
    const { memberStatus, stored } = this.options
    const { isLeader, machine } = memberStatus
    const { resource } = this
    const isSuspended = this.suspension.resource !== undefined
    const lacksRoom =
      isSuspended || this.droppedFor !== undefined || Math.max(this.diskLevel, this.memoryLevel) > levels.ok
    return {
      resource,
      // A peer's status is what it reports, and arrives sooner than its report.
      blocksGrowth: lacksRoom && !this.statuses.areQuorum((peer) => peer?.resource === undefined || peer.isReclaimable),
      reclaims: this.reclaims,
      isReclaimable: resource !== undefined && !lacksRoom,
      isFull: isSuspended || Math.max(this.diskLevel, this.memoryLevel) >= levels.full,
      isSuspended,
      isLeader: isLeader && !isSuspended && machine !== undefined,
      isStalled: this.options.ordering.isStalled === true && !isSuspended,
      appliedIndex: machine?.appliedIndex ?? stored.flusher.durable.index,
      size: this.size,
    }
  }

  /** Nothing is given up until the shortage would refuse writes: those of the cluster, or of this member by its suspension. */
  private get reclaims(): Reclaimed | undefined {
    if (this.memoryPressure === levels.ok) return undefined
    const isNeeded = !this.statuses.areQuorum((peer) => peer?.resource === undefined)
    return this.memory?.reclaimToAvoid(isNeeded ? levels.short : levels.full)
  }

  private review(): void {
    const { memberStatus, ports, stored } = this.options
    const nowMs = ports.clock.monotonicMs()
    this.reviewedDiskLevel = this.diskLevel
    // The state must not be dropped to make room for one that the member can do without.
    const isReceiving = stored.snapshots.isReceiving && !stored.snapshots.isReceivingSpare
    this.receivingSinceMs = isReceiving ? (this.receivingSinceMs ?? nowMs) : undefined
    if (memberStatus.machine !== undefined && !this.isDropping) {
      this.droppedFor = undefined
      this.hasStoredState = true
    }
    if (this.resource !== undefined && !this.isDropping) this.step(nowMs)
    const own = this.ownStatus()
    this.statuses.announce(own)
    this.reporter.tick(own)
    this.restrict(own, nowMs)
  }

  private situation(nowMs: number): Situation {
    const { receivingSinceMs, statuses } = this
    const { appliedIndex, size } = this.ownStatus()
    return {
      nowMs,
      disk: this.diskLevel,
      memory: this.memoryLevel,
      size,
      hasStoredState: this.hasStoredState,
      clusterSize: statuses.size,
      isGrowthBlocked: this.options.memberStatus.machine?.space.shortages.blocking !== undefined,
      receivingMs: receivingSinceMs === undefined ? undefined : nowMs - receivingSinceMs,
      othersHaveRoom: statuses.areQuorum((peer) => peer?.isFull === false),
      othersGoOn: statuses.areQuorum((peer) => peer?.isSuspended !== true),
      othersHaveState: statuses.areQuorum(
        (peer) => peer?.size !== undefined && !peer.isFull && peer.appliedIndex >= appliedIndex,
      ),
    }
  }

  private step(nowMs: number): void {
    const { failed, health, stored } = this.options
    const step = this.suspension.next(this.situation(nowMs))
    if (step === undefined) return
    if (step === 'unload' || step === 'discard') return void this.dropState(step === 'discard').catch(failed)
    const { resource } = this.suspension
    this.suspendedMs = nowMs
    stored.snapshots.setSuspended(step === 'suspend')
    health.set('space', resource && suspensionReason(resource))
  }

  private async dropState(fromDisk: boolean): Promise<void> {
    const { disk } = this
    const { ports, stored } = this.options
    this.isDropping = true
    this.droppedFor = fromDisk ? 'disk' : 'memory'
    ports.logger.warn({ from: this.droppedFor }, "dropping this member's outdated state to make room for a peer's")
    await stored.drop(fromDisk)
    if (fromDisk) {
      this.hasStoredState = false
      disk.keepForDeletes(0)
    }
    await disk.refresh()
    if (this.memoryPressure > levels.ok) this.memory?.collect()
    this.isDropping = false
  }

  /** Keeps a suspended member out of consensus, to which it then looks like a member that is cut off. */
  private restrict({ isFull, isSuspended }: SpaceStatus, nowMs: number): void {
    const { addressBook, applier, health, memberStatus, ordering, peers } = this.options
    const isHandingOver = !ordering.isBft && memberStatus.isLeader && nowMs - this.suspendedMs < health.stallMs
    const isUndecided = isFull && nowMs - this.startedMs < startWaitMs && addressBook.configuration.members.length > 1
    this.isFullSinceStart &&= isFull
    // The entries that the member has missed would arrive in one burst, before it can be suspended.
    peers.isWithdrawn = (isSuspended && !isHandingOver) || (isUndecided && this.isFullSinceStart)
    const hasWaited = this.isPaused
    this.isPaused = peers.isWithdrawn || isUndecided
    if (hasWaited && !this.isPaused) applier.resume()
  }
}
