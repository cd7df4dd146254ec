/** Extends a guard to the promises and callbacks that a call leaves behind: their errors are logged, and their time is limited. */
import { messageOf } from '../../../../base/index.ts'
import type { Clock, Logger } from '../../../../base/index.ts'
import { Thrown } from '../../../../execution/index.ts'
import type { GuardedCall, MethodGuard, OutcomeStore } from '../../../../execution/index.ts'
import { LeftoverWatch } from '../leftovers/leftover-watch.ts'
import type { NodeLeftovers } from '../leftovers/node-leftovers.ts'
import { AsyncOrigins } from './async-origin.ts'
import type { Origin } from './async-origin.ts'
import { UncaughtErrors } from './uncaught-errors.ts'

const reportIntervalMs = 10_000
const advice =
  'the outcome of the call stands; methods and queries must do all their work before they return, without async functions'

/** All nodes of a process share these. They outlive the nodes, as the work that their programs leave behind can. */
let processErrors: UncaughtErrors | undefined
let processWatch: LeftoverWatch | undefined

export class ContainingGuard implements MethodGuard {
  readonly outcomes: OutcomeStore | undefined
  private readonly leftovers: NodeLeftovers | undefined
  private readonly inner: MethodGuard
  private readonly logger: Pick<Logger, 'warn'>
  private readonly clock: Clock
  private readonly errors = (processErrors ??= new UncaughtErrors(new AsyncOrigins()))
  private readonly watch = (processWatch ??= new LeftoverWatch(this.errors.origins))
  /** For each method, the time of its last report and the number of errors since. */
  private readonly reports = new Map<string, { readonly atMs: number; suppressed: number }>()
  /** The methods that are known to use promises. */
  private readonly asynchronous = new Set<string>()
  private call: GuardedCall | undefined
  private origin: Origin | undefined
  private isQuery = false

  constructor(inner: MethodGuard, logger: Pick<Logger, 'warn'>, clock: Clock, leftovers?: NodeLeftovers) {
    this.leftovers = leftovers
    this.outcomes = leftovers?.saved
    this.inner = inner
    this.logger = logger
    this.clock = clock
  }

  enter(call?: GuardedCall): void {
    if (call !== undefined) this.track(call, false)
    this.inner.enter(call)
  }

  leave(): string | undefined {
    const refused = this.inner.leave()
    this.stopTracking()
    return refused
  }

  runQuery<T>(call: GuardedCall, query: () => T): T {
    this.track(call, true)
    try {
      return this.inner.runQuery === undefined ? query() : this.inner.runQuery(call, query)
    } finally {
      this.stopTracking()
    }
  }

  private track(call: GuardedCall, isQuery: boolean): void {
    this.call = call
    this.isQuery = isQuery
    this.origin = (error) => this.report(call, error)
    this.watch.setInCall(true)
    this.errors.origins.enter(this.origin)
  }

  private stopTracking(): void {
    const { call, errors, origin, watch } = this
    watch.setInCall(false)
    if (!errors.origins.leave()) return
    errors.intercept()
    if (call === undefined || origin === undefined) return
    if (errors.origins.hasMadePromise) this.warnOfPromises(call)
    const leftover = this.leftovers?.of(call, this.isQuery)
    if (leftover !== undefined) watch.add(origin, leftover, this.watchFailed)
  }

  private readonly watchFailed = (error: unknown): void =>
    this.logger.warn({ reason: messageOf(error) }, 'the work that programs leave behind has no time limit')

  /** Code after an `await` cannot be interrupted, so its method is named before it runs. */
  private warnOfPromises({ program, method, times: { index } }: GuardedCall): void {
    const name = `${program} ${method}`
    if (this.asynchronous.has(name)) return
    this.asynchronous.add(name)
    const message =
      'a program uses promises: code after an await cannot change the state, and ends the process if it loops'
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
