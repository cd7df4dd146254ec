/** Extends a guard so that the errors of promises and callbacks that a call leaves behind go to the node's log. */
import type { Clock, Logger } from '../../../base/index.ts'
import { Thrown } from '../../../execution/index.ts'
import type { GuardedCall, MethodGuard } from '../../../execution/index.ts'
import { AsyncOrigins } from './async-origin.ts'
import { UncaughtErrors } from './uncaught-errors.ts'

const reportIntervalMs = 10_000
const advice =
  'the outcome of the call stands; methods and queries must do all their work before they return, without async functions'

/** All nodes of a process share this. It outlives them, as the work that their programs leave behind can. */
let processErrors: UncaughtErrors | undefined

export class ContainingGuard implements MethodGuard {
  private readonly inner: MethodGuard
  private readonly logger: Pick<Logger, 'warn'>
  private readonly clock: Clock
  private readonly errors = (processErrors ??= new UncaughtErrors(new AsyncOrigins()))
  /** For each method, the time of its last report and the number of errors since. */
  private readonly reports = new Map<string, { readonly atMs: number; suppressed: number }>()
  /** The methods that are known to use promises. */
  private readonly asynchronous = new Set<string>()
  private call: GuardedCall | undefined

  constructor(inner: MethodGuard, logger: Pick<Logger, 'warn'>, clock: Clock) {
    this.inner = inner
    this.logger = logger
    this.clock = clock
  }

  enter(call?: GuardedCall): void {
    if (call !== undefined) this.track(call)
    this.inner.enter(call)
  }

  leave(): string | undefined {
    const refused = this.inner.leave()
    this.stopTracking()
    return refused
  }

  runQuery<T>(call: GuardedCall, query: () => T): T {
    this.track(call)
    try {
      return this.inner.runQuery === undefined ? query() : this.inner.runQuery(call, query)
    } finally {
      this.stopTracking()
    }
  }

  private track(call: GuardedCall): void {
    this.call = call
    this.errors.origins.enter((error) => this.report(call, error))
  }

  private stopTracking(): void {
    const { call, errors } = this
    if (!errors.origins.leave()) return
    errors.intercept()
    if (call !== undefined && errors.origins.hasMadePromise) this.warnOfPromises(call)
  }

  /** Code after an `await` cannot be interrupted, so its method is named before it runs. */
  private warnOfPromises({ program, method, times: { index } }: GuardedCall): void {
    const name = `${program} ${method}`
    if (this.asynchronous.has(name)) return
    this.asynchronous.add(name)
    const message =
      'a program uses promises: code after an await cannot change the state, and hangs the node if it loops'
    this.logger.warn({ program, method, index }, message)
  }

  private report({ program, method, times: { index } }: GuardedCall, thrown: unknown): void {
    const name = `${program} ${method}`
    const atMs = this.clock.monotonicMs()
    const last = this.reports.get(name)
    if (last !== undefined && atMs - last.atMs < reportIntervalMs) {
      last.suppressed++
      return
    }
    this.reports.set(name, { atMs, suppressed: 0 })
    const { message, frames } = new Thrown(thrown)
    this.logger.warn(
      { program, method, index, reason: message, stack: frames.join('\n'), suppressed: last?.suppressed ?? 0, advice },
      'a promise or callback that a program left behind has failed',
    )
  }
}
