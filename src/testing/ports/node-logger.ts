/**
 * The logger of simulated nodes. Certain messages count as rows of the coverage table, and all lines go to an optional
 * callback.
 */
import type { LogFields, Logger } from '../../../base/index.ts'
import type { Coverage } from '../coverage-table/coverage.ts'
import { rowsByLogMessage } from '../coverage-table/rows.ts'

/** Makes the logger of one node. `line` gets the text of each line. Without `line`, no text is made. */
export function nodeLogger(
  name: string,
  nowMs: () => number,
  coverage: Coverage,
  line: ((text: string) => void) | undefined,
): Logger {
  const write =
    (level: string) =>
    (fields: LogFields, message: string): void => {
      const row = rowsByLogMessage[message]
      if (row !== undefined) coverage.hit(row)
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
