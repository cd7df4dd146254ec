/** The port for structured logging. As in pino, the fields come first and then the message. */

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

export const silentLogger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  child: () => silentLogger,
}
