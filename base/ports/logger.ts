/** The port for structured logging. As in pino, the fields come first and then the message. */
import { escapeLogEntry } from '../printable.ts'

/** The named values of a log line. */
export type LogFields = Readonly<Record<string, unknown>>

/** Writes log lines; never throws, never blocks. */
export interface Logger {
  debug(fields: LogFields, message: string): void
  info(fields: LogFields, message: string): void
  warn(fields: LogFields, message: string): void
  error(fields: LogFields, message: string): void
  /** A logger that adds `fields` to every line. */
  child(fields: LogFields): Logger
}

/**
 * What the option `logger` takes: a {@link Logger} that may lack `child`, such as `console`. The types of options have the
 * logger's type as their last parameter, as in `AppOptions<BasicLogger>`.
 */
export interface BasicLogger extends Omit<Logger, 'child'> {
  child?(fields: LogFields): BasicLogger
}

declare const console: unknown

/** Adds `child` to a logger that lacks it. `console` has no level to set, so it gets no debug lines. */
export function withChild(logger: BasicLogger): Logger {
  return typeof logger.child === 'function' ? (logger as Logger) : withFields(logger, {})
}

/** Each line looks up its function anew, because error trackers and tests replace those of `console`. */
function withFields(logger: BasicLogger, bound: LogFields): Logger {
  // The console escapes the fields, but prints the message as it is.
  const shown = (message: string): string => (logger === console ? escapeLogEntry(message) : message)
  return {
    debug: (fields, message) => {
      if (logger !== console) logger.debug({ ...bound, ...fields }, message)
    },
    info: (fields, message) => logger.info({ ...bound, ...fields }, shown(message)),
    warn: (fields, message) => logger.warn({ ...bound, ...fields }, shown(message)),
    error: (fields, message) => logger.error({ ...bound, ...fields }, shown(message)),
    child: (fields) => withFields(logger, { ...bound, ...fields }),
  }
}

export const silentLogger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  child: () => silentLogger,
}
