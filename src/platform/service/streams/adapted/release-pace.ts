/**
 * Paces the release of a stream's delayed events by its running groups. An adapter's retention knows nothing of groups,
 * so events that fall due together could otherwise push each other out of the stream before they are read.
 */
import type { Clock, Logger, Scheduler } from '../../../../../base/index.ts'
import { pause } from '../../../../waiting/index.ts'
import type { StoredEvent, StoredStream } from '../adapter.ts'
import { effective } from './checkpoint.ts'
import type { GroupState } from './group-state.ts'
import { groupCheckpoint, groupNames, groupState } from './group-values.ts'
import type { Logs } from './logs.ts'

/** Events are released in batches of this share of `retainBytes`, of which two may be unread. */
const batchShare = 1 / 8
/** What a broker may store for an event beside its value and headers. */
const overheadBytes = 256
const pollMs = 100
/** A group counts as running for this long after its last heartbeat, so that its consumers can restart. */
const restartMs = 60_000
const warnAfterMs = 10_000

export interface ReleasePacePorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly logger: Logger
  readonly logs: Logs
  /** Repeats a request until it succeeds. */
  readonly persist: <T>(request: () => Promise<T>) => Promise<T>
}

export class ReleasePace {
  private readonly name: string
  private readonly ports: ReleasePacePorts
  /** For each group, its revision, and until when it counts as running unless that changes. */
  private readonly seen = new Map<string, { readonly revision: number; readonly untilMs: number }>()
  private batchBytes = 0
  /** Zero until the stream has been described. */
  private batchBytesMax = 0
  /** The stream's `next` when the batch began. */
  private batchStart: Pick<StoredStream, 'id' | 'next'> | undefined

  constructor(name: string, ports: ReleasePacePorts) {
    this.name = name
    this.ports = ports
  }

  get isBatchFull(): boolean {
    return this.batchBytes >= this.batchBytesMax
  }

  add({ value, headers }: StoredEvent): void {
    this.batchBytes += value.length + overheadBytes
    for (const [name, text] of headers) this.batchBytes += name.length + text.length
  }

  /** To be called when the events of the batch are appended. Waits until the running groups have read the batch before it. */
  async beginBatch(signal: AbortSignal): Promise<void> {
    const { clock, scheduler, logger, logs, persist } = this.ports
    for (let warnAtMs = clock.monotonicMs() + warnAfterMs; ; await pause(scheduler, pollMs, signal)) {
      const stream = await persist(() => logs.describe(this.name))
      const group = stream && (await persist(() => this.slowGroup(stream, signal)))
      if (group === undefined) {
        this.batchBytes = 0
        this.batchBytesMax = batchShare * (stream?.retainBytes ?? 0)
        this.batchStart = stream
        return
      }
      if (clock.monotonicMs() < warnAtMs) continue
      warnAtMs = Infinity
      const reason = 'let the group catch up, or raise retainBytes'
      logger.warn({ stream: this.name, group, reason }, 'due events wait until a group has read those before them')
    }
  }

  private async slowGroup(stream: StoredStream, signal: AbortSignal): Promise<string | undefined> {
    const { logs } = this.ports
    if (this.batchStart?.id !== stream.id) return undefined
    const end = this.batchStart.next
    for (const group of (await groupNames(logs.adapter, stream).load()).value ?? []) {
      const { value: state } = await groupState(logs.adapter, stream, group).load()
      if (state === undefined || !this.isRunning(group, state)) continue
      for (const partition of state.owners.keys()) {
        const { next } = effective((await groupCheckpoint(logs.adapter, stream, group, partition).load()).value, state)
        // The offset of an idle partition moves only now and then.
        const [unread] = next >= end ? [] : (await logs.readOne(stream, next, partition, signal)).events
        if (unread !== undefined && unread.sequence < end) return group
      }
    }
    return undefined
  }

  /** A group that nobody uses any more must not hold up the others. */
  private isRunning(group: string, { revision, members }: GroupState): boolean {
    const nowMs = this.ports.clock.monotonicMs()
    let known = this.seen.get(group)
    if (known?.revision !== revision) {
      const isIdle = known === undefined && members.length === 0 && revision > 0
      known = { revision, untilMs: isIdle ? nowMs : nowMs + Math.max(restartMs, ...members.map(({ ttlMs }) => ttlMs)) }
      this.seen.set(group, known)
    }
    return nowMs < known.untilMs
  }
}
