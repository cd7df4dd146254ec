/** Reports the errors that no caller receives, so that none is silent and none ends the process. */
import {
  captureContext,
  copyData,
  messageOf,
  silentLogger,
  silentMetrics,
  stackOf,
  standardErrorLogger,
  systemWarn,
  warnOnce,
  withChild,
} from '../../base/index.ts'
import type { BasicLogger, LogFields, Logger, Metrics, RunInContext } from '../../base/index.ts'

const fieldLengthMax = 200

/** No method throws or leaves a rejected promise behind, whatever the handler or the logger does. */
export class Reporter {
  private readonly logger: BasicLogger
  private readonly fields: LogFields
  private readonly onError: ((error: unknown) => unknown) | undefined

  /** `fields` say whose reports these are, as in `{ job: 'invoices' }`. */
  constructor(logger: BasicLogger | undefined, fields: LogFields = {}, onError?: (error: unknown) => unknown) {
    this.logger = logger ?? silentLogger
    this.fields = fields
    this.onError = onError
  }

  /** Passes the error to the handler. Without a handler it goes to the logger, and without a logger it is a process warning. */
  error(error: unknown, message: string): void {
    if (typeof this.onError === 'function') this.tellHandler(error)
    else this.write('error', fieldsOf(error), message)
  }

  /** Passes an error only to the handler. That suits errors that are no failure, such as `Closed` after an orderly close. */
  tellHandler(error: unknown): void {
    const { onError } = this
    catching(
      () => onError?.(error),
      (thrown) => this.write('error', { ...fieldsOf(thrown), handling: reasonOf(error) }, 'onError has failed'),
    )
  }

  /** Warns through the logger, or else with a process warning. */
  warn(message: string, fields: LogFields = {}): void {
    this.write('warn', fields, message)
  }

  /** Calls code of the application at once, and reports what it throws or rejects with. */
  call(callback: () => unknown, message: string): void {
    catching(callback, (error) => this.error(error, message))
  }

  /** Takes the result of a callback whose caller receives what it throws, but does not wait for a promise. */
  ifRejected(result: unknown, message: string): void {
    this.call(() => result, message)
  }

  private write(level: 'warn' | 'error', own: LogFields, message: string): void {
    const fields = { ...this.fields, ...own }
    const warn = (): void => systemWarn(warningOf(fields, message))
    if (this.logger === silentLogger) warn()
    else catching(() => this.logger[level](fields, message), warn)
  }
}

/**
 * Wraps the logger of an application, so that it can neither fail its caller nor change the data that is logged. A warning or
 * an error that it fails to write becomes a process warning. The logger and its children run in the async context of this call,
 * so that they mark no line with the tenant or the id of an unrelated request.
 */
export function guardedLogger(given: BasicLogger, inContext: RunInContext = captureContext()): Logger {
  if (given === silentLogger) return silentLogger
  if (given === standardErrorLogger) return standardErrorLogger
  const logger = withChild(given)
  const failed = (error: unknown): void => warnOnce('failed logger', () => `the logger has failed: ${reasonOf(error)}`)
  const at =
    (level: Exclude<keyof Logger, 'child'>) =>
    (fields: LogFields, message: string): void =>
      catching(
        () => inContext(() => logger[level](copyData(fields), message)),
        level === 'warn' || level === 'error' ? () => systemWarn(warningOf(fields, message)) : failed,
      )
  const levels = { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
  const child = (fields: LogFields): Logger => {
    try {
      return guardedLogger(
        inContext(() => logger.child(copyData(fields))),
        inContext,
      )
    } catch (error) {
      failed(error)
      return withChild(levels).child(fields)
    }
  }
  return { ...levels, child }
}

/** Wraps the metrics of an application, so that they cannot fail their caller. */
export function guardedMetrics(metrics: Metrics): Metrics {
  if (metrics === silentMetrics) return metrics
  const failed = warnOfFailed('metrics')
  return {
    add: (...args) => catching(() => metrics.add(...args), failed),
    set: (...args) => catching(() => metrics.set(...args), failed),
    observe: (...args) => catching(() => metrics.observe(...args), failed),
  }
}

/** Returns a handler that gives one process warning for all errors of an option's callbacks. */
export function warnOfFailed(option: string): (error: unknown) => void {
  return (error) => warnOnce(`failed ${option}`, () => `the option ${option} has failed: ${reasonOf(error)}`)
}

/** Calls `callback`, and passes to `failed` what it throws or rejects with. */
export function catching(callback: () => unknown, failed: (error: unknown) => void): void {
  try {
    const result = callback()
    if (result !== undefined) Promise.resolve(result).catch(failed)
  } catch (error) {
    failed(error)
  }
}

/**
 * The message of an error, or the fields of an object that has no text of its own. Nested objects are left out, since they
 * can hold a whole request with its credentials. Never throws.
 */
export function reasonOf(thrown: unknown): string {
  const text = messageOf(thrown)
  if (text !== '[object Object]' || typeof thrown !== 'object' || thrown === null) return text
  try {
    const fields = Object.entries(thrown).map(([name, value]) => `${name}: ${shortly(value)}`)
    return fields.length === 0 ? text : `{ ${fields.join(', ')} }`
  } catch {
    return text
  }
}

function shortly(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value.slice(0, fieldLengthMax))
  return Object(value) === value ? '...' : String(value)
}

function fieldsOf(error: unknown): LogFields {
  return { reason: reasonOf(error), stack: stackOf(error) }
}

function warningOf({ stack, ...fields }: LogFields, message: string): string {
  const facts = Object.entries(fields).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name}: ${messageOf(value)}`],
  )
  const line = facts.length === 0 ? message : `${message} (${facts.join(', ')})`
  return typeof stack === 'string' ? `${line}\n${stack}` : line
}
