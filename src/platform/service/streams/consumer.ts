/**
 * A member of a stream's consumer group. It creates the stream and the group if needed, and processes the partitions
 * that `sync.assign` gives it.
 *
 * Whenever it is unsure of its places (consumer offsets), it rejoins: it releases all grants and reads the offsets
 * again under new ones. Each write sent under the old grants is then either reflected in those offsets or rejected.
 */
import { NitroError, isNitroError, messageOf, timerMsMax } from '../../../../base/index.ts'
import type { Timer } from '../../../../base/index.ts'
import type { OwnedItem, StreamStatus } from '../../../api/index.ts'
import { atMost, onAbort, pause, whenAborted } from '../../../waiting/index.ts'
import { ambient } from '../ambient.ts'
import type { Consumer, From } from './api.ts'
import { Attempt } from './attempt.ts'
import type { ConsumeTerms } from './input.ts'
import { Partition, partingMs } from './partition.ts'
import type { Work } from './partition.ts'
import { Places } from './places.ts'
import { firstFrom, waitMs } from './reading.ts'
import type { Described } from './reading.ts'
import { Persistence, checkPartitions, fullName, isOutage, setStream } from './site.ts'
import type { Site, StreamPorts } from './site.ts'

/** The read-ahead budget in bytes, divided among all partitions of the stream. */
const aheadBytes = 2 << 20
const lagEveryMs = 1_000
const startOverMs = 100

export interface ConsumerFacts
  extends
    StreamPorts,
    Described,
    ConsumeTerms,
    Pick<Work, 'group' | 'handler' | 'around' | 'drainMs' | 'turns' | 'alone'> {
  /** The lag may have changed. */
  readonly lagged: () => void
}

export class GroupConsumer implements Consumer {
  /** Resolves when the first attempt to create the group has succeeded or failed. */
  readonly tried: Promise<void>
  /** Resolves when the consumer has stopped, or the time to wait for it has run out. */
  readonly ended: Promise<void>
  private readonly facts: ConsumerFacts
  private readonly persistence: Persistence
  private readonly closing = new AbortController()
  private readonly partitions = new Set<Partition>()
  private readonly begun: Promise<void>
  private tellTried!: () => void
  private tellBegun!: { readonly resolve: () => void; readonly reject: (error: unknown) => void }
  private hasBegun = false
  /**
   * The id of the stream that `from` applies to: the first one seen, or 0 if it did not exist. A recreated stream is
   * read from its start.
   */
  private firstNumber: number | undefined

  constructor(facts: ConsumerFacts) {
    this.facts = { ...facts, logger: facts.logger.child({ stream: facts.name, group: facts.group }) }
    this.persistence = new Persistence(this.facts)
    this.tried = new Promise((resolve) => (this.tellTried = resolve))
    this.begun = new Promise((resolve, reject) => (this.tellBegun = { resolve, reject }))
    this.begun.catch(() => undefined)
    const living = this.live()
    this.ended = new Promise((resolve) => {
      void living.then(resolve)
      onAbort(
        this.closing.signal,
        () => void atMost(facts.scheduler, facts.drainMs + 2 * partingMs, living).then(() => resolve()),
      )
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
    this.tellBegun.resolve()
    this.tellTried()
    return Attempt.isOf(ambient(), this) ? Promise.resolve() : this.ended
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  private async live(): Promise<void> {
    const { signal } = this.closing
    const { scheduler, logger } = this.facts
    while (!signal.aborted) {
      try {
        const site = await this.facts.site()
        const status = await this.makeGroup(site)
        this.begin()
        await this.takePart(site, status)
        await pause(scheduler, startOverMs, signal)
      } catch (error) {
        this.tellTried()
        if (signal.aborted) return
        const mayPass = this.hasBegun || isOutage(error) || isNitroError(error, 'NotFound')
        if (mayPass && !isNitroError(error, 'Closed')) await this.persistence.failed(error, signal)
        else {
          logger.error({ reason: messageOf(error) }, 'a consumer has ended')
          return this.tellBegun.reject(error)
        }
      }
    }
  }

  private begin(): void {
    this.hasBegun = true
    this.tellBegun.resolve()
    this.tellTried()
  }

  private async makeGroup(site: Site): Promise<StreamStatus> {
    const { name, group, settings } = this.facts
    const { streams } = site.state
    const { signal } = this.closing
    const stream = fullName(site, name)
    for (;;) {
      const status = await streams.status(stream, { group, signal })
      this.firstNumber ??= status?.number ?? 0
      if (status === undefined) {
        await this.makeStream(site)
        continue
      }
      checkPartitions(name, settings, status.partitions)
      if (status.groups.length === 0) await streams.begin(stream, group, await this.beginning(site, status), { signal })
      return status
    }
  }

  /** Creates the stream. Without permission to do so, waits for another app to create it. */
  private async makeStream(site: Site): Promise<void> {
    const { name, settings } = this.facts
    try {
      await setStream(site, name, settings)
    } catch (error) {
      if (!isNitroError(error, 'PermissionDenied')) throw error
      this.begin()
      await site.state.streams.read(fullName(site, name), { from: 1, maxBytes: 1, waitMs, signal: this.closing.signal })
    }
  }

  private async beginning(site: Site, { name, number, first }: StreamStatus): Promise<number | 'end'> {
    const isNews = number !== this.firstNumber && (this.firstNumber !== 0 || this.facts.from === 'latest')
    const from: From = isNews ? 'earliest' : this.facts.from
    if (from === 'earliest') return first
    if (from === 'latest') return 'end'
    if (typeof from === 'number') return from
    return firstFrom(site.state.streams, name, { from, signal: this.closing.signal })
  }

  /**
   * Participates in the group until the consumer is closed or must rejoin. Throws `Closed` if the node or client was
   * closed.
   */
  private async takePart(
    { state, namespace }: Site,
    { name: stream, number, partitions }: StreamStatus,
  ): Promise<void> {
    const { facts, persistence } = this
    const leaving = new AbortController()
    const left = new AbortController()
    const startOver = (why: unknown): void => leaving.abort(why)
    const broken = (why: unknown): void => {
      if (left.signal.aborted) return
      startOver(why)
      for (const partition of this.partitions) partition.giveUp(why)
    }
    const places = new Places({ ...facts, persistence, state, stream, number, signal: left.signal, broken })
    const pageBytes = Math.min(256 * 1024, Math.ceil(aheadBytes / partitions))
    const resource = `streams/${facts.name}/${facts.group}/${number}/`
    const work: Work = {
      ...facts,
      owner: this,
      persistence,
      places,
      state,
      stream,
      number,
      pageBytes,
      startOver,
      leaving: leaving.signal,
      barrierOf: (partition) => state.sync.barrier(`${resource}${partition}`, { namespace }),
    }
    const assignment = state.sync.assign(
      {
        namespace,
        group: resource,
        ttl: facts.ttlMs,
        items: Array.from({ length: partitions }, (_, at) => String(at)),
        // Each partition decides for itself how long its handler may take.
        grace: timerMsMax,
        onError: (error) => (isNitroError(error, 'Closed') ? broken(error) : persistence.tell(error)),
      },
      (owned) => this.own(work, owned),
    )
    const stop = [onAbort(this.closing.signal, () => leaving.abort()), this.followEnd(work, leaving.signal)]
    if (this.closing.signal.aborted) leaving.abort()
    await whenAborted(leaving.signal)
    for (const one of stop) one()
    await assignment.leave()
    left.abort()
    facts.lagged()
    if (this.closing.signal.aborted) return
    if (isNitroError(leaving.signal.reason, 'Closed')) throw leaving.signal.reason
    facts.logger.warn({ reason: messageOf(leaving.signal.reason) }, 'a consumer joins its group anew')
  }

  private async own(work: Work, owned: OwnedItem): Promise<void> {
    const partition = new Partition(work, owned)
    this.partitions.add(partition)
    await partition.run()
    this.partitions.delete(partition)
  }

  /** Polls the end of the stream to update the lag while handlers are busy. Returns a function that stops polling. */
  private followEnd({ state, stream, number, group, startOver }: Work, signal: AbortSignal): () => void {
    const { scheduler, lagged } = this.facts
    let timer: Timer
    const ask = async (): Promise<void> => {
      const status = await state.streams.status(stream, { group, signal })
      if (status?.number !== number) return startOver(new NitroError('NotFound', 'the stream was removed'))
      for (const partition of this.partitions) partition.grown(status.next)
    }
    const look = async (): Promise<void> => {
      if (this.lag > 0) await ask().catch(() => undefined)
      lagged()
      if (!signal.aborted) timer = scheduler.after(lagEveryMs, () => void look())
    }
    timer = scheduler.after(lagEveryMs, () => void look())
    return () => timer.cancel()
  }
}
