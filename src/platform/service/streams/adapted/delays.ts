/**
 * Releases the delayed events of one stream. They wait in a second stream without retention. Of the apps that use the
 * stream, one at a time indexes them by due time, appends each when it is due, and then removes it.
 */
import { isNitroError, untraced } from '../../../../../base/index.ts'
import type { StreamSettings } from '../../../../api/index.ts'
import { Wakeup, atMost, whenAborted } from '../../../../waiting/index.ts'
import { adapterError } from '../../adapter-requests.ts'
import type { StoredStream } from '../adapter.ts'
import { ConsumerRetries } from '../backend.ts'
import type { StreamPorts } from '../backend.ts'
import { DueQueue } from './due-queue.ts'
import type { Due } from './due-queue.ts'
import { newGroup } from './group-state.ts'
import type { GroupState } from './group-state.ts'
import { fieldsOf } from './headers.ts'
import { markAt, markOf } from './history.ts'
import type { Mark } from './history.ts'
import { numberOf } from './logs.ts'
import type { LoggedEvent, Logs } from './logs.ts'
import { Member } from './member.ts'
import type { Claim, MemberPorts } from './member.ts'
import { SharedValue } from './shared-value.ts'

/** No user's stream has a plus sign in its name. */
export const delayedName = (name: string): string => `${name}+delayed`
export const delayedSettings: StreamSettings = { partitions: 1, retainBytes: Infinity, retainMs: Infinity }

/** How often an app asks whether a stream has got its first delayed event. */
const lookEveryMs = 5_000
const describedMs = 1_000
/** How long an app that closes goes on with the events that it has begun to release. */
const finishMs = 2_000
/** Also how soon a change of the wall clock is noticed. */
const waitMsMax = 5_000
const ttlMs = 10_000
const pageBytes = 256 * 1024
const releasedAtOnce = 64

export interface DelayPorts extends MemberPorts, Pick<StreamPorts, 'logger'> {
  readonly logs: Logs
  /** Makes one attempt to append to the stream itself. */
  readonly append: (id: string, event: LoggedEvent) => Promise<unknown>
}

/** An id that a user has given, as distinct from those that we make. */
export const givenId = (id: string): string => `id/${id}`

export class Delays {
  /** To be notified when the stream of delayed events may have been created. */
  readonly wakeup: Wakeup
  /** The stream of the delayed events. */
  private readonly name: string
  private readonly ports: DelayPorts
  private readonly retrier: ConsumerRetries
  private readonly closing = new AbortController()
  private member: Member | undefined
  /** Whether the adapter has been away since the index was checked, and so may have lost events. */
  private isInDoubt = false

  constructor(name: string, ports: DelayPorts) {
    this.name = delayedName(name)
    this.ports = ports
    this.wakeup = new Wakeup(ports.scheduler)
    this.retrier = new ConsumerRetries({ ...ports, logger: ports.logger.child({ stream: this.name }) })
    void untraced(() => this.live())
  }

  async close(): Promise<void> {
    this.closing.abort()
    await this.member?.leave()
  }

  private async live(): Promise<void> {
    const { signal } = this.closing
    while (!signal.aborted) {
      try {
        const stream = await this.ports.logs.describe(this.name)
        if (stream !== undefined) await this.takePart(stream)
      } catch (error) {
        if (!signal.aborted) this.retrier.warn(error)
      }
      await this.wakeup.sleep(lookEveryMs, signal)
    }
  }

  /** Resolves when the app closes, or the stream is gone. */
  private async takePart(stream: StoredStream): Promise<void> {
    const shared = new SharedValue<GroupState>(this.ports.logs.adapter, stream, 'releasers')
    await shared
      .update((state) => (state === undefined ? newGroup(1, 1) : undefined))
      .catch((error: unknown) => {
        if (!isNitroError(error, 'Conflict')) throw error
      })
    if (this.closing.signal.aborted) return
    const gone = new AbortController()
    const onError = (error: unknown): void =>
      isNitroError(error, 'NotFound') ? gone.abort() : this.retrier.warn(error)
    const own = async (claim: Claim): Promise<void> => {
      const over = new AbortController()
      const releasing = this.release(stream, claim.signal, over.signal)
      try {
        await Promise.race([releasing, whenAborted(claim.signal)])
        // An event that is appended but not removed would enter again, once the adapter has forgotten its id.
        if (!claim.isLost) await atMost(this.ports.scheduler, finishMs, releasing)
      } finally {
        over.abort()
      }
    }
    const onTurn = (isAnswered: boolean): void => void (this.isInDoubt ||= !isAnswered)
    this.member = new Member(this.ports, { shared, ttlMs, onError, onTurn, own })
    await Promise.race([whenAborted(gone.signal), whenAborted(this.closing.signal)])
    await this.member.leave()
  }

  /** `signal` ends the loop, and `over` also the events that are being appended. */
  private async release(stream: StoredStream, signal: AbortSignal, over: AbortSignal): Promise<void> {
    for (;;) await this.releaseByIndex(stream, signal, over)
  }

  /** Returns when the index must be built anew, because the stream may have lost events and reused their sequences. */
  private async releaseByIndex(stream: StoredStream, signal: AbortSignal, over: AbortSignal): Promise<void> {
    const { clock, logs } = this.ports
    const queue = new DueQueue()
    const ids = new Set<string>()
    let last: Mark | undefined
    for (let from = 1; ;) {
      const restMs = Math.ceil((queue.first?.dueMs ?? Infinity) - clock.wallMs())
      const range = {
        from,
        partition: 0,
        maxBytes: pageBytes,
        waitMs: Math.max(0, Math.min(waitMsMax, restMs)),
        signal,
      }
      const recent = await this.persist(signal, () => logs.existing(this.name, numberOf(stream), describedMs))
      const { events, upTo } = await this.persist(signal, () => logs.adapter.read(recent, range))
      if (this.isInDoubt && from > 1) {
        this.isInDoubt = false
        const [sequence = 0, atMs] = last ?? []
        const found = await this.persist(signal, () => markAt(logs, recent, sequence, signal))
        if (found === undefined || found[1] !== atMs) return
      }
      for (const event of events) {
        last = markOf(event)
        const { dueMs = 0, id } = fieldsOf(event)
        // An id counts for as long as its event waits, which may be longer than the adapter remembers it.
        if (id !== undefined && ids.has(id)) await this.remove(stream, event.sequence, signal)
        else queue.add({ dueMs, sequence: event.sequence, id })
        if (id !== undefined) ids.add(id)
      }
      from = upTo
      // An event that is not indexed yet may be due first.
      if (events.length > 0 && from < recent.next) continue
      const due = queue.take(clock.wallMs(), releasedAtOnce)
      await this.enter(stream, due, over)
      for (const { id } of due) if (id !== undefined) ids.delete(id)
    }
  }

  /** Appends the events of each key one after the other. */
  private async enter(stream: StoredStream, due: readonly Due[], signal: AbortSignal): Promise<void> {
    const { logs, append } = this.ports
    const pages = await Promise.all(
      due.map(({ sequence: from }) => this.persist(signal, () => logs.readOne(stream, from, 0, signal))),
    )
    const latest = new Map<string | number, Promise<void>>()
    for (const [at, { sequence, id }] of due.entries()) {
      const event = pages[at]?.events[0]
      if (event?.sequence !== sequence) continue
      const { key, traceContext } = fieldsOf(event)
      const enter = async (): Promise<void> => {
        const ownId = id === undefined ? `delayed/${stream.id}/${sequence}` : givenId(id)
        await this.persist(signal, () => append(ownId, { value: event.value, key, traceContext, isMoved: true }))
        await this.remove(stream, sequence, signal)
      }
      latest.set(key ?? sequence, latest.get(key ?? sequence)?.then(enter) ?? enter())
    }
    await Promise.all(latest.values())
  }

  private remove(stream: StoredStream, sequence: number, signal: AbortSignal): Promise<void> {
    return this.persist(signal, async () => this.ports.logs.adapter.remove?.(stream, sequence))
  }

  private persist<T>(signal: AbortSignal, request: () => Promise<T>): Promise<T> {
    return this.retrier.run(signal, () => request().catch((error: unknown) => Promise.reject(adapterError(error))))
  }
}
