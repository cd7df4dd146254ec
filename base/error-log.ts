/** The default logger of nodes and apps, which writes warnings and errors to standard error for people to read. */
import { messageOf } from './errors.ts'
import type { Clock } from './ports/clock.ts'
import type { LogFields, Logger } from './ports/logger.ts'
import { escapeLogEntry } from './printable.ts'
import { isError } from './realms.ts'
import { systemClock, systemWriteError } from './system.ts'

const periodMs = 60_000
/** How often one message is written in a period. */
const repeatsMax = 10
/** Messages beyond this number in a period are counted as one, so that no input makes the counts grow without limit. */
const messagesMax = 200

/** Where the default logger writes. Tests replace `write`. */
export const errorOutput: { write(text: string): void } = { write: systemWriteError }

/** How often the default logger has got each message in this period. Tests clear it. */
export const loggedCounts: Map<string, number> = new Map()

/** Never throws and never waits. All nodes and apps of a thread share its limit on repeated messages. */
export const standardErrorLogger: Logger = /* @__PURE__ */ textLogger(
  (text) => errorOutput.write(text),
  systemClock,
  loggedCounts,
)

/** A logger that passes each warning and error to `write`, with a newline, unless its message is repeated too often. */
export function textLogger(
  write: (text: string) => void,
  clock: Pick<Clock, 'monotonicMs'>,
  counts: Map<string, number> = new Map(),
): Logger {
  let periodEndMs = Number.NEGATIVE_INFINITY
  const print = (entry: string): void => write(`nitrostate: ${escapeLogEntry(entry)}\n`)
  const beginPeriod = (nowMs: number): void => {
    for (const [message, count] of counts)
      if (count > repeatsMax) print(`${count - repeatsMax} more entries were left out: ${message}`)
    counts.clear()
    periodEndMs = nowMs + periodMs
  }
  const log = (fields: LogFields, message: string): void => {
    const nowMs = clock.monotonicMs()
    if (nowMs >= periodEndMs) beginPeriod(nowMs)
    const kind = counts.has(message) || counts.size < messagesMax ? message : 'various messages'
    const count = (counts.get(kind) ?? 0) + 1
    counts.set(kind, count)
    if (count <= repeatsMax) print(logEntry(fields, message))
    else if (count === repeatsMax + 1) print(`further entries are left out for up to a minute: ${kind}`)
  }
  const child = (known: LogFields): Logger => {
    const warn = (fields: LogFields, message: string): void => log({ ...known, ...fields }, message)
    return { debug() {}, info() {}, warn, error: warn, child: (fields) => child({ ...known, ...fields }) }
  }
  return child({})
}

/** The message, the fields in parentheses, and then the field `stack` or `reason`. The result is not escaped. */
function logEntry({ stack, reason, ...fields }: LogFields, message: string): string {
  const facts = Object.entries(fields).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name} ${fieldText(value)}`],
  )
  const [why = '', trace = ''] = [reason, stack].map((value) => (value === undefined ? '' : fieldText(value)))
  // The stack of an error begins with its message, but a list of frames does not.
  const cause = trace.includes(why) ? trace : `${why}\n${trace}`.trimEnd()
  return `${message}${facts.length === 0 ? '' : ` (${facts.join(', ')})`}${cause === '' ? '' : `: ${cause}`}`
}

/** Of an error only the message is shown, because its properties can hold a whole request with its credentials. */
function fieldText(value: unknown): string {
  if (typeof value !== 'object' || isError(value)) return messageOf(value)
  try {
    return JSON.stringify(value)
  } catch {
    return messageOf(value)
  }
}
