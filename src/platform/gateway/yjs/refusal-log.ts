/** Logs what the Yjs gateway refuses. Anybody can cause refusals, so their lines are limited in number and length. */
import type { Clock, Logger } from '../../../../base/index.ts'

const windowMs = 60_000
/** For each kind, so that a flood of one hides no other. */
const linesPerWindowMax = 16
const fieldLengthMax = 300

const messages = {
  page: 'a web page was refused; each origin is logged at most once a minute',
  editor: 'an editor was refused; the same refusal is logged at most once a minute',
  edit: 'an edit was refused; the same refusal is logged at most once a minute',
  link: 'a document is too large for the link of an editor; this is logged at most once a minute',
} as const

type Kind = keyof typeof messages

export class RefusalLog {
  private readonly clock: Clock
  private readonly logger: Logger
  private readonly logged = new Map<Kind, Set<string>>()
  private windowStartMs = -Infinity

  constructor(clock: Clock, logger: Logger) {
    this.clock = clock
    this.logger = logger
  }

  report(kind: Kind, fields: Readonly<Record<string, string | undefined>>): void {
    const nowMs = this.clock.monotonicMs()
    if (nowMs - this.windowStartMs >= windowMs) {
      this.windowStartMs = nowMs
      this.logged.clear()
    }
    const shown = Object.entries(fields).map(([name, text]) => [name, text?.slice(0, fieldLengthMax)] as const)
    const line = JSON.stringify(shown)
    const lines = this.logged.get(kind) ?? new Set()
    if (lines.has(line) || lines.size >= linesPerWindowMax) return
    this.logged.set(kind, lines.add(line))
    this.logger.warn(Object.fromEntries(shown), messages[kind])
  }
}
