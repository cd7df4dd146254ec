/** Shows the progress of long-running CLI commands on standard error. */
import type { Timer } from '../../base/index.ts'
import type { CliContext } from './context.ts'
import { truncate } from './table.ts'

const everyMs = 200
const loggedEveryMs = 5_000
const barCells = 24

/** A running progress line. */
export interface Progress {
  /** Removes the line. */
  stop(): Promise<void>
}

/** Shows `done()` of `total` until it is stopped. Without a total, shows only the count and its rate. Only on a terminal. */
export function showProgress(context: CliContext, label: string, done: () => number, total?: number): Progress {
  const { stderr, scheduler, clock } = context
  if (!stderr.isTerminal) return { stop: async () => {} }
  const started = clock.monotonicMs()
  let timer: Timer
  const draw = (): void => {
    const line = progressLine(label, done(), total, clock.monotonicMs() - started)
    void stderr.write(`\r\u001b[K${truncate(line, (stderr.columns ?? 80) - 1)}`)
    timer = scheduler.after(everyMs, draw)
  }
  timer = scheduler.after(everyMs, draw)
  return {
    async stop() {
      timer.cancel()
      await stderr.write('\r\u001b[K')
    },
  }
}

/** Runs work that reports its share from 0 to 1. A terminal shows it in place; a log gets a line every few seconds. */
export async function withPercentage<T>(
  { stderr, clock }: CliContext,
  label: string,
  work: (report: (share: number) => void) => Promise<T>,
): Promise<T> {
  const intervalMs = stderr.isTerminal ? everyMs : loggedEveryMs
  const startedMs = clock.monotonicMs()
  let shownMs = startedMs
  try {
    return await work((share) => {
      if (clock.monotonicMs() - shownMs < intervalMs) return
      shownMs = clock.monotonicMs()
      const line = `${label} ${Math.floor(share * 100)}%`
      void stderr.write(stderr.isTerminal ? `\r\u001b[K${line}` : `${line}\n`)
    })
  } finally {
    if (stderr.isTerminal && shownMs > startedMs) await stderr.write('\r\u001b[K')
  }
}

/** The text of the line. */
export function progressLine(label: string, done: number, total: number | undefined, elapsedMs: number): string {
  const rate = elapsedMs <= 0 ? 0 : Math.round((done / elapsedMs) * 1000)
  if (total === undefined || total === 0) return `${label} ${done}  ${rate}/s`
  const part = Math.min(1, done / total)
  const filled = Math.round(part * barCells)
  const bar = `${'█'.repeat(filled)}${'░'.repeat(barCells - filled)}`
  return `${label} ${bar} ${String(Math.floor(part * 100)).padStart(3)}%  ${done}/${total}  ${rate}/s`
}
