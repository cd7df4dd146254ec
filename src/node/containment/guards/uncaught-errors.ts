/**
 * Keeps the uncaught errors of work that programs have left behind from ending the process. It filters `process.emit`,
 * because a listener would also change what happens to the application's own errors, and could not hide a program's
 * errors from a listener that exits.
 */
import { AssertionError } from '../../../../base/index.ts'
import type { AsyncOrigins } from './async-origin.ts'
import type { AnyFunction } from './functions.ts'

export class UncaughtErrors {
  readonly origins: AsyncOrigins
  private filter: unknown

  constructor(origins: AsyncOrigins) {
    this.origins = origins
    this.intercept()
  }

  /** Installs the filter, unless it is in place. Libraries that patch `process.emit` can remove it with their own patch. */
  intercept(): void {
    const emit = Reflect.get(process, 'emit') as AnyFunction
    if (emit === this.filter) return
    this.filter = new Proxy(emit, {
      apply: (original, self, args: unknown[]): unknown => this.takes(args) || original.apply(self, args),
    })
    Reflect.set(process, 'emit', this.filter)
  }

  /** Handles an event of the process if it is about a program's error, and returns whether it was. */
  private takes([event, subject, detail]: readonly unknown[]): boolean {
    const { origins } = this
    if (event === 'rejectionHandled') return origins.ofPromise(subject) !== undefined
    if (event === 'uncaughtExceptionMonitor') return origins.current() !== undefined
    if (event !== 'unhandledRejection' && event !== 'uncaughtException') return false
    const origin = origins.ofPromise(detail) ?? origins.current()
    if (origin === undefined || isEngineFault(subject)) return false
    // With `--unhandled-rejections=strict`, a rejection arrives as both events.
    if (detail !== 'unhandledRejection') origins.report(origin, subject)
    return true
  }
}

/** Work that is left behind can call into the engine, whose broken invariants must still end the process. */
function isEngineFault(error: unknown): boolean {
  try {
    return error instanceof AssertionError
  } catch {
    // A proxy can throw when it is inspected.
    return false
  }
}
