/** Wraps the logger of an app. Background work logs where no caller could catch an error, which would end the process. */
import { messageOf, silentLogger, systemWarn } from '../../../base/index.ts'
import type { LogFields, Logger } from '../../../base/index.ts'
import { catching } from '../../waiting/index.ts'

/** A line that the logger fails to write becomes a process warning. */
export function guardedLogger(logger: Logger): Logger {
  if (logger === silentLogger) return logger
  const at =
    (level: Exclude<keyof Logger, 'child'>) =>
    (fields: LogFields, message: string): void =>
      catching(
        () => logger[level](fields, message),
        (error) => systemWarn(`${message} (the logger has failed: ${messageOf(error)})`),
      )
  return {
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    child: (fields) => guardedLogger(logger.child(fields)),
  }
}
