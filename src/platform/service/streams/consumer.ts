/**
 * A member of a stream's consumer group. It creates the stream and the group if needed, and processes the partitions
 * that it is granted.
 *
 * Whenever it is unsure of its places (consumer offsets), it rejoins: it releases all grants and reads the offsets
 * again under new ones. Each write sent under the old grants is then either reflected in those offsets or rejected.
 */
import { NitroError, isNitroError, messageOf, untraced } from '../../../../base/index.ts'
import type { Timer } from '../../../../base/index.ts'
import { auditStream, streamDefaults } from '../../../../execution/codec.ts'
import type { StreamStatus } from '../../../api/index.ts'
import { finalCommitMs, isOutage, retryMsAfter } from '../../../messages/codec.ts'
import { parentCall } from '../../../messages/index.ts'
import { Pacer, atMost, drainsOf, onAbort, pause, whenAborted } from '../../../waiting/index.ts'
import type { Consumer, From } from './api.ts'
import { Attempt } from './attempt.ts'
import { ConsumerRetries, checkPartitions, fullName, setStream } from './backend.ts'
import type { PartitionGrant, StreamBackend, StreamPorts, StreamRequests } from './backend.ts'
import type { ConsumerContext } from './consumer-context.ts'
import type { ConsumerSettings } from './input.ts'
import { OffsetCommitter } from './offsets.ts'
import { Partition } from './partition.ts'
import { firstFrom, waitMs } from './reader.ts'
import type { StreamSpec } from './reader.ts'

/** The read-ahead budget in bytes, divided among all partitions of the stream. */
const aheadBytes = 2 << 20
const lagEveryMs = 1_000
const rejoinDelayMs = 100
/** How often a consumer asks again for its group's protection while its cluster is being upgraded. */
const upgradeCheckMs = 10_000

export interface ConsumerParams
  extends
    StreamPorts,
    StreamSpec,
    ConsumerSettings,
    Pick<ConsumerContext, 'group' | 'handler' | 'interceptors' | 'drainMs' | 'isolation' | 'known'> {
  /** The lag may have changed. */
  readonly lagged: () => void
}

export class GroupConsumer implements Consumer {
  /** Resolves when the first attempt to create the group has succeeded or failed. */
  readonly tried: Promise<void>
  /** Resolves when the consumer has stopped, or the time to wait for it has run out. */
  readonly ended: Promise<void>
  private readonly params: ConsumerParams
  private readonly retrier: ConsumerRetries
  private readonly closing = new AbortController()
  private readonly partitions = new Set<Partition>()
  private readonly begun: Promise<void>
  private resolveTried!: () => void
  private settleBegun!: { readonly resolve: () => void; readonly reject: (error: unknown) => void }
  private hasBegun = false
  /**
   * The id of the stream that `from` applies to: the first one seen, or 0 if it did not exist. A recreated stream is
   * read from its start.
   */
  private firstNumber: number | undefined
  /** When to send `retainBacklog` again. */
  private retentionDueMs = Infinity

  constructor(params: ConsumerParams) {
    this.params = { ...params, logger: params.logger.child({ stream: params.name, group: params.group }) }
    this.retrier = new ConsumerRetries(this.params)
    this.tried = new Promise((resolve) => (this.resolveTried = resolve))
    this.begun = new Promise((resolve, reject) => (this.settleBegun = { resolve, reject }))
    this.begun.catch(() => undefined)
    const living = untraced(() => this.live())
    this.ended = new Promise((resolve) => {
      void living.then(resolve)
      onAbort(this.closing.signal, () => {
        const drainMs = drainsOf(params.scheduler).limit(params.drainMs)
        void atMost(params.scheduler, drainMs + 2 * finalCommitMs, living).then(() => resolve())
      })
    })
  }

  get lag(): number {
    return Math.max(0, ...[...this.partitions].map(({ lag }) => lag))
  }

  ready(): Promise<void> {
    return this.begun
  }

  close(): Promise<void> {
    this.closing.abort(new NitroError('Closed', 'the consumer was closed'))
    this.settleBegun.resolve()
    this.resolveTried()
    return Attempt.isOf(parentCall(), this) ? Promise.resolve() : this.ended
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  private async live(): Promise<void> {
    const { signal } = this.closing
    const { scheduler, logger } = this.params
    while (!signal.aborted) {
      try {
        const backend = await this.params.backend()
        const status = await this.makeGroup(backend)
        this.begin()
        await this.takePart(backend, status)
        await pause(scheduler, rejoinDelayMs, signal)
      } catch (error) {
        this.resolveTried()
        if (signal.aborted) return
        const mayPass = this.hasBegun || isOutage(error) || isNitroError(error, 'NotFound')
        if (!mayPass || isNitroError(error, 'Closed')) {
          logger.error({ reason: messageOf(error) }, 'a consumer has ended')
          return this.settleBegun.reject(error)
        }
        this.retrier.warn(error)
        await pause(scheduler, retryMsAfter(error), signal)
      }
    }
  }

  private stop(why: unknown): void {
    if (this.closing.signal.aborted) return
    this.params.logger.error({ reason: messageOf(why) }, 'a consumer has ended')
    void this.close()
  }

  private begin(): void {
    this.hasBegun = true
    this.settleBegun.resolve()
    this.resolveTried()
  }

  private async makeGroup(backend: StreamBackend): Promise<StreamStatus> {
    const { name, group, settings } = this.params
    const { streams } = backend
    const { signal } = this.closing
    const stream = fullName(backend, name)
    for (;;) {
      const status = await streams.status(stream, { group, signal })
      this.firstNumber ??= status?.number ?? 0
      if (status === undefined) {
        await this.makeStream(backend)
        continue
      }
      checkPartitions(name, settings, status.partitions)
      if (status.groups.length === 0) await this.beginGroup(backend, status)
      await this.setRetention(streams, status)
      return status
    }
  }

  private async setRetention(streams: StreamRequests, { name, retainBytes }: StreamStatus): Promise<void> {
    const { group, retainBacklog, settings, clock } = this.params
    const options = { signal: this.closing.signal }
    if (retainBacklog !== false) {
      const isProtected = await isSupported(streams.protect(name, group, retainBacklog === true, options))
      this.retentionDueMs = isProtected ? Infinity : clock.monotonicMs() + upgradeCheckMs
      if (isProtected) return
    }
    // Until the cluster can tell the default size limit from one that was set, the consumer does that.
    const isDefault = settings.retainBytes === undefined && retainBytes === streamDefaults.retainBytes
    if (retainBacklog === undefined && (!isDefault || name === auditStream)) return
    await streams.retainBacklog(name, group, retainBacklog ?? true, options)
  }

  /** Creates the stream. Without permission to do so, waits for another app to create it. */
  private async makeStream(backend: StreamBackend): Promise<void> {
    const { name, settings } = this.params
    try {
      await setStream(backend, name, settings)
    } catch (error) {
      if (!isNitroError(error, 'PermissionDenied')) throw error
      this.begin()
      await backend.streams.read(fullName(backend, name), {
        from: 1,
        maxBytes: 1,
        waitMs,
        signal: this.closing.signal,
      })
    }
  }

  private async beginGroup({ streams }: StreamBackend, { name, number, first }: StreamStatus): Promise<void> {
    const { group, logger } = this.params
    const { signal } = this.closing
    const isNews = number !== this.firstNumber && (this.firstNumber !== 0 || this.params.from === 'latest')
    const from: From = isNews ? 'earliest' : this.params.from
    const known = typeof from === 'object' ? await firstFrom(streams, name, { from, signal }) : from
    await streams.begin(name, group, known === 'earliest' ? first : known === 'latest' ? 'end' : known, {
      number,
      signal,
    })
    if (from !== 'earliest' || first === 1) return
    const dropped = first - 1
    const reason = `retention had dropped ${dropped} of them before`
    const hint = 'raise retainBytes or retainMs, or start the group before the first append'
    logger.warn({ dropped, reason, hint }, 'a new group misses the earliest events of its stream')
  }

  /**
   * Participates in the group until the consumer is closed or must rejoin. Throws `Closed` if the node or client was
   * closed.
   */
  private async takePart(backend: StreamBackend, { name: stream, number, partitions }: StreamStatus): Promise<void> {
    const { params, retrier } = this
    const leaving = new AbortController()
    const left = new AbortController()
    const rejoin = (why: unknown): void => leaving.abort(why)
    const broken = (why: unknown): void => {
      if (left.signal.aborted) return
      rejoin(why)
      for (const partition of this.partitions) partition.giveUp(why)
    }
    const places = new OffsetCommitter({ ...params, retrier, signal: left.signal, broken })
    const pageBytes = Math.min(256 * 1024, Math.ceil(aheadBytes / partitions))
    const work: ConsumerContext = {
      ...params,
      order: params.order ?? (partitions === 1 ? 'partition' : 'key'),
      owner: this,
      pacer: new Pacer(params),
      retrier,
      places,
      streams: backend.streams,
      stream,
      number,
      pageBytes,
      rejoin,
      leaving: leaving.signal,
      stop: (why) => this.stop(why),
    }
    const onError = (error: unknown): void =>
      isNitroError(error, 'Closed') || isNitroError(error, 'NotFound') ? broken(error) : retrier.warn(error)
    const { name, group, ttlMs } = params
    const assignment = backend.join({ name, stream, number, partitions, group, ttlMs, onError }, (grant) =>
      this.own(work, grant),
    )
    const stop = [onAbort(this.closing.signal, () => leaving.abort()), this.followEnd(work, leaving.signal)]
    if (this.closing.signal.aborted) leaving.abort()
    await whenAborted(leaving.signal)
    for (const one of stop) one()
    await assignment.leave()
    left.abort()
    params.lagged()
    if (this.closing.signal.aborted) return
    if (isNitroError(leaving.signal.reason, 'Closed')) throw leaving.signal.reason
    params.logger.warn({ reason: messageOf(leaving.signal.reason) }, 'a consumer joins its group anew')
  }

  private async own(work: ConsumerContext, grant: PartitionGrant): Promise<void> {
    const partition = new Partition(work, grant)
    this.partitions.add(partition)
    await partition.run()
    this.partitions.delete(partition)
  }

  /** Polls the stream, to update the lag while handlers are busy and to notice a rewind. Returns a function that stops it. */
  private followEnd({ streams, stream, number, group, rejoin }: ConsumerContext, signal: AbortSignal): () => void {
    const { clock, scheduler, lagged } = this.params
    let timer: Timer
    const ask = async (): Promise<void> => {
      const isBusy = this.lag > 0
      // An idle consumer costs the cluster no read barrier. Its waiting reads tell it of a removal.
      const status = await streams.status(stream, {
        group,
        signal,
        consistency: isBusy ? 'linearizable' : 'committed',
      })
      if (status?.number !== number)
        return isBusy ? rejoin(new NitroError('NotFound', 'the stream was removed')) : undefined
      const rewoundAt = status.groups[0]?.rewoundAt ?? 0
      for (const partition of this.partitions) {
        partition.updateBounds(status.first, status.next)
        if (partition.token <= rewoundAt) rejoin(new NitroError('NotHeld', 'the group was rewound, or created again'))
      }
    }
    const protect = async (): Promise<void> => {
      const status = await streams.status(stream, { group, signal })
      if (status !== undefined) await this.setRetention(streams, status)
    }
    const look = async (): Promise<void> => {
      if (this.partitions.size > 0) await ask().catch(() => undefined)
      if (clock.monotonicMs() >= this.retentionDueMs)
        await protect().catch((error: unknown) => this.retrier.warn(error))
      lagged()
      if (!signal.aborted) timer = scheduler.after(lagEveryMs, () => void look())
    }
    timer = scheduler.after(lagEveryMs, () => void look())
    return () => timer.cancel()
  }
}

/** Whether a request has succeeded, or else needs a flag that is not on. */
function isSupported(request: Promise<unknown>): Promise<boolean> {
  return request.then(
    () => true,
    (error: unknown) => (isNitroError(error, 'UnknownProgram') ? false : Promise.reject(error)),
  )
}
