/** Whether a run of the tests on some release of Node is as it should be, by vitest's JSON report. */
import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import { knownFailures } from './known-failures.ts'

/** What is read of a report. */
export interface TestReport {
  readonly testResults: readonly {
    /** Absolute path of the file. */
    readonly name: string
    readonly status: string
    readonly assertionResults: readonly { readonly fullName: string; readonly status: string }[]
  }[]
}

/** Counts of a run. What is known to fail and does is in none of them. */
export interface Verdict {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
  readonly known: number
  /** A line for each thing that is wrong. */
  readonly problems: readonly string[]
}

/** Compares what failed with what is known to fail on `release`: a test on that list that passes is a failure as well. */
export function judge(
  report: TestReport,
  root: string,
  release: number,
  maySkip: boolean,
  failures: typeof knownFailures = knownFailures,
): Verdict {
  // The quick tests and the long ones have a report each.
  const files = new Set(report.testResults.map(({ name }) => relative(root, name)))
  const isElsewhere = (file = ''): boolean => !files.has(file) && existsSync(join(root, file))
  const known = new Set(failures[release]?.filter((title) => !isElsewhere(title.split(': ')[0])))
  const problems: string[] = []
  const count = { passed: 0, failed: 0, skipped: 0, known: 0 }
  const fails = (problem: string): void => {
    count.failed++
    problems.push(problem)
  }
  for (const { name, status, assertionResults } of report.testResults) {
    const file = relative(root, name)
    for (const test of assertionResults) {
      const title = `${file}: ${test.fullName}`
      const isKnown = known.delete(title)
      if (test.status === 'failed') {
        if (isKnown) count.known++
        else fails(`failed: ${title}`)
      } else if (isKnown) fails(`passes, take it off test/reports/known-failures.ts: ${title}`)
      else if (test.status === 'passed') count.passed++
      else {
        count.skipped++
        if (!maySkip) problems.push(`skipped although its data is there: ${title}`)
      }
    }
    if (status === 'failed' && assertionResults.every((test) => test.status !== 'failed')) fails(`failed: ${file}`)
  }
  for (const title of known) fails(`did not run, take it off test/reports/known-failures.ts: ${title}`)
  if (count.passed === 0) problems.push('no test has passed')
  return { ...count, problems }
}
