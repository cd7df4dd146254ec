/**
 * The schedule of a member with continuous backup. The maker keeps its claim, and each of its backups begins a chain. The previous
 * chain goes on until the new one is shipped, so a long backup leaves no time uncovered. Two makers at once do no harm,
 * because chains are never mixed.
 */
import { hex, isNitroError, messageOf, present } from '../../../base/index.ts'
import { readOrigin } from '../../replica/index.ts'
import type { Origin, ShippingStatus } from '../../replica/index.ts'
import { atMost, onAbort, pause, unlessAborted } from '../../waiting/index.ts'
import { ArchiveCheck } from './archive/check.ts'
import { Chain } from './chain.ts'
import { endOf } from './changes-file.ts'
import type { Point } from './changes-file.ts'
import { LastWrites } from './last-writes.ts'
import type { Shipper } from './last-writes.ts'
import { makeBackup } from './maker.ts'
import { chainIdBytes, changesName } from './names.ts'
import type { ContinuousPlan } from './options.ts'
import { makerKey } from './record.ts'
import type { BackupRecord } from './record.ts'
import { BackupSchedule, claimTtlMs, closingMs, pollMs } from './schedule.ts'
import type { ScheduleParts } from './schedule.ts'

/** Encrypting takes time on the serving thread, so the leader lets the followers claim first. */
const followersFirstMs = 2 * pollMs
/** How long the maker may be without a link to the leader. A new maker costs a full backup, so a reconnection must fit in. */
const absenceMs = 2_000
/** The longest pause after a failure, if no chain goes on meanwhile. */
const retryMsMax = 120_000

export class ContinuousSchedule extends BackupSchedule implements Shipper {
  shipped: Point | undefined
  private readonly settings: ContinuousPlan
  private readonly lastWrites: LastWrites
  /** Undefined unless the archive can be listed. */
  private readonly check: ArchiveCheck | undefined
  /** The chain whose base is shipped. */
  private chain: Chain | undefined
  /** The chain whose base is being saved or shipped. */
  private nextChain: Chain | undefined
  private isServing = false
  private recordedMs = 0
  private ownOrigin: Promise<Origin | undefined> | undefined
  private origin: Origin | undefined
  private isRecording = false
  private isClosing = false

  constructor(parts: ScheduleParts, settings: ContinuousPlan) {
    super(parts)
    this.settings = settings
    this.lastWrites = new LastWrites(parts.replica, parts.records, this)
    onAbort(this.loop.signal, () => this.chain?.abort(this.loop.signal.reason))
    this.check = (settings.list ?? settings.listCommand) === undefined ? undefined : this.startCheck()
  }

  /** The chain goes on during the handover, since the other members may be stopping too. */
  override beginClosing(): Promise<void> {
    this.isClosing = true
    this.lastWrites.beginClosing()
    return Promise.resolve()
  }

  override async finishClosing(mayWait: boolean): Promise<void> {
    await this.lastWrites.finishClosing(mayWait)
    await this.close()
  }

  override async close(): Promise<void> {
    const { group, ports } = this.parts.replica
    const writing = Promise.all([this.work, this.chain?.diskWork])
    this.lastWrites.stop()
    const closing = super.close()
    // A member that takes no more writes cannot release its claim.
    await (group?.closingRefusal === undefined ? closing : atMost(ports.scheduler, closingMs, writing))
  }

  get stage(): ShippingStatus['stage'] {
    if (this.nextChain !== undefined) return this.nextChain.isShippingFirstFile ? 'changes' : 'base'
    if (this.hasChain) return 'changes'
    return this.hasGoodState ? 'idle' : 'unable'
  }

  get hasChain(): boolean {
    return this.chain !== undefined && this.chain.failure === undefined
  }

  hurry(): void {
    const { chain } = this
    const flusher = this.parts.replica.group?.flusher
    if (chain?.isCaughtUp === true) void flusher?.flushAll().then(() => chain.hurry())
    else chain?.hurry()
  }

  /** Neither claims nor records the backup, because that would need a majority. */
  async beginChain(): Promise<void> {
    if (this.nextChain !== undefined) return
    try {
      await this.learnOrigin()
      await this.makeInTime(Math.floor(this.parts.replica.ports.clock.wallMs()))
    } catch (error) {
      if (!this.loop.signal.aborted) this.logFailure(error)
      throw error
    }
  }

  endUnclaimedChain(): void {
    if (!this.isServing) void this.endChain()
  }

  private async endChain(): Promise<void> {
    const { chain } = this
    if (chain === undefined) return
    await chain.finish()
    this.work = Promise.all([this.work, chain.diskWork])
    if (this.chain === chain) this.chain = undefined
  }

  protected override async step(): Promise<number> {
    const { records, replica, store, session, isReady } = this.parts
    const { signal } = this.loop
    await unlessAborted(this.work, signal)
    if (this.isClosing || !isReady() || !this.hasGoodState) return pollMs
    await this.shareOrigin()
    if (!records.isShared) return this.serve(() => !records.isShared)
    if (this.isClaimed) return this.releaseAbsentMaker()
    if (replica.group?.isLeader === true && replica.group.configuration.members.length > 1)
      await pause(replica.ports.scheduler, followersFirstMs, signal)
    if (this.isClaimed) return pollMs
    const claim = await session({ ttlMs: claimTtlMs })
    try {
      const isMine = (): boolean => records.read(makerKey)?.entry?.lease === claim.lease
      if (this.isClaimed) return pollMs
      if (records.read(makerKey)?.entry !== undefined) await store.delete(makerKey, { signal })
      if (!(await store.putIfAbsent(makerKey, this.claimant, { lease: claim.lease, signal })).succeeded) return pollMs
      // After a linearizable read, this member has applied its claim.
      await store.get(makerKey, { signal })
      return await this.serve(() => records.isShared && !claim.signal.aborted && isMine())
    } finally {
      await claim[Symbol.asyncDispose]()
    }
  }

  /**
   * Ends the claim of a maker that has crashed, sooner than its lease would. Only the leader does so, because two followers that
   * cannot reach each other would take the claim in turns. Returns how long to wait afterwards.
   */
  private async releaseAbsentMaker(): Promise<number> {
    const { records, replica, store } = this.parts
    const { signal } = this.loop
    const claim = records.read(makerKey)?.entry
    const [name = ''] = claim?.text().split(' ') ?? []
    for (let waitedMs = 0; ; waitedMs += pollMs) {
      const { group } = replica
      if (group?.isLeader !== true || group.peers.linked(group.peers.idOf(name) ?? 0)) return pollMs
      if (signal.aborted || records.read(makerKey)?.entry?.lease !== claim?.lease) return pollMs
      if (waitedMs >= absenceMs) break
      await pause(replica.ports.scheduler, pollMs, signal)
    }
    await store.delete(makerKey, { signal })
    return pollMs
  }

  private get claimant(): string {
    return `${this.parts.replica.options.name} ${this.parts.records.clusterId}`
  }

  /** The claim of this member's earlier process does not count, nor does one that a restore has brought along. */
  private get isClaimed(): boolean {
    const { records } = this.parts
    const holder = records.read(makerKey)?.entry?.text()
    if (holder === undefined || holder === this.claimant) return false
    return (holder.split(' ')[1] ?? records.clusterId) === records.clusterId
  }

  private get hasGoodState(): boolean {
    const { group } = this.parts.replica
    // The history of a member with lost writes must not compete with the cluster's in the archive.
    if (group?.parts.lostWrites.refusal !== undefined) return false
    return group !== undefined && group.flusher.isIntact && !group.parts.divergence.isInDoubt
  }

  /** Only founders and discovered replicas have the file. The other members learn the origin from the record. */
  private async learnOrigin(): Promise<void> {
    const { records, replica } = this.parts
    this.ownOrigin ??= readOrigin(replica.ports, replica.options.dataDir).catch(() => undefined)
    this.origin ??= (await this.ownOrigin) ?? records.current?.origin
  }

  private async shareOrigin(): Promise<void> {
    await this.learnOrigin()
    if (this.origin !== undefined && this.parts.records.current?.origin === undefined)
      await this.record((before) => ({ ...before, origin: this.origin }))
  }

  /** Keeps a chain going while this member is the maker. Returns how long to wait afterwards. */
  private async serve(isMaker: () => boolean): Promise<number> {
    const { records, replica } = this.parts
    const { clock, scheduler } = replica.ports
    const { signal } = this.loop
    let notBeforeMs = 0
    let last: Chain | undefined
    this.isServing = true
    try {
      while (isMaker() && !signal.aborted && this.chain?.isOpen !== false) {
        if (this.chain === undefined || (clock.monotonicMs() >= notBeforeMs && this.isDue(records.current))) {
          const waitMs = await this.attempt()
          if (this.chain === undefined) return Math.min(waitMs, retryMsMax)
          notBeforeMs = clock.monotonicMs() + waitMs
        }
        // Without a claim to renew, an idle cluster has no flushes.
        const isIdle = !records.isShared && this.chain.shipped?.index === replica.group?.machine?.appliedIndex
        if (isIdle && this.parts.isReady()) this.recordShipped(Math.floor(clock.wallMs()))
        await pause(scheduler, pollMs, signal)
      }
    } finally {
      last = this.chain
      await this.endChain()
      this.isServing = false
    }
    if (last?.failure === undefined || signal.aborted) return 0
    return Math.min(await this.fail(last.failure, Math.floor(clock.wallMs())), retryMsMax)
  }

  protected override async make(timeMs: number, signal: AbortSignal): Promise<string> {
    const { maker, records, plan } = this.parts
    // A disk that hangs gets no second backup.
    await this.work
    signal.throwIfAborted()
    const chain = this.newChain(timeMs)
    const { id } = chain.parts
    this.nextChain = chain
    const detach = onAbort(signal, () => chain.abort(signal.reason))
    const ship = async (base: string): Promise<void> => {
      await chain.shipBase(base, signal)
      signal.throwIfAborted()
      const previous = this.chain
      this.chain = chain
      this.nextChain = undefined
      this.shipped = chain.shipped
      const release = onAbort(signal, () => previous?.abort(signal.reason))
      await previous?.finish()
      release()
    }
    try {
      return await makeBackup(maker, records.clusterId, timeMs, signal, { id, subscriber: chain, ship })
    } catch (error) {
      chain.abort(error)
      await chain.diskWork
      // Pruning follows only a good backup, so old changes that fill the disk would prevent it for ever. They were shipped.
      const needsRoom = isNitroError(error, 'DiskFull') && (plan.command ?? plan.ship) !== undefined
      await this.folder.removeChanges((one) => one === id || (needsRoom && one !== this.chain?.parts.id))
      throw error
    } finally {
      detach()
      if (this.nextChain === chain) this.nextChain = undefined
    }
  }

  private startCheck(): ArchiveCheck {
    const { plan, records, replica } = this.parts
    return new ArchiveCheck({
      plan: { ...this.settings, dir: plan.dir, timeoutMs: plan.timeoutMs },
      ports: replica.ports,
      member: replica.options.name,
      signal: this.loop.signal,
      chain: () =>
        this.chain?.shipped && {
          id: this.chain.parts.id,
          clusterId: records.clusterId,
          index: this.chain.shipped.index,
        },
      current: () => records.current,
      record: (change) => this.record(change),
    })
  }

  protected override isDue(record: BackupRecord | undefined): boolean {
    if (super.isDue(record)) return true
    const parts = this.chain?.parts
    return parts !== undefined && (parts.id === this.check?.brokenChain || (parts.isOutdated() && !this.isClosing))
  }

  private newChain(timeMs: number): Chain {
    const { maker, plan, records, replica } = this.parts
    const { environment, intervalMs } = this.settings
    const { folder } = this
    const { clusterId } = records
    const group = present(replica.group, 'the member')
    const id = hex(replica.ports.random.bytes(chainIdBytes))
    const base = folder.nameFor(timeMs, plan.encryptTo !== undefined, id)
    // The base holds the cluster secret, which changes with this epoch.
    const epoch = group.machine?.trust.authority?.epoch
    const erasures = group.machine?.erasures.requested
    return new Chain({
      id,
      maker,
      intervalMs,
      scheduler: replica.ports.scheduler,
      describe: () => ({
        environment,
        clusterId,
        member: replica.options.name,
        origin: (this.origin ??= records.current?.origin),
      }),
      pathOf: (head) => folder.pathOf(changesName(base, head.number, endOf(head).index, head.origin)),
      read: (key) => group.flusher.kv.getSync(key),
      mayContinue: () =>
        replica.group === group && this.hasGoodState && group.machine?.trust.authority?.epoch === epoch,
      isOutdated: () => group.machine?.erasures.requested !== erasures,
      onShipped: (point) => {
        this.shipped = this.chain?.shipped ?? this.shipped
        // Recording is a write, which would be shipped in a hurry too, and so on without end.
        if (this.lastWrites.isUrgent && Math.abs(point.timeMs - this.recordedMs) < intervalMs) return
        if (point.index >= (this.chain?.shipped?.index ?? 0)) this.recordShipped(point.timeMs)
      },
    })
  }

  /** Shipping does not wait for this, because it must go on without a majority. */
  private recordShipped(timeMs: number): void {
    if (this.isRecording || this.isClosing) return
    const { options, ports } = this.parts.replica
    this.isRecording = true
    this.recordedMs = timeMs
    void this.record((before) => ({ ...before, shipped: { timeMs, member: options.name } }))
      .catch((error: unknown) => ports.logger.debug({ reason: messageOf(error) }, 'a shipped point was not recorded'))
      .finally(() => (this.isRecording = false))
  }
}
