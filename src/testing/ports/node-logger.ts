/** The logger of simulated nodes, whose lines go to an optional callback. */
import type { LogFields, Logger } from '../../../base/index.ts'

/** Makes the logger of one node. `line` gets the text of each line. Without `line`, no text is made. `onMessage` gets only the message. */
export function nodeLogger(
  name: string,
  nowMs: () => number,
  line: ((text: string) => void) | undefined,
  onMessage?: (message: string) => void,
): Logger {
  const write =
    (level: string) =>
    (fields: LogFields, message: string): void => {
      onMessage?.(message)
      line?.(`${nowMs().toFixed(3)} ${name} ${level} ${message} ${JSON.stringify(fields)}`)
    }
  const logger: Logger = {
    debug: write('debug'),
    info: write('info'),
    warn: write('warn'),
    error: write('error'),
    child: () => logger,
  }
  return logger
}
