/** Wakes waiting reads. Each stream republishes the headers of the messages that it has stored as notices. */
import { isNitroError } from '../../../../base/index.ts'
import type { Clock, Logger, Scheduler } from '../../../../base/index.ts'
import { Wakeup } from '../../../waiting/index.ts'
import type { Connection } from './connection.ts'
import { headerOf } from './headers.ts'

/** A subscription outlasts its read, because a new one takes time to reach the other servers. */
const idleMs = 30_000
/** A waiting read looks again after this time, in case a notice was lost. */
const lookEveryMs = 2_000
const lookUnsubscribedEveryMs = 500

interface NoticePorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly logger: Logger
}

interface Watched {
  /** Resolves with undefined if NATS allows no more subscriptions. */
  readonly subscribed: Promise<(() => Promise<void>) | undefined>
  readonly wakeups: Set<Wakeup>
  highest: number
  usedMs: number
}

export interface Watch {
  /** The highest sequence that is known to be stored. Notices can be lost. */
  readonly highest: () => number
  readonly wakeup: Wakeup
  readonly lookEveryMs: number
}

export class Notices {
  private readonly connection: Connection
  private readonly ports: NoticePorts
  private readonly watched = new Map<string, Watched>()
  private hasWarned = false
  private sweptMs = -Infinity

  constructor(connection: Connection, ports: NoticePorts) {
    this.connection = connection
    this.ports = ports
  }

  /** Watches a subject of the stream with this id while `work` runs. */
  async watching<T>(id: string, subject: string, work: (watch: Watch) => Promise<T>): Promise<T> {
    const { clock, scheduler } = this.ports
    const key = `${id} ${subject}`
    const watched = this.watched.get(key) ?? this.subscribe(key, subject)
    const wakeup = new Wakeup(scheduler)
    watched.wakeups.add(wakeup)
    try {
      const everyMs = (await watched.subscribed) === undefined ? lookUnsubscribedEveryMs : lookEveryMs
      return await work({ wakeup, highest: () => watched.highest, lookEveryMs: everyMs })
    } finally {
      watched.wakeups.delete(wakeup)
      watched.usedMs = clock.monotonicMs()
      if (watched.usedMs - this.sweptMs >= idleMs) this.sweep(watched.usedMs)
    }
  }

  private subscribe(key: string, subject: string): Watched {
    const subscribed = this.connection
      .subscribe(subject, undefined, ({ headers }) => {
        watched.highest = Math.max(watched.highest, Number(headerOf(headers, 'Nats-Sequence')) || 0)
        for (const wakeup of watched.wakeups) wakeup.notify()
      })
      .catch((error: unknown) => this.acceptLimit(error))
    const watched: Watched = { subscribed, wakeups: new Set(), highest: 0, usedMs: 0 }
    this.watched.set(key, watched)
    subscribed.catch(() => this.watched.delete(key))
    return watched
  }

  private acceptLimit(error: unknown): undefined {
    if (!isNitroError(error, 'LimitExceeded')) throw error
    if (!this.hasWarned) this.ports.logger.warn({ reason: error.message }, 'readers poll NATS, so events arrive later')
    this.hasWarned = true
    return undefined
  }

  private sweep(nowMs: number): void {
    this.sweptMs = nowMs
    for (const [key, { subscribed, wakeups, usedMs }] of this.watched) {
      if (wakeups.size > 0 || nowMs - usedMs < idleMs) continue
      this.watched.delete(key)
      void subscribed.then((end) => end?.())
    }
  }
}
