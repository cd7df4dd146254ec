/** The logger of servers, runners and gateways. pino writes JSON lines, which become plain text for a terminal. */
import { type DestinationStream, pino } from 'pino'
import { type Logger, escapeText } from '../../base/index.ts'
import type { ServerHost } from './host.ts'
import { prettyLine } from './pretty-log.ts'

export interface LoggerOptions {
  readonly level: string
  readonly format: 'json' | 'pretty'
  readonly colors: boolean
  /** Takes complete lines, including the newline. */
  readonly write: (line: string) => void
}

export function createLogger(options: LoggerOptions): Logger {
  const { write, colors } = options
  const destination: DestinationStream = {
    // JSON leaves some control characters as they are. Their escapes are valid JSON.
    write: (line) => write(options.format === 'json' ? `${escapeText(line.trimEnd())}\n` : prettyLine(line, colors)),
  }
  const settings = {
    level: options.level,
    base: null,
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
    serializers: { err: pino.stdSerializers.err, error: pino.stdSerializers.err },
  }
  return pino(settings, destination)
}

/** The values of `--log-level` and `--log-format`. */
export interface LogFlags {
  readonly logLevel: string
  readonly logFormat: 'json' | 'pretty' | 'auto'
}

/** Creates a logger that writes to the standard error of the process. */
export function processLogger(host: ServerHost, { logLevel, logFormat }: LogFlags): Logger {
  const automatic = host.errorIsTerminal ? 'pretty' : 'json'
  return createLogger({
    level: logLevel,
    format: logFormat === 'auto' ? automatic : logFormat,
    colors: host.colors,
    write: (line) => host.writeError(line),
  })
}
