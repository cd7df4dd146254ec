/** Follows what a queue tells its workers, and so knows when it is worth asking for a job. */
import { fraction, fromLatin1, isNitroError } from '../../base/index.ts'
import { streamPermissionKey } from '../../execution/codec.ts'
import { decode, notice, queueLimits } from '../../execution/format/queue-codec.ts'
import type { ExchangeResult, Notice } from '../../execution/format/queue-codec.ts'
import type { WatchDelivery, WatchHandle } from '../api/index.ts'
import type { QueuePorts, ReachedQueue } from './context.ts'

/** The longest sleep for a delayed job, in case the cluster's clock is corrected meanwhile. */
const sleepMsMax = 300_000
const hesitationMsMax = 10
const reopenMs = 1_000

export class Notices {
  /** By the monotonic clock. */
  askAtMs = 0
  hasSuspects = false
  /** Everything up to this revision is known. */
  revision = 0
  private readonly ports: Pick<QueuePorts, 'clock' | 'random'>
  private readonly changed: () => void
  private watch: WatchHandle | undefined
  /** A worker that has asked in vain lets others go first, so that not all idle workers ask for each new job. */
  private misses = 0

  constructor(ports: Pick<QueuePorts, 'clock' | 'random'>, changed: () => void) {
    this.ports = ports
    this.changed = changed
  }

  answered({ engine, queue }: ReachedQueue, answer: ExchangeResult, wasIdle: boolean): void {
    this.misses = answer.taken.length > 0 ? 0 : this.misses + Number(wasIdle)
    this.note(answer.revision, answer.notice)
    this.watch ??= engine.watch(
      {
        range: { start: fromLatin1(streamPermissionKey(queue)) },
        fromRevision: answer.revision + 1,
        puts: false,
        deletes: false,
        emits: true,
        previous: false,
        creditBytes: 65_536,
        progressMs: 0,
      },
      {
        opened: () => undefined,
        progress: () => undefined,
        delivered: (delivery) => this.delivered(delivery),
        ended: () => this.interrupted(),
      },
    )
  }

  close(): void {
    this.watch?.close()
    this.watch = undefined
  }

  private delivered(delivery: WatchDelivery): void {
    try {
      const last = delivery.revisions().at(-1)
      const value = last?.events.at(-1)?.entry?.value
      if (last !== undefined && value !== undefined) this.note(last.revision, decode(notice, value))
      this.watch?.consumed(delivery.sizeBytes)
    } catch (error) {
      if (!isNitroError(error)) throw error
      this.interrupted()
    }
  }

  /** The next answer opens the watch again. */
  private interrupted(): void {
    this.close()
    this.askAtMs = Math.min(this.askAtMs, this.ports.clock.monotonicMs() + reopenMs)
    this.changed()
  }

  private note(revision: number, { waitMs, hasSuspects }: Notice): void {
    if (revision < this.revision) return
    const { clock, random } = this.ports
    const hesitationMs = this.misses === 0 ? 0 : fraction(random) * Math.min(2 * this.misses, hesitationMsMax)
    this.revision = revision
    this.hasSuspects = hasSuspects
    this.askAtMs =
      waitMs === queueLimits.timeMs ? Infinity : clock.monotonicMs() + Math.min(waitMs, sleepMsMax) + hesitationMs
    this.changed()
  }
}
