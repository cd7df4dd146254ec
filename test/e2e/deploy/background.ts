/**
 * Runs a part of the `deploy` scenario in the background, and buffers its results to print them after those of the
 * other parts.
 */
import type { Report } from '../harness/index.ts'

export type Checks = Pick<Report, 'section' | 'check'>

/** Starts the part. The returned function waits for it to finish, and reports its results. */
export function runInBackground(part: (checks: Checks) => Promise<void>): (report: Report) => Promise<void> {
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
