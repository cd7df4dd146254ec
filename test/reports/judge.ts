/**
 * Evaluates a test run from vitest's JSON report. vitest itself accepts skipped tests, which would let a check vanish
 * unnoticed.
 */
import { relative } from 'node:path'

/** The fields of a report that are read. */
export interface TestReport {
  readonly testResults: readonly {
    /** Absolute path of the file. */
    readonly name: string
    readonly status: string
    readonly assertionResults: readonly { readonly fullName: string; readonly status: string }[]
  }[]
}

export interface Verdict {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
  /** A line for each thing that is wrong. */
  readonly problems: readonly string[]
}

/** Files whose tests need a program that neither npm nor Debian has. They may always be skipped. */
const optionalFiles = new Set(['test/net/http2/h2spec.test.ts'])

/** Counts the tests. `maySkip` allows any test to be skipped, for a machine without the test data of other projects. */
export function judge(report: TestReport, root: string, maySkip: boolean): Verdict {
  const problems: string[] = []
  const count = { passed: 0, failed: 0, skipped: 0 }
  for (const { name, status, assertionResults } of report.testResults) {
    const file = relative(root, name)
    for (const test of assertionResults) {
      if (test.status === 'passed') count.passed++
      else if (test.status === 'failed') {
        count.failed++
        problems.push(`failed: ${file}: ${test.fullName}`)
      } else {
        count.skipped++
        if (!maySkip && !optionalFiles.has(file)) problems.push(`must not be skipped: ${file}: ${test.fullName}`)
      }
    }
    if (status === 'failed' && assertionResults.every((test) => test.status !== 'failed')) {
      count.failed++
      problems.push(`failed: ${file}`)
    }
  }
  if (count.passed === 0) problems.push('no test has passed')
  return { ...count, problems }
}
