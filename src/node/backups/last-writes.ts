/**
 * Gets the last writes into the archive when members stop in order and no majority stays. See `docs/internals/discovery.md`.
 *
 * Every acknowledged write was applied by a leader. A member that stops either leaves a leader and a majority behind, or answers
 * no more requests and stays until the archive has all that it has applied. Replicas tell each other what they need and what is
 * shipped, so that one chain serves them all. That only saves work: a replica that sees no progress begins a chain of its own.
 */
import { Backoff } from '../../../base/index.ts'
import type { Group, Replica, ShippingStatus } from '../../replica/index.ts'
import { TaskLoop, Wakeup, pause } from '../../waiting/index.ts'
import type { Point } from './changes-file.ts'
import { timeText } from './names.ts'
import type { BackupRecords } from './records.ts'

/** The chains of this member. */
export interface Shipper {
  readonly stage: ShippingStatus['stage']
  /** Whether changes can be shipped without a new full backup. */
  readonly hasChain: boolean
  readonly shipped: Point | undefined
  /** Ships what has been applied, without waiting for the interval. */
  hurry(): void
  /** Resolves when the base is shipped, or at once if one is under way. */
  beginChain(): Promise<void>
  /** Ends the chain, unless this member is the cluster's maker. */
  endUnclaimedChain(): void
}

const pollMs = { idle: 500, urgent: 100, closing: 10 }
/** The time in which the reports of replicas that were stopped together arrive. */
const settleMs = 50
/** After this long without progress, there is still time to say so within the ten seconds that Docker allows by default. */
const patienceMs = 5_000
/** An upload that hangs is given up within the 30 seconds that Kubernetes allows by default. */
const silenceMsMax = 15_000
/** A full backup may take as long as the platform is likely to allow. It counts from the call of `close`. */
const closingMsMax = 110_000
const retryMs = { first: 500, max: 120_000 }

export class LastWrites {
  /** Whether this member or a peer needs the archive to be complete. */
  isUrgent = false
  private readonly replica: Replica
  private readonly records: BackupRecords
  private readonly shipper: Shipper
  private readonly loop: TaskLoop
  private readonly wakeup: Wakeup
  private readonly backoff: Backoff
  /** The newest point that any member is known to have shipped. */
  private shipped = { index: 0, revision: 0 }
  /** The newest point that this member may have acknowledged, once it has stopped answering. */
  private last: LastWrites['shipped'] | undefined
  private closingSinceMs: number | undefined
  private mayBegin = true
  private isBeginning = false
  private beginAtMs = 0
  private hasFailed = false
  private hasWarned = false
  /** When this member last lacked nothing in the archive; when that or a new point was last seen; and when either, or a full backup. */
  private readonly latestMs = { complete: 0, progress: 0, activity: 0 }

  constructor(replica: Replica, records: BackupRecords, shipper: Shipper) {
    const { random, scheduler } = replica.ports
    this.replica = replica
    this.records = records
    this.shipper = shipper
    this.wakeup = new Wakeup(scheduler)
    this.backoff = new Backoff(retryMs.first, retryMs.max, random)
    this.loop = new TaskLoop(scheduler, {
      firstWait: { ms: 0 },
      step: () => {
        this.review()
        const ms = this.isUrgent ? pollMs.urgent : pollMs.idle
        return Promise.resolve({ ms: Infinity, wakeOn: this.wakeup.sleep(ms, this.loop.signal) })
      },
    })
    if (replica.discovery !== undefined) this.loop.start()
  }

  beginClosing(): void {
    this.closingSinceMs ??= this.nowMs
    this.wakeup.notify()
  }

  /** Without `mayWait`, this member only ships the changes of a chain that it has already. */
  async finishClosing(mayWait: boolean): Promise<void> {
    const { group } = this
    if (group === undefined) return
    if (!mayWait) this.mayBegin = false
    const mustShip = (): boolean =>
      this.isLast || (mayWait && group.autopilot !== undefined && (group.isLeader || !group.ordering.reachesLeader))
    if (!mustShip()) await this.shipOwnChanges(group)
    if (!mustShip() || !hasServed(group)) return
    group.stopAnswering()
    this.last ??= appliedPoint(group)
    await this.awaitArchive(group, this.last.index)
    if (this.isLast && this.isLacking && (mayWait || this.peers.every(({ stage }) => !isShipping(stage))))
      this.reportMissing(group, 'stopping although the archive lacks the last writes: keep this data directory')
  }

  stop(): void {
    this.loop.stop()
  }

  private get nowMs(): number {
    return this.replica.ports.clock.monotonicMs()
  }

  private get group(): Group | undefined {
    const { ended, group } = this.replica
    return ended || this.loop.signal.aborted ? undefined : group
  }

  private get peers(): readonly (ShippingStatus & { readonly id: number })[] {
    return this.group?.autopilot?.peersShipping ?? []
  }

  /** Without `discover`, members keep their disks and announce no stop, so only a sole voter knows that it is the last. */
  private get isLast(): boolean {
    const { group } = this
    if (group?.autopilot !== undefined) return !group.autopilot.majority.staysWithoutSelf
    return group?.configuration.confState.voters.every((id) => id === group.selfId) === true
  }

  /** A member that is left behind without a majority ships too, since it may have acknowledged what the others never applied. */
  private get neededIndex(): number {
    const { group, last } = this
    if (last !== undefined) return last.index
    if (group?.autopilot === undefined || !hasServed(group)) return 0
    const { majority } = group.autopilot
    const isNeeded = majority.hasLeft || (this.closingSinceMs !== undefined && majority.dependsOnSelf)
    return isNeeded ? appliedPoint(group).index : 0
  }

  private get isLacking(): boolean {
    return this.neededIndex > this.shipped.index
  }

  private get isStalled(): boolean {
    return this.nowMs - this.latestMs.activity >= patienceMs
  }

  private get isRefused(): boolean {
    return this.hasFailed && !this.isBeginning && this.nowMs - this.latestMs.progress >= patienceMs
  }

  /** The cluster goes on, and another member will begin a chain. Until then, the archive should have as much as possible. */
  private async shipOwnChanges(group: Group): Promise<void> {
    const { shipper } = this
    const { index } = appliedPoint(group)
    const untilMs = this.nowMs + patienceMs
    const goesOn = (): boolean => shipper.hasChain && this.shipped.index < index && this.nowMs < untilMs
    for (this.review(); this.group !== undefined && goesOn(); this.review()) {
      shipper.hurry()
      await pause(this.replica.ports.scheduler, pollMs.closing)
    }
  }

  private async awaitArchive(group: Group, index: number): Promise<void> {
    const { shipper } = this
    const sinceMs = this.nowMs
    this.backoff.reset()
    this.beginAtMs = 0
    this.hasFailed = false
    const goesOn = (): boolean => {
      const isEarly = this.nowMs - sinceMs < patienceMs
      if (!this.mayBegin) return isEarly && shipper.hasChain && this.isLacking
      if (!this.isLacking) return isEarly && shipper.hasChain && this.mayServePeers(group)
      if (shipper.stage === 'unable' && !this.peers.some((one) => isShipping(one.stage) || one.neededIndex >= index))
        return false
      if (this.isRefused || this.nowMs - this.latestMs.activity >= silenceMsMax) return false
      return isEarly || (this.isLast && this.nowMs - (this.closingSinceMs ?? sinceMs) < closingMsMax)
    }
    for (this.review(); this.group !== undefined && goesOn(); this.review())
      await pause(this.replica.ports.scheduler, pollMs.closing)
    // The last report must leave before the links close.
    if (this.mayBegin && this.peers.length > 0) await pause(this.replica.ports.scheduler, pollMs.closing)
  }

  /** Whether this member's chain can spare a peer a full backup. */
  private mayServePeers(group: Group): boolean {
    const reachable = group.ordering.reachesLeader ? Infinity : appliedPoint(group).index
    return this.peers.some(({ neededIndex }) => neededIndex > this.shipped.index && neededIndex <= reachable)
  }

  /** Exchanges reports with the peers, and ships whatever one of them or this member needs. */
  private review(): void {
    const { group, neededIndex, peers, shipper } = this
    if (group === undefined) return
    if (group.autopilot !== undefined) group.autopilot.onPeersChanged = this.wakeup.notify
    this.observe()
    const wantedIndex = Math.max(neededIndex, ...peers.map((one) => one.neededIndex))
    const isSettled = this.nowMs - this.latestMs.complete >= (peers.length > 0 ? settleMs : 0)
    this.isUrgent = wantedIndex > 0
    if (!this.isUrgent && this.closingSinceMs === undefined) shipper.endUnclaimedChain()
    if (wantedIndex > this.shipped.index && (isSettled || this.last !== undefined || !this.isLacking)) shipper.hurry()
    if (this.isLacking && isSettled && this.shouldBegin(group)) void this.begin()
    if (this.isLacking && this.closingSinceMs !== undefined && (this.isStalled || this.isRefused)) this.warnOnce(group)
    const { index: shippedIndex, revision: shippedRevision } = this.shipped
    group.autopilot?.reportShipping({ stage: shipper.stage, shippedIndex, shippedRevision, neededIndex })
  }

  private observe(): void {
    const { latestMs, nowMs, peers, shipper } = this
    const before = this.shipped
    const points = peers.map(({ shippedIndex, shippedRevision }) => ({
      index: shippedIndex,
      revision: shippedRevision,
    }))
    for (const point of [shipper.shipped ?? before, ...points])
      if (point.index > this.shipped.index) this.shipped = point
    // The first review of a need may come long after the one before.
    if (!this.isLacking || !this.isUrgent) latestMs.complete = latestMs.progress = nowMs
    if (this.shipped !== before) latestMs.progress = nowMs
    if (latestMs.progress === nowMs) this.hasFailed = false
    if (latestMs.progress === nowMs || [shipper, ...peers].some(({ stage }) => stage === 'base'))
      latestMs.activity = nowMs
  }

  /** Of the members that need a chain, the one that has applied most begins it. */
  private shouldBegin({ ordering, selfId }: Group): boolean {
    const { neededIndex: own, shipper } = this
    if (!this.mayBegin || this.isBeginning || this.nowMs < this.beginAtMs || shipper.stage === 'unable') return false
    if (this.isStalled) return true
    const goesFirst = ({ id, neededIndex, stage }: LastWrites['peers'][number]): boolean =>
      isShipping(stage)
        ? ordering.reachesLeader || neededIndex >= own
        : stage === 'idle' && (neededIndex > own || (neededIndex === own && id < selfId))
    return shipper.stage === 'idle' && !this.peers.some(goesFirst)
  }

  private async begin(): Promise<void> {
    this.isBeginning = true
    try {
      await this.shipper.beginChain()
      this.backoff.reset()
    } catch {
      this.hasFailed = true
      this.beginAtMs = this.nowMs + this.backoff.nextMs()
    }
    this.isBeginning = false
  }

  /** A kill may come before this member gives up. */
  private warnOnce(group: Group): void {
    if (this.hasWarned || !this.isLast) return
    this.hasWarned = true
    this.reportMissing(group, 'the archive lacks the last writes, and shipping makes no progress')
  }

  private reportMissing(group: Group, message: string): void {
    const { last = appliedPoint(group), shipped } = this
    const timeMs = this.records.current?.shipped?.timeMs
    const fields = {
      missingEntries: last.index - shipped.index,
      ...(shipped.index > 0 && { missingRevisions: last.revision - shipped.revision }),
      lastRecordedPoint: timeMs === undefined ? 'none' : timeText(timeMs),
    }
    this.replica.ports.logger.error(fields, message)
  }
}

function isShipping(stage: ShippingStatus['stage']): boolean {
  return stage === 'base' || stage === 'changes'
}

/** A member that has never caught up may be of a cluster that was replaced long ago, and has acknowledged nothing since its start. */
function hasServed({ applier, catchUp, conflict, isLeader, machine }: Group): boolean {
  // The backup of a cluster that has only just been founded would make the next one a restored cluster, for nothing.
  const isUnused = applier.commands === 0 && machine?.activation.active.flags.length === 0
  return !isUnused && conflict === undefined && (catchUp.wasDone || isLeader)
}

/** The first commands of an entry are acknowledged before the whole entry is applied. */
function appliedPoint({ applier, flusher, machine }: Group): { index: number; revision: number } {
  if (machine === undefined) return flusher.durable
  return { index: machine.appliedIndex + (applier.atBoundary ? 0 : 1), revision: machine.revision }
}
