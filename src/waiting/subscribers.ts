/** Calls the listeners of an application in the async context that added them, and keeps their errors away from the caller. */
import { NitroError, bindContext, survivesRejections } from '../../base/index.ts'
import type { Logger } from '../../base/index.ts'
import type { Pacer } from './pacer.ts'
import { Reporter, catching } from './reporter.ts'

/** The listeners of one event. Adding a listener again has no effect. */
export class Listeners<Given extends unknown[]> {
  private readonly bound = new Map<unknown, (...given: Given) => unknown>()

  get size(): number {
    return this.bound.size
  }

  /** Returns a function that removes the listener. */
  add(listener: (...given: Given) => unknown): () => void {
    if (!this.bound.has(listener)) this.bound.set(listener, bindContext(listener))
    return () => void this.bound.delete(listener)
  }

  [Symbol.iterator](): Iterator<(...given: Given) => unknown> {
    return this.bound.values()
  }
}

/** The listeners of a `subscribe` function. */
export class Subscribers {
  private readonly subscriptions = new Set<() => void>()
  private readonly due = new Set<() => void>()

  get size(): number {
    return this.subscriptions.size
  }

  /** Each call is a subscription of its own, even with the same listener. */
  readonly subscribe = (listener: () => void): (() => void) => {
    if (typeof listener !== 'function') throw new NitroError('InvalidArgument', 'subscribe takes a function')
    const bound = bindContext(listener)
    // An earlier listener may have ended this subscription.
    const subscription = (): unknown => (this.subscriptions.has(subscription) ? bound() : undefined)
    this.subscriptions.add(subscription)
    return () => void this.subscriptions.delete(subscription)
  }

  notify(logger?: Logger): void {
    if (this.subscriptions.size > 0) notifyAll(logger, this.subscriptions)
  }

  /** Calls each listener in a step of its own. One that still waits for its step is called only once. */
  notifyPaced(pacer: Pacer, logger?: Logger): void {
    for (const subscription of this.subscriptions) {
      if (this.due.has(subscription)) continue
      this.due.add(subscription)
      void pacer.turn().then(() => {
        this.due.delete(subscription)
        notifyAll(logger, [subscription])
      })
    }
  }
}

/** Calls all listeners. An error in one is reported, and affects neither the caller nor the others. */
export function notifyAll<Given extends unknown[]>(
  logger: Logger | undefined,
  listeners: Iterable<(...given: Given) => unknown>,
  ...given: Given
): void {
  const failed = (error: unknown): void => {
    new Reporter(logger).error(error, 'a listener has failed')
    // Error trackers listen for unhandled rejections.
    if (survivesRejections()) void Promise.reject(error)
  }
  for (const listener of [...listeners]) catching(() => listener(...given), failed)
}
