/** Skips end-to-end checks that need Debian packages which are not installed. */
import { existsSync } from 'node:fs'
import { CheckFailed } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'

/**
 * Whether the given file of each package exists. If not, reports that the step is skipped, which is a failure in CI.
 */
export async function hasPackages(report: Report, files: Readonly<Record<string, string>>): Promise<boolean> {
  const missing = Object.keys(files).filter((name) => !existsSync(files[name] as string))
  if (missing.length === 0) return true
  const why = `not installed: ${missing.join(', ')}`
  if (process.env['CI'] !== 'true') report.note(`left out, ${why}`)
  else {
    await report.check('Debian packages', () => {
      throw new CheckFailed(why)
    })
  }
  return false
}
