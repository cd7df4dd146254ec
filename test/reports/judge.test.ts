import { expect, test } from 'vitest'
import { judge } from './judge.ts'
import type { TestReport } from './judge.ts'

/** A report of one test that passed, and of another file whose tests ended as given. */
function reportOf(file: string, status: string, ...tests: string[]): TestReport {
  return {
    testResults: [
      { name: '/clone/good.test.ts', status: 'passed', assertionResults: [{ fullName: 'good', status: 'passed' }] },
      { name: `/clone/${file}`, status, assertionResults: tests.map((ended) => ({ fullName: 'a', status: ended })) },
    ],
  }
}

test('a run is good when all tests pass', () => {
  const verdict = judge(reportOf('a.test.ts', 'passed', 'passed'), '/clone', false)
  expect(verdict).toEqual({ passed: 2, failed: 0, skipped: 0, problems: [] })
})

test('a run is bad when a test fails, when a file fails outside its tests, or when no test has passed', () => {
  expect(judge(reportOf('a.test.ts', 'failed', 'failed'), '/clone', false)).toMatchObject({
    failed: 1,
    problems: ['failed: a.test.ts: a'],
  })
  expect(judge(reportOf('a.test.ts', 'failed'), '/clone', false)).toMatchObject({
    failed: 1,
    problems: ['failed: a.test.ts'],
  })
  expect(judge({ testResults: [] }, '/clone', false).problems).toEqual(['no test has passed'])
})

test('a test may be skipped only where the test data is missing', () => {
  const report = reportOf('a.test.ts', 'passed', 'skipped')
  expect(judge(report, '/clone', true)).toMatchObject({ skipped: 1, problems: [] })
  expect(judge(report, '/clone', false).problems).toEqual(['must not be skipped: a.test.ts: a'])
})

test('h2spec may always be skipped, but may not fail', () => {
  const file = 'test/net/http2/h2spec.test.ts'
  expect(judge(reportOf(file, 'passed', 'skipped'), '/clone', false)).toMatchObject({ skipped: 1, problems: [] })
  expect(judge(reportOf(file, 'failed', 'failed'), '/clone', false).failed).toBe(1)
})
