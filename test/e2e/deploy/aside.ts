/** A part that runs beside the others, and whose lines are printed after theirs. */
import type { Report } from '../harness/index.ts'

export type Checks = Pick<Report, 'section' | 'check'>

/** Starts the part. The result waits for its end, and reports what it has found. */
export function aside(part: (checks: Checks) => Promise<void>): (report: Report) => Promise<void> {
  const lines: ((report: Report) => unknown)[] = []
  const ended = part({
    section: (title) => void lines.push((report) => report.section(title)),
    check(name, run) {
      const outcome = (async () => run())()
      lines.push((report) => report.check(name, () => outcome))
      return outcome.then(
        () => true,
        () => false,
      )
    },
  })
  const settled = Promise.allSettled([ended])
  return async (report) => {
    await settled
    for (const line of lines) await line(report)
    await ended
  }
}
